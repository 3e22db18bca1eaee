// What follows from the links of a source that runs Quokka. PURE.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>
#include "coord/link/command.h"

namespace quokka::links {

// For each topic that is a mirror in the source, the sorted ids of the clusters that its records
// have passed before.
using Origins = std::map<std::string, std::vector<std::string>>;
Origins origins_of(const std::vector<LinkReport>& theirs);

// Returns the source's topics whose records have passed the cluster with this id.
std::set<std::string> echoes_of(const Origins& origins, const std::string& cluster_id);

// Stores the origins of the mirrors, and which of the promoted ones have been reversed.
void follow_chain(Link& link, const std::vector<LinkReport>& theirs, const std::string& cluster_id);

}  // namespace quokka::links
