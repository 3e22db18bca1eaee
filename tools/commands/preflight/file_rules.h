// Judges a broker's file and its log directories, and compares them with the cluster. PURE.
#pragma once

#include "tools/commands/preflight/route.h"

namespace quokka::preflight_tool {

// True if the operator has named another user than the directory's owner, and that user gets access
// by becoming the owner. The steps do that while the broker is stopped.
bool needs_new_owner(const DirectoryFacts& directory, const Intent& intent);

// `facts` must have a file.
void check_file(const Facts& facts, const Intent& intent, const Route& route, Problems& problems);

}  // namespace quokka::preflight_tool
