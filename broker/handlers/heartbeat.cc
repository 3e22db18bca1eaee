// Heartbeat (key 12), versions 0-4: a member is there; REBALANCE_IN_PROGRESS tells it to join again. While the coordinator loads: NONE. 3: static members.
#include <utility>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/heartbeat.h"

namespace quokka {

namespace heartbeat {
namespace {

void handle(CallPtr call, Decoded<HeartbeatRequest> decoded, GroupCoordinator& groups) {
  const HeartbeatRequest& request = decoded.request;
  MemberIdentity member;
  member.member_id = request.member_id;
  if (request.group_instance_id) member.instance_id = *request.group_instance_id;
  groups.heartbeat(std::string(request.group_id), std::move(member), request.generation_id, [call = std::move(call)](ErrorCode error) mutable {
    HeartbeatResponse response;
    response.error_code = error;
    reply(std::move(call), response);
  });
}

}  // namespace
}  // namespace heartbeat

void handle_heartbeat(Services& services, CallPtr call) { run_handler(&heartbeat::handle, services, std::move(call), &deny<HeartbeatResponse>); }

}  // namespace quokka
