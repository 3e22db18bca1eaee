// Commits the offsets that a link has copied, on the broker that coordinates their group.
#pragma once

#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"

namespace quokka::links {

enum class GroupOutcome {
  written,
  kept,  // The group has members here or has read further, so some of its own offsets stay.
  failed,
};

// Is called on the coordination loop, and calls `done` on any thread. It skips the topics that are
// no longer fetched. The offsets get no leader epoch: the source's means nothing here, and a Java
// consumer would wait for this cluster to reach it.
void write_copied_offsets(NodeContext& context, const LinkPtr& link, CopiedGroup group,
                          Function<void(GroupOutcome)> done);

}  // namespace quokka::links
