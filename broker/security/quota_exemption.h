// Decides which requests are exempt from client quotas.
#pragma once

#include "broker/request/call.h"
#include "broker/security/authorizer.h"

namespace quokka {

// Returns true for a kind of request that only brokers send, on a listener that accepts such
// requests, from a principal with ClusterAction. The client id is ignored, because the client
// chooses it. `is_api_of_brokers` means that only brokers send this API. Call this on the
// connection's loop.
bool is_exempt_from_quotas(Call& call, bool is_api_of_brokers, const Authorizer& authorizer);

}  // namespace quokka
