// Sends operations to the share coordinator of another broker.
#pragma once

#include "broker/peers/broker_client.h"
#include "broker/queues/state/share_state_core.h"

namespace quokka {

// Sends a valid operation as one request. It must be called on the client's loop, where `done`
// runs later.
void send_share_state_request(BrokerClient& client, const Recipient& coordinator,
                              const ShareStateOperation& operation,
                              Function<void(Result<ShareState>)> done);

}  // namespace quokka
