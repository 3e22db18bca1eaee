// Commits the offsets that a link has copied, on the broker that coordinates their group.
#pragma once

#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"
#include "protocol/base/async.h"

namespace quokka::links {

enum class GroupOutcome {
  written,
  kept,       // The group has committed other offsets here, which stay.
  overtaken,  // The same, and the source's are higher.
  failed,
};

// It runs on the coordination loop. It skips the topics that are
// no longer fetched. The offsets get no leader epoch: the source's means nothing here, and a Java
// consumer would wait for this cluster to reach it.
Async<GroupOutcome> write_copied_offsets(NodeContext& context, LinkPtr link, CopiedGroup group);

}  // namespace quokka::links
