// Finds the changes of leaders that are planned, and those that suspicions have caused.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <utility>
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

// Counts the work that state changes take from suspects. A partition that was created during the
// suspicion does not count, because the failure did not interrupt it. The controller's runner owns
// it and calls it on the coordination loop.
class MovedWorkCounter {
 public:
  void count(const Picture& picture, const Effects& effects);
  // Returns what was counted since the last call.
  MovedWorkBySuspect take() { return std::exchange(moved_, {}); }

 private:
  MovedWorkBySuspect moved_;
  std::map<BrokerId, std::set<TopicPartition>> created_with_suspect_;
};

}  // namespace quokka
