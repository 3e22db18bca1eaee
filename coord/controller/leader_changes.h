// Finds the changes of leaders that are planned, and those that suspicions have caused.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/picture.h"

namespace quokka {

using PartitionsByLeader = std::map<BrokerId, std::vector<TopicPartition>>;

// Returns the partitions that `writes` take from leaders that are healthy and can prepare for that.
PartitionsByLeader planned_leader_changes(const Picture& picture,
                                          const std::vector<StateWrite>& writes);

// The work that the controller has taken from a suspect.
struct MovedWork {
  size_t leaderships = 0;
  size_t isrs = 0;
};
using MovedWorkBySuspect = std::map<BrokerId, MovedWork>;

void count_moved_work(const Picture& picture, const std::vector<StateChange>& changes,
                      MovedWorkBySuspect& moved);

}  // namespace quokka
