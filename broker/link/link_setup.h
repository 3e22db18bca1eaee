// Runs the commands that may create a link. They run on the coordination loop, and their reports
// have no links.
#pragma once

#include "broker/link/link_store.h"
#include "broker/subsystem/node_context.h"
#include "coord/link/command.h"

namespace quokka::links {

// Runs `create`, `alter`, `reverse` or `revert`. It tries everything that the link will need, from
// every broker, and stores the link only if all of it works.
Async<Result<LinksReport>> set_up_link(NodeContext& context, LinkStore& store,
                                       const LinkCommand& command);

// Runs `fence` or `unfence`, which need no other cluster.
Async<Result<LinksReport>> fence_topics(NodeContext& context, LinkStore& store,
                                        const LinkCommand& command);

}  // namespace quokka::links
