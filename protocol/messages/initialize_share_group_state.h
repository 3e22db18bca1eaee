// InitializeShareGroupState (key 83), version 0, flexible from 0.
//
// Brokers send it to the share coordinator (KIP-932) to create or reset the state of share
// partitions.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct InitializeShareGroupStateRequest {
  static constexpr const char* kName = "InitializeShareGroupStateRequest";
  static constexpr ApiKey kApiKey = ApiKey::INITIALIZE_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct InitializeStateData {
    struct PartitionData {
      PartitionIndex partition;
      int32_t state_epoch = 0;
      Offset start_offset{0};
    };
    Uuid topic_id;
    Array<PartitionData> partitions;
  };
  std::string_view group_id;
  Array<InitializeStateData> topics;
};

inline void fields(Codec& c,
                   InitializeShareGroupStateRequest::InitializeStateData::PartitionData& m) {
  c.field(m.partition, "partition");
  c.field(m.state_epoch, "state_epoch");
  c.field(m.start_offset, "start_offset");
}
inline void fields(Codec& c, InitializeShareGroupStateRequest::InitializeStateData& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, InitializeShareGroupStateRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
}

struct InitializeShareGroupStateResponse {
  static constexpr const char* kName = "InitializeShareGroupStateResponse";
  static constexpr ApiKey kApiKey = ApiKey::INITIALIZE_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct InitializeStateResult {
    struct PartitionResult {
      PartitionIndex partition;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
    };
    Uuid topic_id;
    Array<PartitionResult> partitions;
  };
  Array<InitializeStateResult> results;
};

inline void fields(Codec& c,
                   InitializeShareGroupStateResponse::InitializeStateResult::PartitionResult& m) {
  c.field(m.partition, "partition");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c, InitializeShareGroupStateResponse::InitializeStateResult& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, InitializeShareGroupStateResponse& m) {
  c.field(m.results, "results");
}

}  // namespace quokka
