// Finds the brokers that coordinate a group and that report its lag, from the cluster metadata.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coord/causes/problem.h"
#include "coord/view/cluster_view.h"

namespace quokka {

// The partition of __consumer_offsets that holds the group. nullptr if the view lacks it.
const PartitionView* offsets_partition_of(const ClusterView& view, std::string_view group);

// Returns the live brokers that measure the lag of the groups in a partition of __consumer_offsets.
// The first one reports it: the leader, if there is one. The others are the replicas, which stand
// by with the last known figures in case they take over. A partition with fewer than three
// replicas also has a standby without a replica.
std::vector<BrokerId> lag_reporters(const ClusterView& view, const PartitionView& partition);

// The sentence that explains why the groups of this partition have no coordinator.
std::string no_coordinator_text(const PartitionView& partition);
// nullopt if the group has a coordinator, or if no group exists yet.
std::optional<Problem> explain_missing_coordinator(const ClusterView& view,
                                                   const std::string& group);

}  // namespace quokka
