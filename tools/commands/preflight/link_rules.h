// Finds the links that Kafka would ignore. PURE.
#pragma once

#include <vector>

#include "coord/causes/problem.h"
#include "coord/link/command.h"

namespace quokka::preflight_tool {

void check_links_for_kafka(const std::vector<links::LinkReport>& links, Problems& problems);

}  // namespace quokka::preflight_tool
