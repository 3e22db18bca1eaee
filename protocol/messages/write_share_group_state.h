// WriteShareGroupState (key 85), versions 0-1, flexible from 0.
//
// Brokers send it to the share coordinator (KIP-932) to update the state of share partitions.
// Version 1 adds the count of completed deliveries (KIP-1226).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct WriteShareGroupStateRequest {
  static constexpr const char* kName = "WriteShareGroupStateRequest";
  static constexpr ApiKey kApiKey = ApiKey::WRITE_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct WriteStateData {
    struct PartitionData {
      struct StateBatch {
        Offset first_offset{0};
        Offset last_offset{0};
        int8_t delivery_state = 0;
        int16_t delivery_count = 0;
      };
      PartitionIndex partition;
      int32_t state_epoch = 0;
      LeaderEpoch leader_epoch{0};
      Offset start_offset{0};
      int32_t delivery_complete_count = -1;
      Array<StateBatch> state_batches;
      std::string_view epoch_history{};  // Quokka's extension: ShareState::epoch_history
    };
    Uuid topic_id;
    Array<PartitionData> partitions;
  };
  std::string_view group_id;
  Array<WriteStateData> topics;
};

inline void fields(Codec& c,
                   WriteShareGroupStateRequest::WriteStateData::PartitionData::StateBatch& m) {
  c.field(m.first_offset, "first_offset");
  c.field(m.last_offset, "last_offset");
  c.field(m.delivery_state, "delivery_state");
  c.field(m.delivery_count, "delivery_count");
}
inline void fields(Codec& c, WriteShareGroupStateRequest::WriteStateData::PartitionData& m) {
  c.field(m.partition, "partition");
  c.field(m.state_epoch, "state_epoch");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.start_offset, "start_offset");
  c.field(m.delivery_complete_count, "delivery_complete_count", since(1).or_dropped());
  c.field(m.state_batches, "state_batches");
  c.tag(m.epoch_history, 31, "epoch_history", always());
}
inline void fields(Codec& c, WriteShareGroupStateRequest::WriteStateData& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, WriteShareGroupStateRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
}

struct WriteShareGroupStateResponse {
  static constexpr const char* kName = "WriteShareGroupStateResponse";
  static constexpr ApiKey kApiKey = ApiKey::WRITE_SHARE_GROUP_STATE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct WriteStateResult {
    struct PartitionResult {
      PartitionIndex partition;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
    };
    Uuid topic_id;
    Array<PartitionResult> partitions;
  };
  Array<WriteStateResult> results;
};

inline void fields(Codec& c, WriteShareGroupStateResponse::WriteStateResult::PartitionResult& m) {
  c.field(m.partition, "partition");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c, WriteShareGroupStateResponse::WriteStateResult& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, WriteShareGroupStateResponse& m) { c.field(m.results, "results"); }

}  // namespace quokka
