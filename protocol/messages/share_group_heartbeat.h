// ShareGroupHeartbeat (key 76), version 1, always flexible.
//
// A member of a share group joins, stays or leaves, and receives its assignment (KIP-932).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct ShareGroupHeartbeatRequest {
  static constexpr const char* kName = "ShareGroupHeartbeatRequest";
  static constexpr ApiKey kApiKey = ApiKey::SHARE_GROUP_HEARTBEAT;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 1, kFlexibleFrom = 0;
  std::string_view group_id;
  std::string_view member_id;
  int32_t member_epoch = 0;
  std::optional<std::string_view> rack_id;
  std::optional<Array<std::string_view>> subscribed_topic_names;
};

inline void fields(Codec& c, ShareGroupHeartbeatRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.member_id, "member_id");
  c.field(m.member_epoch, "member_epoch");
  c.field(m.rack_id, "rack_id", always(), always());
  c.field(m.subscribed_topic_names, "subscribed_topic_names", always(), always());
}

struct ShareGroupHeartbeatResponse {
  static constexpr const char* kName = "ShareGroupHeartbeatResponse";
  static constexpr ApiKey kApiKey = ApiKey::SHARE_GROUP_HEARTBEAT;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 1, kFlexibleFrom = 0;
  struct TopicPartitions {
    Uuid topic_id;
    Array<PartitionIndex> partitions;
  };
  struct Assignment {
    Array<TopicPartitions> topic_partitions;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  std::optional<std::string_view> error_message;
  std::optional<std::string_view> member_id;
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::optional<Assignment> assignment;
};

inline void fields(Codec& c, ShareGroupHeartbeatResponse::TopicPartitions& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareGroupHeartbeatResponse::Assignment& m) {
  c.field(m.topic_partitions, "topic_partitions");
}
inline void fields(Codec& c, ShareGroupHeartbeatResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.member_id, "member_id", always(), always());
  c.field(m.member_epoch, "member_epoch");
  c.field(m.heartbeat_interval_ms, "heartbeat_interval_ms");
  c.field(m.assignment, "assignment", always(), always());
}

}  // namespace quokka
