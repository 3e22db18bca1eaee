// Decides which requests are exempt from client quotas.
#pragma once

#include "broker/handlers/dispatch.h"
#include "broker/security/authorizer.h"

namespace quokka {

// True for a request of a kind that only brokers send, on a listener that accepts such requests,
// from a principal with ClusterAction. The client id plays no part, because the client chooses it.
// Call it on the connection's loop.
bool is_exempt_from_quotas(const HandledApi& api, Call& call, const Authorizer& authorizer);

}  // namespace quokka
