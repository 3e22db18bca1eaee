// Finds out what a command would set aside, and who reads it.
#pragma once

#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"
#include "protocol/base/async.h"

namespace quokka::links {

// Finds the records that the partitions led here would set aside, and the groups with members. It
// runs on the coordination loop.
Async<TailSurvey> survey_tails(NodeContext& context, const ForkOffsets& forks);

}  // namespace quokka::links
