// LeaderAndIsr (key 4), versions 0-7, flexible from 4.
//
// 1: is_new. 2: grouped by topic, broker epoch (KIP-380). 3: replicas being added and removed (KIP-455). 5: topic ids, full or incremental. 6: leader
// recovery state. 7: says whether the controller is a KRaft one.
//
// Not in Kafka: tag 31 of a topic tells the transaction that created its znode, by which a replica knows its topic when the id was lost
// (replica_table.cc). Kafka's brokers pass over it. Replicas answer those who send it with tags 29 to 31 of a partition: the newest leader epoch that
// they know, and the epoch and offset at which their log ends.
// Tags 24 to 28 add their high watermark, LogIntegrity, min.insync.replicas, SpaceLevel and StoreAccess. In the request, tag 25 of a partition says
// that it has eligible leader replicas, and tags 27 to 29 are Eligibility::outage_epoch, is_restored and shared_end. For a partition without a leader,
// the response has the latest leader epochs in tag 23, and for a restored one also the log start offset in tag 22.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct LeaderAndIsrRequest {
  static constexpr const char* kName = "LeaderAndIsrRequest";
  static constexpr ApiKey kApiKey = ApiKey::LEADER_AND_ISR;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 7, kFlexibleFrom = 4;
  struct LeaderAndIsrPartitionState {
    std::string_view topic_name;
    PartitionIndex partition_index;
    ControllerEpoch controller_epoch{0};
    BrokerId leader{0};
    LeaderEpoch leader_epoch{0};
    Array<BrokerId> isr;
    PartitionEpoch partition_epoch{0};
    Array<BrokerId> replicas;
    Array<BrokerId> adding_replicas;
    Array<BrokerId> removing_replicas;
    bool is_new = false;
    int8_t leader_recovery_state = 0;
    bool has_eligible = false;
    Offset shared_end{-1};
    LeaderEpoch outage_epoch{-1};
    bool is_restored = false;
  };
  struct LeaderAndIsrTopicState {
    std::string_view topic_name;
    Uuid topic_id;
    Array<LeaderAndIsrPartitionState> partition_states;
    int64_t topic_created = -1;
  };
  struct LeaderAndIsrLiveLeader {
    BrokerId broker_id{0};
    std::string_view host_name;
    int32_t port = 0;
  };
  BrokerId controller_id{0};
  bool is_kraft_controller = false;
  ControllerEpoch controller_epoch{0};
  BrokerEpoch broker_epoch;
  int8_t type = 0;
  Array<LeaderAndIsrPartitionState> ungrouped_partition_states;
  Array<LeaderAndIsrTopicState> topic_states;
  Array<LeaderAndIsrLiveLeader> live_leaders;
  int64_t term = 0;  // see TermStamp
  int64_t term_count = 0;
};

inline void fields(Codec& c, LeaderAndIsrRequest::LeaderAndIsrPartitionState& m) {
  c.field(m.topic_name, "topic_name", until(1).or_dropped());
  c.field(m.partition_index, "partition_index");
  c.field(m.controller_epoch, "controller_epoch");
  c.field(m.leader, "leader");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.isr, "isr");
  c.field(m.partition_epoch, "partition_epoch");
  c.field(m.replicas, "replicas");
  c.field(m.adding_replicas, "adding_replicas", since(3).or_dropped());
  c.field(m.removing_replicas, "removing_replicas", since(3).or_dropped());
  c.field(m.is_new, "is_new", since(1).or_dropped());
  c.field(m.leader_recovery_state, "leader_recovery_state", since(6));
  c.tag(m.has_eligible, 25, "has_eligible", since(4));
  c.tag(m.shared_end, 29, "shared_end", since(4));
  c.tag(m.outage_epoch, 27, "outage_epoch", since(4));
  c.tag(m.is_restored, 28, "is_restored", since(4));
}
inline void fields(Codec& c, LeaderAndIsrRequest::LeaderAndIsrTopicState& m) {
  c.field(m.topic_name, "topic_name", since(2));
  c.field(m.topic_id, "topic_id", since(5).or_dropped());
  c.field(m.partition_states, "partition_states", since(2));
  c.tag(m.topic_created, 31, "topic_created", since(5).or_dropped());
}
inline void fields(Codec& c, LeaderAndIsrRequest::LeaderAndIsrLiveLeader& m) {
  c.field(m.broker_id, "broker_id");
  c.field(m.host_name, "host_name");
  c.field(m.port, "port");
}
inline void fields(Codec& c, LeaderAndIsrRequest& m) {
  c.field(m.controller_id, "controller_id");
  c.field(m.is_kraft_controller, "is_kraft_controller", since(7));
  c.field(m.controller_epoch, "controller_epoch");
  c.field(m.broker_epoch, "broker_epoch", since(2).or_dropped());
  c.field(m.type, "type", since(5));
  c.field(m.ungrouped_partition_states, "ungrouped_partition_states", until(1));
  c.field(m.topic_states, "topic_states", since(2));
  c.field(m.live_leaders, "live_leaders");
  c.tag(m.term, 30, "term", since(4));
  c.tag(m.term_count, 31, "term_count", since(4));
}

