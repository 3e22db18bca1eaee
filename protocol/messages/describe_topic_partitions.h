// DescribeTopicPartitions (key 75), version 0, flexible from 0.
//
// It describes topics in pages. The cursor names the first partition of the next page (KIP-966).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct DescribeTopicPartitionsRequest {
  static constexpr const char* kName = "DescribeTopicPartitionsRequest";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_TOPIC_PARTITIONS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct TopicRequest {
    std::string_view name;
  };
  struct Cursor {
    std::string_view topic_name;
    PartitionIndex partition_index;
  };
  Array<TopicRequest> topics;
  int32_t response_partition_limit = 2000;
  std::optional<Cursor> cursor;
};

inline void fields(Codec& c, DescribeTopicPartitionsRequest::TopicRequest& m) {
  c.field(m.name, "name");
}
inline void fields(Codec& c, DescribeTopicPartitionsRequest::Cursor& m) {
  c.field(m.topic_name, "topic_name");
  c.field(m.partition_index, "partition_index");
}
inline void fields(Codec& c, DescribeTopicPartitionsRequest& m) {
  c.field(m.topics, "topics");
  c.field(m.response_partition_limit, "response_partition_limit");
  c.field(m.cursor, "cursor", always(), always());
}

struct DescribeTopicPartitionsResponse {
  static constexpr const char* kName = "DescribeTopicPartitionsResponse";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_TOPIC_PARTITIONS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct DescribeTopicPartitionsResponseTopic {
    struct DescribeTopicPartitionsResponsePartition {
      ErrorCode error_code = ErrorCode::NONE;
      PartitionIndex partition_index;
      BrokerId leader_id{0};
      LeaderEpoch leader_epoch;
      Array<BrokerId> replica_nodes;
      Array<BrokerId> isr_nodes;
      std::optional<Array<BrokerId>> eligible_leader_replicas;
      std::optional<Array<BrokerId>> last_known_elr;
      Array<BrokerId> offline_replicas;
    };
    ErrorCode error_code = ErrorCode::NONE;
    std::optional<std::string_view> name = std::string_view();
    Uuid topic_id;
    bool is_internal = false;
    Array<DescribeTopicPartitionsResponsePartition> partitions;
    int32_t topic_authorized_operations = INT32_MIN;
  };
  struct Cursor {
    std::string_view topic_name;
    PartitionIndex partition_index;
  };
  int32_t throttle_time_ms = 0;
  Array<DescribeTopicPartitionsResponseTopic> topics;
  std::optional<Cursor> next_cursor;
};

inline void fields(Codec& c, DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic::
                                 DescribeTopicPartitionsResponsePartition& m) {
  c.field(m.error_code, "error_code");
  c.field(m.partition_index, "partition_index");
  c.field(m.leader_id, "leader_id");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.replica_nodes, "replica_nodes");
  c.field(m.isr_nodes, "isr_nodes");
  c.field(m.eligible_leader_replicas, "eligible_leader_replicas", always(), always());
  c.field(m.last_known_elr, "last_known_elr", always(), always());
  c.field(m.offline_replicas, "offline_replicas");
}
inline void fields(Codec& c,
                   DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic& m) {
  c.field(m.error_code, "error_code");
  c.field(m.name, "name", always(), always());
  c.field(m.topic_id, "topic_id");
  c.field(m.is_internal, "is_internal");
  c.field(m.partitions, "partitions");
  c.field(m.topic_authorized_operations, "topic_authorized_operations");
}
inline void fields(Codec& c, DescribeTopicPartitionsResponse::Cursor& m) {
  c.field(m.topic_name, "topic_name");
  c.field(m.partition_index, "partition_index");
}
inline void fields(Codec& c, DescribeTopicPartitionsResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.topics, "topics");
  c.field(m.next_cursor, "next_cursor", always(), always());
}

}  // namespace quokka
