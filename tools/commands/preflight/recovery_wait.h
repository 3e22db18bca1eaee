// Waits between the steps of a take-over until the cluster has recovered from a restart.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/view/cluster_view.h"
#include "protocol/client/blocking_client.h"

namespace quokka::preflight_tool {

// Returns why the next broker must not be stopped yet, or nullopt if all of `brokers` are live,
// there is a controller, and every partition has a leader and all its replicas in sync. Pure.
std::optional<std::string> why_not_recovered(const ClusterView& view,
                                             const std::vector<BrokerId>& brokers);

// Waits until the metadata of each of `brokers` show a recovered cluster. One broker's word is not
// enough, because its metadata may be old, or empty after its start. Reports progress on standard
// error, and fails with the last reason after `timeout`.
Status wait_for_recovery(BlockingClient& client, const std::vector<BrokerId>& brokers,
                         Duration timeout);

}  // namespace quokka::preflight_tool
