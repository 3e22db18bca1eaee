// Finds the records that a reversal would set aside on this broker, and the groups that read them.
#pragma once

#include "broker/subsystem/node_context.h"
#include "coord/link/orders.h"

namespace quokka::links {

// It covers the partitions that this broker leads and the groups that it coordinates. It is called
// on the coordination loop, and so is `done`.
void survey_tails(NodeContext& context, const ForkOffsets& forks, Function<void(TailSurvey)> done);

}  // namespace quokka::links
