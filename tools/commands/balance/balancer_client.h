// Sends commands and status requests to the balancer, which runs in the controller.
#pragma once

#include "coord/balance/balancer.h"
#include "protocol/client/blocking_client.h"

namespace quokka {

// These two find the controller, and retry during a failover until the client's api_timeout ends.
// They fail with CLUSTER_AUTHORIZATION_FAILED if an ACL is missing, and with UNSUPPORTED_VERSION if
// the controller has no balancer. Both errors say what to do.
Result<BalanceReport> query_balancer(BlockingClient& client, BalanceQuery query);
Result<BalanceReport> command_balancer(BlockingClient& client, const BalanceCommand& command);

// A single attempt of query_balancer(), for a caller that retries by itself.
Result<BalanceReport> query_balancer_once(BlockingClient& client, BalanceQuery query);

}  // namespace quokka
