// PeerHeartbeat (key 20000), version 0, flexible from 0. Kafka does not have it.
//
// A witness always has one in flight to each broker that it watches. That broker responds after
// wait_ms, so the witness notices at once when the connection breaks. A broker whose event loops
// are behind sends one to its own witnesses, with busy_broker_id.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct PeerHeartbeatRequest {
  static constexpr const char* kName = "PeerHeartbeatRequest";
  static constexpr ApiKey kApiKey = ApiKey::PEER_HEARTBEAT;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  BrokerId broker_id{0};  // of the receiver
  int32_t wait_ms = 0;
  BrokerId busy_broker_id{-1};  // of the sender, whose responses are late although it is healthy
};

inline void fields(Codec& c, PeerHeartbeatRequest& m) {
  c.field(m.broker_id, "broker_id");
  c.field(m.wait_ms, "wait_ms");
  c.field(m.busy_broker_id, "busy_broker_id");
}

struct PeerHeartbeatResponse {
  static constexpr const char* kName = "PeerHeartbeatResponse";
  static constexpr ApiKey kApiKey = ApiKey::PEER_HEARTBEAT;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  // BROKER_NOT_AVAILABLE if another broker than broker_id has received the request.
  ErrorCode error_code = ErrorCode::NONE;
  bool is_stopping = false;  // the broker is about to close its listeners on purpose
};

inline void fields(Codec& c, PeerHeartbeatResponse& m) {
  c.field(m.error_code, "error_code");
  c.field(m.is_stopping, "is_stopping");
}

}  // namespace quokka
