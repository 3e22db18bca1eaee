// Sends operations to the share coordinator of another broker.
#pragma once

#include "broker/queues/state/share_state_core.h"
#include "protocol/client/client_connection.h"

namespace quokka {

// Sends a valid operation as one request. It must be called on the connection's loop, where `done`
// runs later.
void send_share_state_request(ClientConnection& connection, const ShareStateOperation& operation,
                              Function<void(Result<ShareState>)> done);

}  // namespace quokka
