// AlterShareGroupOffsets (key 91), version 0, flexible from 0.
//
// It sets the start offsets of an empty share group (KIP-932).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct AlterShareGroupOffsetsRequest {
  static constexpr const char* kName = "AlterShareGroupOffsetsRequest";
  static constexpr ApiKey kApiKey = ApiKey::ALTER_SHARE_GROUP_OFFSETS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct AlterShareGroupOffsetsRequestTopic {
    struct AlterShareGroupOffsetsRequestPartition {
      PartitionIndex partition_index;
      Offset start_offset{0};
    };
    std::string_view topic_name;
    Array<AlterShareGroupOffsetsRequestPartition> partitions;
  };
  std::string_view group_id;
  Array<AlterShareGroupOffsetsRequestTopic> topics;
};

inline void fields(Codec& c, AlterShareGroupOffsetsRequest::AlterShareGroupOffsetsRequestTopic::
                                 AlterShareGroupOffsetsRequestPartition& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.start_offset, "start_offset");
}
inline void fields(Codec& c, AlterShareGroupOffsetsRequest::AlterShareGroupOffsetsRequestTopic& m) {
  c.field(m.topic_name, "topic_name");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, AlterShareGroupOffsetsRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
}

struct AlterShareGroupOffsetsResponse {
  static constexpr const char* kName = "AlterShareGroupOffsetsResponse";
  static constexpr ApiKey kApiKey = ApiKey::ALTER_SHARE_GROUP_OFFSETS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct AlterShareGroupOffsetsResponseTopic {
    struct AlterShareGroupOffsetsResponsePartition {
      PartitionIndex partition_index;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
    };
    std::string_view topic_name;
    Uuid topic_id;
    Array<AlterShareGroupOffsetsResponsePartition> partitions;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  std::optional<std::string_view> error_message;
  Array<AlterShareGroupOffsetsResponseTopic> responses;
};

inline void fields(Codec& c, AlterShareGroupOffsetsResponse::AlterShareGroupOffsetsResponseTopic::
                                 AlterShareGroupOffsetsResponsePartition& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c,
                   AlterShareGroupOffsetsResponse::AlterShareGroupOffsetsResponseTopic& m) {
  c.field(m.topic_name, "topic_name");
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, AlterShareGroupOffsetsResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.responses, "responses");
}

}  // namespace quokka
