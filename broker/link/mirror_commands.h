// Runs the commands of `quokka link` that change mirrors without the source: pause, resume,
// failover and delete. It also follows the progress of create and reverse.
#pragma once

#include "broker/link/link_control.h"
#include "coord/link/command.h"

namespace quokka::links {

// Runs on the coordination loop. The report has no links.
Async<Result<LinksReport>> run_mirror_command(LinkControl& control, const LinkCommand& command);

}  // namespace quokka::links
