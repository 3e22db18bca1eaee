// Reads the offsets of a source's consumer groups and share groups.
#pragma once

#include <set>
#include <string>
#include "broker/link/source_client.h"
#include "coord/link/offset_ledger.h"

namespace quokka::links {

struct SourceGroups {
  GroupsById groups{};
  Status status{};  // the first error. The offsets that it concerns are missing.
};

// Reads the groups that match the link's patterns. On `stable_topics`, an offset in an open
// transaction is an error.
Async<SourceGroups> read_source_groups(SourceClient& source, const SourceCluster& cluster,
                                       const LinkOptions& options,
                                       const std::set<std::string>& stable_topics);

Async<Status> check_has_coordinator(SourceClient& source, const std::string& group);

}  // namespace quokka::links
