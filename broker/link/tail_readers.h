// Keeps this broker's groups from skipping records when a mirror sets its own ones aside. Both
// functions run on the coordination loop.
#pragma once

#include <vector>
#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"
#include "protocol/base/async.h"

namespace quokka::links {

// Finds the records that the partitions led here would set aside, and the groups with members.
Async<TailSurvey> survey_tails(NodeContext& context, const ForkOffsets& forks);

// Lowers the offsets that point at records which were set aside. It skips groups with members,
// whose next commit would undo the change. Returns false if the call must be repeated.
Async<bool> clamp_group_offsets(NodeContext& context, std::vector<MirrorCut> cuts);

}  // namespace quokka::links
