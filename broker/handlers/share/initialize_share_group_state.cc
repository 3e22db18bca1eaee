// InitializeShareGroupState (key 83), version 0: creates or resets the state of share partitions.
#include "protocol/messages/initialize_share_group_state.h"

#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/queues/state/share_state_calls.h"

namespace quokka {

void handle_initialize_share_group_state(Services& services, CallPtr call) {
  using Request = InitializeShareGroupStateRequest;
  using Reply = InitializeShareGroupStateResponse;
  run_handler(&serve_share_state_call<Reply, ShareStateOperation::Kind::initialize, Request>,
              services, std::move(call), &deny_share_state_call<Reply, Request>);
}

}  // namespace quokka
