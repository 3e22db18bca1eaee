// PeerHeartbeat (key 20000), version 0, flexible from 0. Kafka does not have it.
//
// A witness always has one in flight to each other broker. That broker responds after
// wait_ms, so the witness notices at once when the connection breaks. A broker whose event loops
// are behind sends one to its own witnesses, with busy_broker_id. Release 0.4.0 neither sends
// nor reads the tagged fields.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

// The leader of a partition, for a replica that has lost ZooKeeper.
struct HeartbeatLeader {
  TopicId topic_id{};
  PartitionIndex partition{0};
  BrokerId leader{0};
  LeaderEpoch leader_epoch{0};
  ControllerEpoch controller_epoch{0};  // the latest one that the sender knows

  bool operator==(const HeartbeatLeader&) const = default;
};

inline void fields(Codec& c, HeartbeatLeader& m) {
  c.field(m.topic_id, "topic_id");
  c.field(m.partition, "partition");
  c.field(m.leader, "leader");
  c.field(m.leader_epoch, "leader_epoch");
  c.field(m.controller_epoch, "controller_epoch");
}

struct PeerHeartbeatRequest {
  static constexpr const char* kName = "PeerHeartbeatRequest";
  static constexpr ApiKey kApiKey = ApiKey::PEER_HEARTBEAT;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  BrokerId broker_id{0};  // of the receiver
  int32_t wait_ms = 0;
  BrokerId busy_broker_id{-1};  // of the sender, whose responses are late although it is healthy
  bool is_distant = false;      // The sender is not one of the receiver's witnesses on the ring.
  bool has_reports = false;     // ZooKeeper has failure reports, so the receiver should check it.
  BrokerId leaders_wanted_by{-1};  // the sender, if it has lost ZooKeeper
  int64_t leaders_revision = 0;    // of the last response with leaders
  Array<HeartbeatLeader> leaders{};
};

inline void fields(Codec& c, PeerHeartbeatRequest& m) {
  c.field(m.broker_id, "broker_id");
  c.field(m.wait_ms, "wait_ms");
  c.field(m.busy_broker_id, "busy_broker_id");
  c.tag(m.is_distant, 0, "is_distant", always());
  c.tag(m.has_reports, 1, "has_reports", always());
  c.tag(m.leaders_wanted_by, 2, "leaders_wanted_by", always());
  c.tag(m.leaders_revision, 3, "leaders_revision", always());
  c.tag(m.leaders, 4, "leaders", always());
}

struct PeerHeartbeatResponse {
  static constexpr const char* kName = "PeerHeartbeatResponse";
  static constexpr ApiKey kApiKey = ApiKey::PEER_HEARTBEAT;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  // BROKER_NOT_AVAILABLE if another broker than broker_id has received the request.
  ErrorCode error_code = ErrorCode::NONE;
  bool is_stopping = false;  // the broker is about to close its listeners on purpose
  bool has_relay = false;
  bool lacks_zookeeper = false;
  Array<BrokerId> lost_peers{};  // only with lacks_zookeeper
  int64_t leaders_revision = 0;  // It is 0 unless the response has leaders.
  Array<HeartbeatLeader> leaders{};
};

inline void fields(Codec& c, PeerHeartbeatResponse& m) {
  c.field(m.error_code, "error_code");
  c.field(m.is_stopping, "is_stopping");
  c.tag(m.has_relay, 0, "has_relay", always());
  c.tag(m.lacks_zookeeper, 1, "lacks_zookeeper", always());
  c.tag(m.lost_peers, 2, "lost_peers", always());
  c.tag(m.leaders_revision, 3, "leaders_revision", always());
  c.tag(m.leaders, 4, "leaders", always());
}

}  // namespace quokka
