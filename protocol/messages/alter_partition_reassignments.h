// AlterPartitionReassignments (key 45), versions 0-1, flexible from 0.
//
// Not in Kafka: tagged field 31 of the request is a command to the balancer, and tagged field 31 of
// the response is its report (coord/balance/balance_json.h). Kafka ignores the field.
// Tagged field 30 is the same for links (coord/link/link_json.h).
// Tagged field 29 confirms a restore of ZooKeeper (coord/recovery/generation.h).
//
// Version 1 can forbid a change of the replication factor (KIP-860).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct AlterPartitionReassignmentsRequest {
  static constexpr const char* kName = "AlterPartitionReassignmentsRequest";
  static constexpr ApiKey kApiKey = ApiKey::ALTER_PARTITION_REASSIGNMENTS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct ReassignableTopic {
    struct ReassignablePartition {
      PartitionIndex partition_index;
      std::optional<Array<BrokerId>> replicas;
    };
    std::string_view name;
    Array<ReassignablePartition> partitions;
  };
  int32_t timeout_ms = 60000;
  Array<ReassignableTopic> topics;
  Bytes balance_command;
  Bytes link_command{};
  bool allow_replication_factor_change = true;
  int32_t confirmed_generation = -1;
};

inline void fields(Codec& c, AlterPartitionReassignmentsRequest::ReassignableTopic::ReassignablePartition& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.replicas, "replicas", always(), always());
}
inline void fields(Codec& c, AlterPartitionReassignmentsRequest::ReassignableTopic& m) {
  c.field(m.name, "name");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, AlterPartitionReassignmentsRequest& m) {
  c.field(m.timeout_ms, "timeout_ms");
  c.field(m.allow_replication_factor_change, "allow_replication_factor_change", since(1));
  c.field(m.topics, "topics");
  c.tag(m.confirmed_generation, 29, "confirmed_generation", always().or_dropped());
  c.tag(m.link_command, 30, "link_command", always().or_dropped());
  c.tag(m.balance_command, 31, "balance_command", always().or_dropped());
}

struct AlterPartitionReassignmentsResponse {
  static constexpr const char* kName = "AlterPartitionReassignmentsResponse";
  static constexpr ApiKey kApiKey = ApiKey::ALTER_PARTITION_REASSIGNMENTS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct ReassignableTopicResponse {
    struct ReassignablePartitionResponse {
      PartitionIndex partition_index;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message = std::string_view();
    };
    std::string_view name;
    Array<ReassignablePartitionResponse> partitions;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  std::optional<std::string_view> error_message = std::string_view();
  Array<ReassignableTopicResponse> responses;
  Bytes balance_report;
  Bytes link_report{};
  bool allow_replication_factor_change = true;
  bool is_restore_confirmed = false;
};

inline void fields(Codec& c, AlterPartitionReassignmentsResponse::ReassignableTopicResponse::ReassignablePartitionResponse& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c, AlterPartitionReassignmentsResponse::ReassignableTopicResponse& m) {
  c.field(m.name, "name");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, AlterPartitionReassignmentsResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.allow_replication_factor_change, "allow_replication_factor_change",
          since(1).or_dropped());
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.responses, "responses");
  c.tag(m.is_restore_confirmed, 29, "is_restore_confirmed", always().or_dropped());
  c.tag(m.link_report, 30, "link_report", always().or_dropped());
  c.tag(m.balance_report, 31, "balance_report", always().or_dropped());
}

}  // namespace quokka
