// The page /api/balance: the status of the balancer, as the controller reports it.
#pragma once

#include <string>

#include "broker/admin/admin_endpoint.h"
#include "coord/balance/balancer.h"
#include "protocol/base/loop.h"

namespace quokka {

// The parameter `limit` bounds the listed moves and blocked partitions. Without it, the page lists
// all that the controller reports. The response to a failed request has the error's message.
AdminAnswer balance_page(Balancer& balancer, Pool& pool, const std::string& query);

}  // namespace quokka
