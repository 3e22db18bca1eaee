// WriteShareGroupState (key 85), versions 0-1: merges changes into the state of share partitions.
// Version 1 adds the count of completed deliveries.
#include "protocol/messages/write_share_group_state.h"

#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/queues/state/share_state_calls.h"

namespace quokka {

void handle_write_share_group_state(Services& services, CallPtr call) {
  using Request = WriteShareGroupStateRequest;
  using Reply = WriteShareGroupStateResponse;
  run_handler(&serve_share_state_call<Reply, ShareStateOperation::Kind::write, Request>, services,
              std::move(call), &deny_share_state_call<Reply, Request>);
}

}  // namespace quokka
