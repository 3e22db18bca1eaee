// ShareGroupHeartbeat (key 76), version 1. The broker responds with UNSUPPORTED_VERSION.
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/share_group_heartbeat.h"

namespace quokka {

namespace share_group_heartbeat {
namespace {

void reject(CallPtr call, Decoded<ShareGroupHeartbeatRequest>, ErrorCode error) {
  refuse<ShareGroupHeartbeatResponse>(std::move(call), error);
}

void handle(CallPtr call, Decoded<ShareGroupHeartbeatRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace share_group_heartbeat

void handle_share_group_heartbeat(Services& services, CallPtr call) {
  run_handler(&share_group_heartbeat::handle, services, std::move(call),
              &share_group_heartbeat::reject);
}

}  // namespace quokka
