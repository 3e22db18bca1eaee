// UpdateMetadata (key 6), versions 0-8, flexible from 6.
//
// 1: several endpoints a broker, in place of host and port. 2: rack. 3: listener names. 4: offline replicas. 5: grouped by topic, broker epoch. 7:
// topic ids. 8: full or incremental, KRaft controllers.
//
// Not in Kafka: tag 31 of a broker is the registration that the controller has dealt with, that of a partition whether its leader is recovering: with
// these the next controller need not read every state. Tag 31 of the request marks one that lists all topics. (Kafka accepts `type` FULL only from KRaft.)
// If the brokers are tagged, a response with STALE_CONTROLLER_EPOCH has the newest controller epoch that the receiver knows in its own tag 31.
// Tags 24 to 26 of a partition are the logs of its live replicas while it is offline, and its eligible leader replicas. Tag 27 lists its replicas on
// full disks, and tags 20 to 23 and 28 are the other fields of Eligibility. Tags 29 and 30 of a broker are BrokerView::has_heartbeats and BrokerView::is_suspected.
// In the request itself, tag 29 says that unchanged partitions are omitted, and tag 30 that the live brokers are. The response then has hashes of the
// receiver's partitions (tag 29) and brokers (tag 30), by which the controller checks that nothing is missing. See MetadataDeltas.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct UpdateMetadataRequest {
  static constexpr const char* kName = "UpdateMetadataRequest";
  static constexpr ApiKey kApiKey = ApiKey::UPDATE_METADATA;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 8, kFlexibleFrom = 6;
  struct UpdateMetadataReplicaLog {
    BrokerId broker{0};
    LeaderEpoch last_epoch;
    Offset end;
    int8_t integrity = 0;
    bool is_mismatched = false;
    Offset differs_at{-1};
  };
  struct UpdateMetadataFullReplica {
    BrokerId broker{0};
    int8_t space_level = 0;
  };
  struct UpdateMetadataPartitionState {
    std::string_view topic_name;
    PartitionIndex partition_index;
    ControllerEpoch controller_epoch{0};
    BrokerId leader{0};
    LeaderEpoch leader_epoch{0};
    Array<BrokerId> isr;
    int32_t zk_version = 0;
    Array<BrokerId> replicas;
    Array<BrokerId> offline_replicas;
    bool is_recovering = false;
    Array<UpdateMetadataReplicaLog> logs{};
    Array<BrokerId> elr{};
    Array<BrokerId> last_known_elr{};
    Offset shared_end{-1};
    int32_t min_isr = 0;
    LeaderEpoch outage_epoch{-1};
    bool is_restored = false;
    Array<BrokerId> receivers{};
    Array<UpdateMetadataFullReplica> full_replicas{};
    Array<BrokerId> distrusted{};
  };
  struct UpdateMetadataTopicState {
    std::string_view topic_name;
    Uuid topic_id;
    Array<UpdateMetadataPartitionState> partition_states;
  };
  struct UpdateMetadataBroker {
    struct UpdateMetadataEndpoint {
      int32_t port = 0;
      std::string_view host;
      std::string_view listener;
      int16_t security_protocol = 0;
    };
    BrokerId id{0};
    std::string_view v0_host;
    int32_t v0_port = 0;
    Array<UpdateMetadataEndpoint> endpoints;
    std::optional<std::string_view> rack = std::string_view();
    BrokerEpoch registration{-1};
    bool has_heartbeats = false;
    bool is_suspected = false;
  };
  BrokerId controller_id{0};
  bool is_kraft_controller = false;
  int8_t type = 0;
  ControllerEpoch controller_epoch{0};
  BrokerEpoch broker_epoch;
  Array<UpdateMetadataPartitionState> ungrouped_partition_states;
  Array<UpdateMetadataTopicState> topic_states;
  Array<UpdateMetadataBroker> live_brokers;
  bool has_all_topics = false;
  bool asks_for_partitions_digest = false;
  bool keeps_brokers = false;
};

