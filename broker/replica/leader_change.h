// The leader's part in a planned leader change: it lets its followers catch up first.
#pragma once

#include <vector>

#include "broker/replica/partition.h"

namespace quokka {

// The followers get this long to copy what the leader has acknowledged.
inline constexpr Duration kCatchUpTimeMax = Duration::seconds(2);

// From now on, acks=1 waits for replication on these partitions, for long enough that the change
// can be written and announced. `done` learns whether the followers have caught up in time. Call it
// on `loop`, where `done` runs too, possibly within the call.
void prepare_leader_change(const std::vector<PartitionPtr>& partitions, Loop& loop,
                           Function<void(bool has_caught_up)> done);

}  // namespace quokka
