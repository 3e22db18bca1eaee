// ShareAcknowledge (key 79), versions 1-2, always flexible.
//
// A member of a share group acknowledges records (KIP-932). Version 2 adds the renewal of locks
// (KIP-1222).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct ShareAcknowledgeRequest {
  static constexpr const char* kName = "ShareAcknowledgeRequest";
  static constexpr ApiKey kApiKey = ApiKey::SHARE_ACKNOWLEDGE;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 2, kFlexibleFrom = 0;
  struct AcknowledgeTopic {
    struct AcknowledgePartition {
      struct AcknowledgementBatch {
        Offset first_offset{0};
        Offset last_offset{0};
        Array<int8_t> acknowledge_types;
      };
      PartitionIndex partition_index;
      Array<AcknowledgementBatch> acknowledgement_batches;
    };
    Uuid topic_id;
    Array<AcknowledgePartition> partitions;
  };
  std::optional<std::string_view> group_id;
  std::optional<std::string_view> member_id = std::string_view();
  int32_t share_session_epoch = 0;
  bool is_renew_ack = false;
  Array<AcknowledgeTopic> topics;
};

inline void fields(
    Codec& c,
    ShareAcknowledgeRequest::AcknowledgeTopic::AcknowledgePartition::AcknowledgementBatch& m) {
  c.field(m.first_offset, "first_offset");
  c.field(m.last_offset, "last_offset");
  c.field(m.acknowledge_types, "acknowledge_types");
}
inline void fields(Codec& c, ShareAcknowledgeRequest::AcknowledgeTopic::AcknowledgePartition& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.acknowledgement_batches, "acknowledgement_batches");
}
inline void fields(Codec& c, ShareAcknowledgeRequest::AcknowledgeTopic& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareAcknowledgeRequest& m) {
  c.field(m.group_id, "group_id", always(), always());
  c.field(m.member_id, "member_id", always(), always());
  c.field(m.share_session_epoch, "share_session_epoch");
  c.field(m.is_renew_ack, "is_renew_ack", since(2));
  c.field(m.topics, "topics");
}

struct ShareAcknowledgeResponse {
  static constexpr const char* kName = "ShareAcknowledgeResponse";
  static constexpr ApiKey kApiKey = ApiKey::SHARE_ACKNOWLEDGE;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 2, kFlexibleFrom = 0;
  struct ShareAcknowledgeTopicResponse {
    struct PartitionData {
      struct LeaderIdAndEpoch {
        BrokerId leader_id{0};
        LeaderEpoch leader_epoch{0};
      };
      PartitionIndex partition_index;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
      LeaderIdAndEpoch current_leader;
    };
    Uuid topic_id;
    Array<PartitionData> partitions;
  };
  struct NodeEndpoint {
    BrokerId node_id{0};
    std::string_view host;
    int32_t port = 0;
    std::optional<std::string_view> rack;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  std::optional<std::string_view> error_message;
  int32_t acquisition_lock_timeout_ms = 0;
  Array<ShareAcknowledgeTopicResponse> responses;
  Array<NodeEndpoint> node_endpoints;
};

inline void fields(
    Codec& c,
    ShareAcknowledgeResponse::ShareAcknowledgeTopicResponse::PartitionData::LeaderIdAndEpoch& m) {
  c.field(m.leader_id, "leader_id");
  c.field(m.leader_epoch, "leader_epoch");
}
inline void fields(Codec& c,
                   ShareAcknowledgeResponse::ShareAcknowledgeTopicResponse::PartitionData& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.current_leader, "current_leader");
}
inline void fields(Codec& c, ShareAcknowledgeResponse::ShareAcknowledgeTopicResponse& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareAcknowledgeResponse::NodeEndpoint& m) {
  c.field(m.node_id, "node_id");
  c.field(m.host, "host");
  c.field(m.port, "port");
  c.field(m.rack, "rack", always(), always());
}
inline void fields(Codec& c, ShareAcknowledgeResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.acquisition_lock_timeout_ms, "acquisition_lock_timeout_ms", since(2).or_dropped());
  c.field(m.responses, "responses");
  c.field(m.node_endpoints, "node_endpoints");
}

}  // namespace quokka