struct LeaderAndIsrResponse {
  static constexpr const char* kName = "LeaderAndIsrResponse";
  static constexpr ApiKey kApiKey = ApiKey::LEADER_AND_ISR;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 7, kFlexibleFrom = 4;
  struct LeaderAndIsrEpoch {
    LeaderEpoch epoch;
    Offset start_offset;
  };
  struct LeaderAndIsrPartitionError {
    std::string_view topic_name;
    PartitionIndex partition_index;
    ErrorCode error_code = ErrorCode::NONE;
    LeaderEpoch newest_epoch{-1};
    LeaderEpoch last_epoch{-1};
    Offset log_end{-1};
    Offset high_watermark{-1};
    int8_t integrity = 0;
    int32_t min_insync_replicas = 0;
    int8_t space_level = 0;
    int8_t store_access = 0;
    Offset log_start{-1};
    Array<LeaderAndIsrEpoch> epochs{};
    bool was_closed_by_kafka = false;  // see ReplicaLog
  };
  struct LeaderAndIsrTopicError {
    Uuid topic_id;
    Array<LeaderAndIsrPartitionError> partition_errors;
  };
  ErrorCode error_code = ErrorCode::NONE;
  Array<LeaderAndIsrPartitionError> partition_errors;
  Array<LeaderAndIsrTopicError> topics;
};

inline void fields(Codec& c, LeaderAndIsrResponse::LeaderAndIsrEpoch& m) {
  c.field(m.epoch, "epoch");
  c.field(m.start_offset, "start_offset");
}
inline void fields(Codec& c, LeaderAndIsrResponse::LeaderAndIsrPartitionError& m) {
  c.field(m.topic_name, "topic_name", until(4).or_dropped());
  c.field(m.partition_index, "partition_index");
  c.field(m.error_code, "error_code");
  c.tag(m.was_closed_by_kafka, 21, "was_closed_by_kafka", since(5).or_dropped());
  c.tag(m.log_start, 22, "log_start", since(5).or_dropped());
  c.tag(m.epochs, 23, "epochs", since(5).or_dropped());
  c.tag(m.high_watermark, 24, "high_watermark", since(5).or_dropped());
  c.tag(m.integrity, 25, "integrity", since(5).or_dropped());
  c.tag(m.min_insync_replicas, 26, "min_insync_replicas", since(5).or_dropped());
  c.tag(m.space_level, 27, "space_level", since(5).or_dropped());
  c.tag(m.store_access, 28, "store_access", since(5).or_dropped());
  c.tag(m.newest_epoch, 29, "newest_epoch", since(5).or_dropped());
  c.tag(m.last_epoch, 30, "last_epoch", since(5).or_dropped());
  c.tag(m.log_end, 31, "log_end", since(5).or_dropped());
}
inline void fields(Codec& c, LeaderAndIsrResponse::LeaderAndIsrTopicError& m) {
  c.field(m.topic_id, "topic_id", since(5));
  c.field(m.partition_errors, "partition_errors", since(5));
}
inline void fields(Codec& c, LeaderAndIsrResponse& m) {
  c.field(m.error_code, "error_code");
  c.field(m.partition_errors, "partition_errors", until(4));
  c.field(m.topics, "topics", since(5));
}

}  // namespace quokka
