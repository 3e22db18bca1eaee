// Draws the commands of an operator who looks after several sites.
#pragma once

#include "coord/link/command.h"
#include "integration-tests/simulation/link/site.h"

namespace quokka::simulation {

struct SiteCommand {
  size_t site = 0;
  links::LinkCommand command;
};

// Draws the options. Both directions between two sites usually have the same link name.
SiteCommand draw_options(Draw& draw, const std::deque<Site>& sites, links::LinkAction action,
                         size_t site, size_t source);

// Any command may go to any site. Most suit the state of a link, or few would succeed.
SiteCommand draw_command(Draw& draw, const std::deque<Site>& sites);

}  // namespace quokka::simulation
