// Gathers the facts about the balancer for `quokka doctor`.
#pragma once

#include "coord/causes/problem.h"
#include "protocol/client/blocking_client.h"

namespace quokka {

// The result is empty if the controller has no balancer, does not respond or denies the request.
Problems find_balancer_problems(BlockingClient& client);

}  // namespace quokka
