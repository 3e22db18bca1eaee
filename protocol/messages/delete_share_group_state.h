// DeleteShareGroupState (key 86), version 0, flexible from 0.
//
// Brokers send it to the share coordinator (KIP-932) to delete the state of share partitions.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct DeleteShareGroupStateRequest {
  static constexpr const char* kName = "DeleteShareGroupStateRequest";
  static constexpr ApiKey kApiKey = ApiKey::DELETE_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct DeleteStateData {
    struct PartitionData {
      PartitionIndex partition;
    };
    Uuid topic_id;
    Array<PartitionData> partitions;
  };
  std::string_view group_id;
  Array<DeleteStateData> topics;
};

inline void fields(Codec& c, DeleteShareGroupStateRequest::DeleteStateData::PartitionData& m) {
  c.field(m.partition, "partition");
}
inline void fields(Codec& c, DeleteShareGroupStateRequest::DeleteStateData& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, DeleteShareGroupStateRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
}

struct DeleteShareGroupStateResponse {
  static constexpr const char* kName = "DeleteShareGroupStateResponse";
  static constexpr ApiKey kApiKey = ApiKey::DELETE_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct DeleteStateResult {
    struct PartitionResult {
      PartitionIndex partition;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
    };
    Uuid topic_id;
    Array<PartitionResult> partitions;
  };
  Array<DeleteStateResult> results;
};

inline void fields(Codec& c, DeleteShareGroupStateResponse::DeleteStateResult::PartitionResult& m) {
  c.field(m.partition, "partition");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c, DeleteShareGroupStateResponse::DeleteStateResult& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, DeleteShareGroupStateResponse& m) { c.field(m.results, "results"); }

}  // namespace quokka
