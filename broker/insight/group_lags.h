// Sums up the lag of a consumer group. A partition whose figures are missing never hides those of
// the others: the sums cover what is known, and are marked as incomplete.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/insight/group_snapshot.h"
#include "coord/causes/lag_causes.h"

namespace quokka {

struct MeasuredGroup {
  GroupSnapshot snapshot;
  std::vector<ReadPosition> positions;  // sorted by partition
};

// The lag of several groups.
struct LagReport {
  std::vector<GroupLag> groups;   // sorted by name
  std::string incomplete_reason;  // a sentence if groups may be missing, else ""
  std::set<BrokerId> silent{};    // the coordinators that did not respond
};

// Returns one position for each partition that has a committed offset or is assigned to a member.
std::vector<ReadPosition> positions_of(const GroupSnapshot& snapshot,
                                       ReadPosition::AgeWanted age_wanted);
// nullopt if no offset is committed, or if the end offset is unknown.
std::optional<int64_t> unread_count(const ReadPosition& position);
bool is_incomplete(const ReadPosition& position);
GroupLag sum_up_lag(const MeasuredGroup& group);

}  // namespace quokka
