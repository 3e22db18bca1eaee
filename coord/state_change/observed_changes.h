// Derives the changes of leaders and ISRs from two views of the cluster. A broker logs them if the
// controller is an Apache Kafka broker. That controller does not send its reasons, so the causes
// are inferred from the metadata.
#pragma once

#include <vector>

#include "coord/view/cluster_view.h"
#include "coord/view/state_change.h"

namespace quokka {

// Returns the controller's changes to those of `partitions` that have or had a replica on `self`.
// It omits the ISR changes that a leader proposed, because the leader logs them.
std::vector<StateChange> observed_changes(const ClusterView& before, const ClusterView& after,
                                          const std::vector<TopicPartition>& partitions,
                                          BrokerId self);

}  // namespace quokka
