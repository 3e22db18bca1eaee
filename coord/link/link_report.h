// Describes a link for `quokka link status`, the dashboard and `quokka explain`. PURE.
#pragma once

#include <string>

#include "coord/causes/problem.h"
#include "coord/link/command.h"
#include "coord/link/protection.h"

namespace quokka::links {

// It has only what ZooKeeper stores.
LinkReport stored_report_of(const Link& link);

LinkReport report_of(const Link& link, const LinkFacts& facts, std::vector<SyncReport> syncs,
                     MonoTime now, bool lists_partitions);

// Returns the findings about one link that match the question.
Problems problems_of(const LinkReport& link, const Question& question);

// `lost` has the link of each topic that was a mirror before ZooKeeper was restored.
Problems problems_of_lost_mirrors(const std::map<TopicId, std::string>& lost,
                                  const ClusterView& view, const Question& question);

}  // namespace quokka::links
