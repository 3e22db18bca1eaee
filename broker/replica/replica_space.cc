#include "broker/replica/replica_space.h"

#include <algorithm>

#include "broker/replica/partition.h"
#include "protocol/base/topic_name.h"

namespace quokka {

SpaceLevel replica_level(const TopicPartition& partition, SpaceLevel directory) {
  if (directory == SpaceLevel::ample || !is_internal_topic(partition.topic)) return directory;
  return directory == SpaceLevel::critical ? SpaceLevel::low : SpaceLevel::ample;
}

bool may_replicate(BrokerId self, SpaceLevel level, const PartitionView* partition,
                   int32_t min_insync_replicas) {
  if (level == SpaceLevel::ample) return true;
  if (partition == nullptr) return false;
  const bool is_in_sync = std::ranges::contains(partition->isr, self);
  if (level == SpaceLevel::critical)
    return is_in_sync && level_of(partition->full_replicas, self) != SpaceLevel::ample;
  return is_in_sync || std::ssize(partition->isr) < min_insync_replicas ||
         level_of(partition->full_replicas, partition->leader) >= level;
}

bool lacks_room(const Partition& follower, BrokerId self, SpaceLevel level,
                const ViewHolder& view) {
  return level != SpaceLevel::ample &&
         !may_replicate(self, level, view.get()->partition(follower.name()),
                        follower.config()->min_insync_replicas);
}

}  // namespace quokka
