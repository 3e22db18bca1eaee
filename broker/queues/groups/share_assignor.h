// Assigns partitions to the members of a share group that have the same subscription. PURE.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "broker/queues/groups/share_values.h"

namespace quokka {

inline constexpr const char* kShareAssignorName = "simple";

// Sorted, and each partition once.
using AssignablePartitions = std::vector<std::pair<TopicId, PartitionIndex>>;

// With at most as many members as partitions, each partition gets one member, and the members'
// numbers of partitions differ by at most one. With more members, each member gets one partition,
// and the partitions' numbers of members differ by at most one.
//
// `current` has the present assignment of each member, of which as much as possible is kept. The
// result has the assignments that change, by their position in `current`.
std::map<size_t, AssignedPartitions> assign_share_partitions(
    const std::vector<const AssignedPartitions*>& current, const AssignablePartitions& partitions);

}  // namespace quokka
