// Sends the controller's orders about a link to a broker of this cluster.
#pragma once

#include "broker/peers/broker_client.h"
#include "coord/link/orders.h"

namespace quokka::links {

// An error message continues the sentence "Broker 3 ...". The code is UNSUPPORTED_VERSION if the
// broker does not know links.
void send_orders(BrokerClient& client, BrokerId broker, const LinkOrders& orders,
                 Function<void(Result<OrderResults>)> done);

}  // namespace quokka::links
