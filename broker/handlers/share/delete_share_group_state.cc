// DeleteShareGroupState (key 86), version 0: deletes the state of share partitions.
#include "protocol/messages/delete_share_group_state.h"

#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/queues/state/share_state_calls.h"

namespace quokka {

void handle_delete_share_group_state(Services& services, CallPtr call) {
  using Request = DeleteShareGroupStateRequest;
  using Reply = DeleteShareGroupStateResponse;
  run_handler(&serve_share_state_call<Reply, ShareStateOperation::Kind::erase, Request>, services,
              std::move(call), &deny_share_state_call<Reply, Request>);
}

}  // namespace quokka
