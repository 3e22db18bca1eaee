// ReadShareGroupState (key 84), version 0, flexible from 0.
//
// Brokers send it to the share coordinator (KIP-932) to load the state of share partitions.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct ReadShareGroupStateRequest {
  static constexpr const char* kName = "ReadShareGroupStateRequest";
  static constexpr ApiKey kApiKey = ApiKey::READ_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct ReadStateData {
    struct PartitionData {
      PartitionIndex partition;
      LeaderEpoch leader_epoch{0};
    };
    Uuid topic_id;
    Array<PartitionData> partitions;
  };
  std::string_view group_id;
  Array<ReadStateData> topics;
};

inline void fields(Codec& c, ReadShareGroupStateRequest::ReadStateData::PartitionData& m) {
  c.field(m.partition, "partition");
  c.field(m.leader_epoch, "leader_epoch");
}
inline void fields(Codec& c, ReadShareGroupStateRequest::ReadStateData& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ReadShareGroupStateRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
}

struct ReadShareGroupStateResponse {
  static constexpr const char* kName = "ReadShareGroupStateResponse";
  static constexpr ApiKey kApiKey = ApiKey::READ_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct ReadStateResult {
    struct PartitionResult {
      struct StateBatch {
        Offset first_offset{0};
        Offset last_offset{0};
        int8_t delivery_state = 0;
        int16_t delivery_count = 0;
      };
      PartitionIndex partition;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
      int32_t state_epoch = 0;
      Offset start_offset{0};
      Array<StateBatch> state_batches;
      std::string_view epoch_history{};  // Quokka's extension: ShareState::epoch_history
    };
    Uuid topic_id;
    Array<PartitionResult> partitions;
  };
  Array<ReadStateResult> results;
};

inline void fields(Codec& c,
                   ReadShareGroupStateResponse::ReadStateResult::PartitionResult::StateBatch& m) {
  c.field(m.first_offset, "first_offset");
  c.field(m.last_offset, "last_offset");
  c.field(m.delivery_state, "delivery_state");
  c.field(m.delivery_count, "delivery_count");
}
inline void fields(Codec& c, ReadShareGroupStateResponse::ReadStateResult::PartitionResult& m) {
  c.field(m.partition, "partition");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.state_epoch, "state_epoch");
  c.field(m.start_offset, "start_offset");
  c.field(m.state_batches, "state_batches");
  c.tag(m.epoch_history, 31, "epoch_history", always());
}
inline void fields(Codec& c, ReadShareGroupStateResponse::ReadStateResult& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ReadShareGroupStateResponse& m) { c.field(m.results, "results"); }

}  // namespace quokka
