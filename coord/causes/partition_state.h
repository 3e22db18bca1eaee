// Classifies a partition by what its clients experience. PURE.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "coord/view/cluster_view.h"

namespace quokka {

// The worst state comes first.
enum class PartitionState : uint8_t {
  offline,           // no live broker leads it
  under_min_isr,     // it rejects produce requests with acks=all
  under_replicated,  // it works, but a replica is not in sync
  in_sync,
};
std::string_view name(PartitionState state);  // "under-min-isr"

// Returns the min.insync.replicas of a topic.
using MinInsyncReplicasOf = std::function<int32_t(const std::string& topic)>;

// As in Kafka, min.insync.replicas is capped at the replication factor.
PartitionState state_of(const ClusterView& view, const PartitionView& partition,
                        int32_t min_insync_replicas);

}  // namespace quokka
