// Which partitions suffer if a broker stops now. PURE.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "coord/view/cluster_view.h"

namespace quokka {

struct EndangeredPartition {
  TopicPartition name;
  size_t in_sync_left = 0;  // 0: it would have no leader
  int32_t min_insync_replicas = 1;
  bool is_always = false;  // it has so few replicas that stopping the broker harms it at any time

  bool operator==(const EndangeredPartition&) const = default;
};

// Partitions that would lose their last in-sync replica or fall below min.insync.replicas,
// ascending by name. `min_insync_replicas` of a topic.
std::vector<EndangeredPartition> endangered_by_stop(
    const ClusterView& view, BrokerId broker,
    const std::function<int32_t(const std::string& topic)>& min_insync_replicas);

}  // namespace quokka
