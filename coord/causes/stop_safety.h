// Finds the partitions that would be harmed if a broker stopped now. PURE.
#pragma once

#include <cstdint>
#include <vector>

#include "coord/causes/partition_state.h"
#include "coord/causes/suspect_causes.h"
#include "coord/view/cluster_view.h"

namespace quokka {

struct EndangeredPartition {
  TopicPartition name;
  size_t in_sync_left = 0;  // 0: it would have no leader
  int32_t min_insync_replicas = 1;
  bool is_always = false;  // it has too few replicas for a stop to be safe at any time

  bool operator==(const EndangeredPartition&) const = default;
};

// Returns the partitions that would lose their last in-sync replica or fall below
// min.insync.replicas, sorted by name. A replica does not count as in sync if even one failure
// report covers it, whether or not the controller acts on that report.
std::vector<EndangeredPartition> endangered_by_stop(const ClusterView& view, BrokerId broker,
                                                    const MinInsyncReplicasOf& min_insync_replicas,
                                                    const AccusedBrokers& accused = {});

}  // namespace quokka
