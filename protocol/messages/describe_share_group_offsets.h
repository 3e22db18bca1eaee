// DescribeShareGroupOffsets (key 90), versions 0-1, flexible from 0.
//
// It returns the start offsets of share groups (KIP-932). Version 1 adds the lag (KIP-1226).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct DescribeShareGroupOffsetsRequest {
  static constexpr const char* kName = "DescribeShareGroupOffsetsRequest";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_SHARE_GROUP_OFFSETS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct DescribeShareGroupOffsetsRequestGroup {
    struct DescribeShareGroupOffsetsRequestTopic {
      std::string_view topic_name;
      Array<PartitionIndex> partitions;
    };
    std::string_view group_id;
    std::optional<Array<DescribeShareGroupOffsetsRequestTopic>> topics =
        Array<DescribeShareGroupOffsetsRequestTopic>();
  };
  Array<DescribeShareGroupOffsetsRequestGroup> groups;
};

inline void fields(Codec& c,
                   DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup::
                       DescribeShareGroupOffsetsRequestTopic& m) {
  c.field(m.topic_name, "topic_name");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c,
                   DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics", always(), always());
}
inline void fields(Codec& c, DescribeShareGroupOffsetsRequest& m) { c.field(m.groups, "groups"); }

struct DescribeShareGroupOffsetsResponse {
  static constexpr const char* kName = "DescribeShareGroupOffsetsResponse";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_SHARE_GROUP_OFFSETS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct DescribeShareGroupOffsetsResponseGroup {
    struct DescribeShareGroupOffsetsResponseTopic {
      struct DescribeShareGroupOffsetsResponsePartition {
        PartitionIndex partition_index;
        Offset start_offset{0};
        LeaderEpoch leader_epoch{0};
        int64_t lag = -1;
        ErrorCode error_code = ErrorCode::NONE;
        std::optional<std::string_view> error_message;
      };
      std::string_view topic_name;
      Uuid topic_id;
      Array<DescribeShareGroupOffsetsResponsePartition> partitions;
    };
    std::string_view group_id;
    Array<DescribeShareGroupOffsetsResponseTopic> topics;
    ErrorCode error_code = ErrorCode::NONE;
    std::optional<std::string_view> error_message;
  };
  int32_t throttle_time_ms = 0;
  Array<DescribeShareGroupOffsetsResponseGroup> groups;
};

inline void fields(
    Codec& c,
    DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup::
        DescribeShareGroupOffsetsResponseTopic::DescribeShareGroupOffsetsResponsePartition& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.start_offset, "start_offset");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.lag, "lag", since(1).or_dropped());
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c,
                   DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup::
                       DescribeShareGroupOffsetsResponseTopic& m) {
  c.field(m.topic_name, "topic_name");
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c,
                   DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c, DescribeShareGroupOffsetsResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.groups, "groups");
}

}  // namespace quokka
