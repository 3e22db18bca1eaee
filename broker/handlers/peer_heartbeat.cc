// PeerHeartbeat (key 20000), version 0: a witness checks that this broker responds.
#include "protocol/messages/peer_heartbeat.h"

#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/peers/heartbeat_responder.h"
#include "broker/replica/replica_table.h"

namespace quokka {
namespace peer_heartbeat {
namespace {

void handle(CallPtr call, Decoded<PeerHeartbeatRequest> decoded, const BrokerIdentity& identity,
            ReplicaTable& replicas, HeartbeatResponder& responder) {
  if (decoded.request.broker_id != identity.id)
    return refuse<PeerHeartbeatResponse>(std::move(call), ErrorCode::BROKER_NOT_AVAILABLE);
  const Duration wait = Duration::millis(decoded.request.wait_ms);
  if (const BrokerId busy = decoded.request.busy_broker_id; busy.value >= 0) {
    responder.on_busy_notice(busy);
  } else if (!decoded.request.is_distant) {
    replicas.ack_hold().on_heartbeat_interval(wait);
    replicas.ack_hold().on_heartbeat(call->loop().now());
  }
  responder.respond_to(decoded.request, std::move(call));
}

}  // namespace
}  // namespace peer_heartbeat

void handle_peer_heartbeat(Services& services, CallPtr call) {
  run_handler(&peer_heartbeat::handle, services, std::move(call), &deny<PeerHeartbeatResponse>);
}

}  // namespace quokka
