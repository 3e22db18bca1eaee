// The output of `quokka link` for a terminal.
#pragma once

#include <string>

#include "coord/link/command.h"

namespace quokka {

std::string link_status_text(const links::LinksReport& report, bool lists_partitions);
// The steps and the warnings of a command.
std::string link_plan_text(const links::LinksReport& report);
// The outcome of a command that is complete.
std::string link_result_text(const links::LinkCommand& command, const links::LinksReport& report);

}  // namespace quokka
