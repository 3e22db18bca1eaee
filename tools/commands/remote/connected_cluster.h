// Implements TieredCluster with Kafka's protocol.
#pragma once

#include <memory>

#include "protocol/client/blocking_client.h"
#include "tools/commands/remote/tiered_cluster.h"

namespace quokka {

// The client must outlive the result.
std::unique_ptr<TieredCluster> connected_cluster(BlockingClient& client);

}  // namespace quokka
