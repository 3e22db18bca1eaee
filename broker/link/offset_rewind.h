// Lowers the offsets of this broker's groups to the cuts of mirrors. The coroutines run on the
// coordination loop.
#pragma once

#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"
#include "protocol/base/async.h"

namespace quokka::links {

// Covers consumer groups and share groups. It fails for a group that has subscribed members or an
// open transaction beyond the cut, because those would undo the change.
Async<RewindResults> rewind_before_truncation(NodeContext& context, std::vector<MirrorCut> cuts);

// Fsyncs this broker's replicas of __consumer_offsets and __share_group_state. Returns false if
// that has not succeeded within a few seconds.
Async<bool> fsync_group_offsets(NodeContext& context);

// Covers the commits that are not newer than their cut. Returns false if it must be repeated.
Async<bool> rewind_after_truncation(NodeContext& context, std::vector<MirrorCut> cuts);

// Returns `offset`, or the lowest cut below it that is not older than the commit. One command can
// truncate a partition twice, so the partition may have several `cuts`.
int64_t clamped_offset(const std::vector<MirrorCut>& cuts, int64_t offset, int64_t committed_ms);

}  // namespace quokka::links
