// Lowers the group offsets that point at records which a mirror has set aside.
#pragma once

#include <vector>

#include "broker/group/group_coordinator.h"
#include "coord/link/orders.h"

namespace quokka::links {

// Other records get those offsets, and a consumer would skip them. It handles the groups that this
// broker coordinates, except those with members, whose next commit would undo the change.
// `done` runs on `loop`, with false if the call must be repeated.
void clamp_group_offsets(GroupCoordinator& groups, Loop& loop, const std::vector<MirrorCut>& cuts,
                         Function<void(bool)> done);

}  // namespace quokka::links
