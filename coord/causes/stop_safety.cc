#include "coord/causes/stop_safety.h"

#include <algorithm>

namespace quokka {

std::vector<EndangeredPartition> endangered_by_stop(const ClusterView& view, BrokerId broker,
                                                    const MinInsyncReplicasOf& min_insync_replicas,
                                                    const AccusedBrokers& accused) {
  std::vector<EndangeredPartition> endangered;
  view.for_each_topic([&](const TopicView& topic) {
    std::optional<int32_t> wanted;  // looked up once, and only if the broker is in an ISR
    for (const PartitionView& partition : topic.partitions) {
      if (!std::ranges::contains(partition.isr, broker)) continue;
      const TopicPartition name{topic.name, partition.index};
      const auto stays = [&](BrokerId id) {
        return id != broker && is_worth_asking(view, id) && !accused.unconfirmed.contains(id) &&
               accused.suspect_of(id, name) == nullptr;
      };
      // Only the replicas that can reach the next leader count.
      size_t left = 0;
      for (const BrokerId leader : partition.isr) {
        const auto follows = [&](BrokerId id) {
          return stays(id) && !accused.cuts.contains({id, leader});
        };
        if (stays(leader))
          left = std::max(left, static_cast<size_t>(std::ranges::count_if(partition.isr, follows)));
      }
      if (!wanted) wanted = std::max(1, min_insync_replicas(topic.name));
      // Leaders cap min.insync.replicas at the number of replicas.
      const auto replicas = static_cast<int32_t>(partition.replicas.size());
      const int32_t needed = std::min(*wanted, std::max(1, replicas));
      if (static_cast<int64_t>(left) < needed)
        endangered.push_back({name, left, needed, replicas <= needed});
    }
  });
  std::ranges::sort(endangered, {}, &EndangeredPartition::name);
  return endangered;
}

}  // namespace quokka