inline void fields(Codec& c, UpdateMetadataRequest::UpdateMetadataReplicaLog& m) {
  c.field(m.broker, "broker");
  c.field(m.last_epoch, "last_epoch");
  c.field(m.end, "end");
  c.field(m.integrity, "integrity");
  c.tag(m.is_mismatched, 20, "is_mismatched", since(6));
  c.tag(m.differs_at, 21, "differs_at", since(6));
}
inline void fields(Codec& c, UpdateMetadataRequest::UpdateMetadataFullReplica& m) {
  c.field(m.broker, "broker");
  c.field(m.space_level, "space_level");
}
inline void fields(Codec& c, UpdateMetadataRequest::UpdateMetadataPartitionState& m) {
  c.field(m.topic_name, "topic_name", until(4).or_dropped());
  c.field(m.partition_index, "partition_index");
  c.field(m.controller_epoch, "controller_epoch");
  c.field(m.leader, "leader");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.isr, "isr");
  c.field(m.zk_version, "zk_version");
  c.field(m.replicas, "replicas");
  c.field(m.offline_replicas, "offline_replicas", since(4).or_dropped());
  c.tag(m.shared_end, 20, "shared_end", since(6).or_dropped());
  c.tag(m.min_isr, 21, "min_isr", since(6).or_dropped());
  c.tag(m.outage_epoch, 22, "outage_epoch", since(6).or_dropped());
  c.tag(m.is_restored, 23, "is_restored", since(6).or_dropped());
  c.tag(m.logs, 24, "logs", since(6).or_dropped());
  c.tag(m.elr, 25, "elr", since(6).or_dropped());
  c.tag(m.last_known_elr, 26, "last_known_elr", since(6).or_dropped());
  c.tag(m.full_replicas, 27, "full_replicas", since(6).or_dropped());
  c.tag(m.receivers, 28, "receivers", since(6).or_dropped());
  c.tag(m.distrusted, 29, "distrusted", since(6).or_dropped());
  c.tag(m.is_recovering, 31, "is_recovering", since(6).or_dropped());
}
inline void fields(Codec& c, UpdateMetadataRequest::UpdateMetadataTopicState& m) {
  c.field(m.topic_name, "topic_name", since(5));
  c.field(m.topic_id, "topic_id", since(7).or_dropped());
  c.field(m.partition_states, "partition_states", since(5));
}
inline void fields(Codec& c, UpdateMetadataRequest::UpdateMetadataBroker::UpdateMetadataEndpoint& m) {
  c.field(m.port, "port", since(1));
  c.field(m.host, "host", since(1));
  c.field(m.listener, "listener", since(3).or_dropped());
  c.field(m.security_protocol, "security_protocol", since(1));
}
inline void fields(Codec& c, UpdateMetadataRequest::UpdateMetadataBroker& m) {
  c.field(m.id, "id");
  c.field(m.v0_host, "v0_host", until(0).or_dropped());
  c.field(m.v0_port, "v0_port", until(0).or_dropped());
  c.field(m.endpoints, "endpoints", since(1).or_dropped());
  c.field(m.rack, "rack", since(2).or_dropped(), always());
  c.tag(m.has_heartbeats, 29, "has_heartbeats", since(6).or_dropped());
  c.tag(m.is_suspected, 30, "is_suspected", since(6).or_dropped());
  c.tag(m.registration, 31, "registration", since(6).or_dropped());
}
inline void fields(Codec& c, UpdateMetadataRequest& m) {
  c.field(m.controller_id, "controller_id");
  c.field(m.is_kraft_controller, "is_kraft_controller", since(8));
  c.tag(m.type, 0, "type", since(8));
  c.field(m.controller_epoch, "controller_epoch");
  c.field(m.broker_epoch, "broker_epoch", since(5).or_dropped());
  c.field(m.ungrouped_partition_states, "ungrouped_partition_states", until(4));
  c.field(m.topic_states, "topic_states", since(5));
  c.field(m.live_brokers, "live_brokers");
  c.tag(m.asks_for_partitions_digest, 29, "asks_for_partitions_digest", since(6));
  c.tag(m.keeps_brokers, 30, "keeps_brokers", since(6));
  c.tag(m.has_all_topics, 31, "has_all_topics", since(6).or_dropped());
}

struct UpdateMetadataResponse {
  static constexpr const char* kName = "UpdateMetadataResponse";
  static constexpr ApiKey kApiKey = ApiKey::UPDATE_METADATA;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 8, kFlexibleFrom = 6;
  ErrorCode error_code = ErrorCode::NONE;
  ControllerEpoch newest_controller_epoch{-1};
  int64_t partitions_digest = 0;
  int64_t brokers_digest = 0;
};

inline void fields(Codec& c, UpdateMetadataResponse& m) {
  c.field(m.error_code, "error_code");
  c.tag(m.partitions_digest, 29, "partitions_digest", since(6).or_dropped());
  c.tag(m.brokers_digest, 30, "brokers_digest", since(6).or_dropped());
  c.tag(m.newest_controller_epoch, 31, "newest_controller_epoch", since(6).or_dropped());
}

}  // namespace quokka
