// ShareFetch (key 78), versions 1-2, always flexible.
//
// A member of a share group acquires records, and may acknowledge earlier ones (KIP-932). Version 2
// adds the acquire mode (KIP-1206) and the renewal of locks (KIP-1222).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct ShareFetchRequest {
  static constexpr const char* kName = "ShareFetchRequest";
  static constexpr ApiKey kApiKey = ApiKey::SHARE_FETCH;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 2, kFlexibleFrom = 0;
  struct FetchTopic {
    struct FetchPartition {
      struct AcknowledgementBatch {
        Offset first_offset{0};
        Offset last_offset{0};
        Array<int8_t> acknowledge_types;
      };
      PartitionIndex partition_index;
      Array<AcknowledgementBatch> acknowledgement_batches;
    };
    Uuid topic_id;
    Array<FetchPartition> partitions;
  };
  struct ForgottenTopic {
    Uuid topic_id;
    Array<PartitionIndex> partitions;
  };
  std::optional<std::string_view> group_id;
  std::optional<std::string_view> member_id = std::string_view();
  int32_t share_session_epoch = 0;
  int32_t max_wait_ms = 0;
  int32_t min_bytes = 0;
  int32_t max_bytes = INT32_MAX;
  int32_t max_records = 0;
  int32_t batch_size = 0;
  int8_t share_acquire_mode = 0;
  bool is_renew_ack = false;
  Array<FetchTopic> topics;
  Array<ForgottenTopic> forgotten_topics_data;
};

inline void fields(Codec& c,
                   ShareFetchRequest::FetchTopic::FetchPartition::AcknowledgementBatch& m) {
  c.field(m.first_offset, "first_offset");
  c.field(m.last_offset, "last_offset");
  c.field(m.acknowledge_types, "acknowledge_types");
}
inline void fields(Codec& c, ShareFetchRequest::FetchTopic::FetchPartition& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.acknowledgement_batches, "acknowledgement_batches");
}
inline void fields(Codec& c, ShareFetchRequest::FetchTopic& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareFetchRequest::ForgottenTopic& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareFetchRequest& m) {
  c.field(m.group_id, "group_id", always(), always());
  c.field(m.member_id, "member_id", always(), always());
  c.field(m.share_session_epoch, "share_session_epoch");
  c.field(m.max_wait_ms, "max_wait_ms");
  c.field(m.min_bytes, "min_bytes");
  c.field(m.max_bytes, "max_bytes");
  c.field(m.max_records, "max_records");
  c.field(m.batch_size, "batch_size");
  c.field(m.share_acquire_mode, "share_acquire_mode", since(2).or_dropped());
  c.field(m.is_renew_ack, "is_renew_ack", since(2));
  c.field(m.topics, "topics");
  c.field(m.forgotten_topics_data, "forgotten_topics_data");
}

struct ShareFetchResponse {
  static constexpr const char* kName = "ShareFetchResponse";
  static constexpr ApiKey kApiKey = ApiKey::SHARE_FETCH;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 2, kFlexibleFrom = 0;
  struct ShareFetchableTopicResponse {
    struct PartitionData {
      struct LeaderIdAndEpoch {
        BrokerId leader_id{0};
        LeaderEpoch leader_epoch{0};
      };
      struct AcquiredRecords {
        Offset first_offset{0};
        Offset last_offset{0};
        int16_t delivery_count = 0;
      };
      PartitionIndex partition_index;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
      ErrorCode acknowledge_error_code = ErrorCode::NONE;
      std::optional<std::string_view> acknowledge_error_message;
      LeaderIdAndEpoch current_leader;
      Records records;
      Array<AcquiredRecords> acquired_records;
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
  Array<ShareFetchableTopicResponse> responses;
  Array<NodeEndpoint> node_endpoints;
};

inline void fields(
    Codec& c, ShareFetchResponse::ShareFetchableTopicResponse::PartitionData::LeaderIdAndEpoch& m) {
  c.field(m.leader_id, "leader_id");
  c.field(m.leader_epoch, "leader_epoch");
}
inline void fields(
    Codec& c, ShareFetchResponse::ShareFetchableTopicResponse::PartitionData::AcquiredRecords& m) {
  c.field(m.first_offset, "first_offset");
  c.field(m.last_offset, "last_offset");
  c.field(m.delivery_count, "delivery_count");
}
inline void fields(Codec& c, ShareFetchResponse::ShareFetchableTopicResponse::PartitionData& m) {
  c.field(m.partition_index, "partition_index");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.acknowledge_error_code, "acknowledge_error_code");
  c.field(m.acknowledge_error_message, "acknowledge_error_message", always(), always());
  c.field(m.current_leader, "current_leader");
  c.field(m.records, "records");
  c.field(m.acquired_records, "acquired_records");
}
inline void fields(Codec& c, ShareFetchResponse::ShareFetchableTopicResponse& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ShareFetchResponse::NodeEndpoint& m) {
  c.field(m.node_id, "node_id");
  c.field(m.host, "host");
  c.field(m.port, "port");
  c.field(m.rack, "rack", always(), always());
}
inline void fields(Codec& c, ShareFetchResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.acquisition_lock_timeout_ms, "acquisition_lock_timeout_ms");
  c.field(m.responses, "responses");
  c.field(m.node_endpoints, "node_endpoints");
}

}  // namespace quokka
