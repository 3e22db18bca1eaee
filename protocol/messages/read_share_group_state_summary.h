// ReadShareGroupStateSummary (key 87), versions 0-1, flexible from 0.
//
// Brokers send it to the share coordinator (KIP-932) to read the start offsets of share partitions.
// Version 1 adds the count of completed deliveries (KIP-1226).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct ReadShareGroupStateSummaryRequest {
  static constexpr const char* kName = "ReadShareGroupStateSummaryRequest";
  static constexpr ApiKey kApiKey = ApiKey::READ_SHARE_GROUP_STATE_SUMMARY;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct ReadStateSummaryData {
    struct PartitionData {
      PartitionIndex partition;
      LeaderEpoch leader_epoch{0};
    };
    Uuid topic_id;
    Array<PartitionData> partitions;
  };
  std::string_view group_id;
  Array<ReadStateSummaryData> topics;
};

inline void fields(Codec& c,
                   ReadShareGroupStateSummaryRequest::ReadStateSummaryData::PartitionData& m) {
  c.field(m.partition, "partition");
  c.field(m.leader_epoch, "leader_epoch");
}
inline void fields(Codec& c, ReadShareGroupStateSummaryRequest::ReadStateSummaryData& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ReadShareGroupStateSummaryRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
}

struct ReadShareGroupStateSummaryResponse {
  static constexpr const char* kName = "ReadShareGroupStateSummaryResponse";
  static constexpr ApiKey kApiKey = ApiKey::READ_SHARE_GROUP_STATE_SUMMARY;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct ReadStateSummaryResult {
    struct PartitionResult {
      PartitionIndex partition;
      ErrorCode error_code = ErrorCode::NONE;
      std::optional<std::string_view> error_message;
      int32_t state_epoch = 0;
      LeaderEpoch leader_epoch{0};
      Offset start_offset{0};
      int32_t delivery_complete_count = -1;
    };
    Uuid topic_id;
    Array<PartitionResult> partitions;
  };
  Array<ReadStateSummaryResult> results;
};

inline void fields(Codec& c,
                   ReadShareGroupStateSummaryResponse::ReadStateSummaryResult::PartitionResult& m) {
  c.field(m.partition, "partition");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.state_epoch, "state_epoch");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.start_offset, "start_offset");
  c.field(m.delivery_complete_count, "delivery_complete_count", since(1).or_dropped());
}
inline void fields(Codec& c, ReadShareGroupStateSummaryResponse::ReadStateSummaryResult& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, ReadShareGroupStateSummaryResponse& m) {
  c.field(m.results, "results");
}

}  // namespace quokka
