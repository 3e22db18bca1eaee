// Sends the controller's orders about a link to a broker of this cluster.
#pragma once

#include <map>
#include "broker/peers/broker_client.h"
#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"
#include "protocol/base/async.h"

namespace quokka::links {

// An error message continues the sentence "Broker 3 ...". The code is UNSUPPORTED_VERSION if the
// broker does not know links.
Async<Result<OrderResults>> send_orders(Loop& loop, BrokerClient& client, BrokerId broker,
                                        const LinkOrders& orders);

using ResultsByBroker = std::map<BrokerId, Result<OrderResults>>;
Async<ResultsByBroker> send_to_all(NodeContext& context, BrokerClient& client,
                                   const LinkOrders& orders);

// The same on connections of its own. Fails unless every broker can do what the orders ask.
Async<Result<std::vector<OrderResults>>> ask_all_brokers(NodeContext& context,
                                                         const LinkOrders& orders);

// Returns the steps of plan_tails().
Async<Result<std::vector<std::string>>> check_tails(NodeContext& context, std::string link,
                                                    ForkOffsets forks);

}  // namespace quokka::links
