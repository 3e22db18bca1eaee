// Keeps this broker's groups from skipping records when a mirror sets its own ones aside. The
// coroutines run on the coordination loop.
#pragma once

#include <vector>
#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"
#include "protocol/base/async.h"

namespace quokka::links {

// Finds the records that the partitions led here would set aside, and the groups with members.
Async<TailSurvey> survey_tails(NodeContext& context, const ForkOffsets& forks);

// Lowers the offsets of this broker's groups to the cuts. That fails for a group whose members
// subscribe to the topic, because their next commit would undo the change.
Async<RewindResults> rewind_local_groups(NodeContext& context, std::vector<MirrorCut> cuts);

// Returns `offset`, or the lowest cut below it that is not older than the commit. One command can
// truncate a partition twice, so the partition may have several `cuts`.
int64_t clamped_offset(const std::vector<MirrorCut>& cuts, int64_t offset, int64_t committed_ms);

}  // namespace quokka::links
