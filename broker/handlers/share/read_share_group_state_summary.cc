// ReadShareGroupStateSummary (key 87), versions 0-1: returns the epochs and start offsets of share
// partitions. Version 1 adds the count of completed deliveries.
#include "protocol/messages/read_share_group_state_summary.h"

#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/queues/state/share_state_calls.h"

namespace quokka {

void handle_read_share_group_state_summary(Services& services, CallPtr call) {
  using Request = ReadShareGroupStateSummaryRequest;
  using Reply = ReadShareGroupStateSummaryResponse;
  run_handler(&serve_share_state_call<Reply, ShareStateOperation::Kind::summarize, Request>,
              services, std::move(call), &deny_share_state_call<Reply, Request>);
}

}  // namespace quokka
