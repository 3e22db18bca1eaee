// Decides which requests are exempt from the quotas and connection limits of clients.
#pragma once

#include "broker/request/call.h"
#include "broker/security/authorizer.h"

namespace quokka {

// Returns true for a kind of request that only brokers send, on a listener that accepts such
// requests, from a principal with ClusterAction. The client id is ignored, because the client
// chooses it. `is_api_of_brokers` means that only brokers send this API. Call this on the
// connection's loop.
bool is_exempt_from_quotas(Call& call, bool is_api_of_brokers, const Authorizer& authorizer);

// Returns true if the request may keep a connection that was accepted beyond a limit. Brokers also
// send the APIs of clients to each other, except Metadata, and only the client id tells those
// requests apart. The principal needs ClusterAction, and the request gets no precedence.
bool is_exempt_from_connection_limits(Call& call, const Authorizer& authorizer);

}  // namespace quokka
