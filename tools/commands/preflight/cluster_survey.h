// Gathers the facts about a running cluster over the Kafka protocol. It sends only requests that
// change nothing: in particular no FindCoordinator, which would create __consumer_offsets.
#pragma once

#include <vector>

#include "protocol/client/blocking_client.h"
#include "tools/commands/preflight/facts.h"

namespace quokka::preflight_tool {

// Sets `facts.cluster` unless no broker responds. Every request that fails adds a gap.
void survey_cluster(BlockingClient& client, const Intent& intent, Facts& facts);

}  // namespace quokka::preflight_tool
