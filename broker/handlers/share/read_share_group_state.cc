// ReadShareGroupState (key 84), version 0: returns the state of share partitions, and fences
// their earlier leaders.
#include "protocol/messages/read_share_group_state.h"

#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/queues/state/share_state_calls.h"

namespace quokka {

void handle_read_share_group_state(Services& services, CallPtr call) {
  using Request = ReadShareGroupStateRequest;
  using Reply = ReadShareGroupStateResponse;
  run_handler(&serve_share_state_call<Reply, ShareStateOperation::Kind::read, Request>, services,
              std::move(call), &deny_share_state_call<Reply, Request>);
}

}  // namespace quokka
