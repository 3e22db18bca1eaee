// Releases memory that still belongs to deleted topics. The node calls these functions periodically
// on the coordination loop.
#pragma once

#include <vector>

#include "broker/metrics/traffic.h"
#include "broker/replica/replica_table.h"
#include "coord/configs/config_store.h"
#include "coord/view/cluster_view.h"

namespace quokka {

// Meters are removed when their topic leaves the view, but a request that was in flight at that
// moment creates them again.
void forget_meters_of_deleted_topics(const ClusterView& view, Traffic& traffic);

// The config znode of a topic is removed without a change notification. This reads the configs of
// topics that the view lacks again, so that the store and its listener drop those that are gone.
void forget_configs_of_deleted_topics(const ClusterView& view,
                                      const std::vector<PartitionPtr>& replicas,
                                      ConfigStore& configs);

}  // namespace quokka
