// Describes a link for `quokka link status`, the dashboard and `quokka explain`. PURE.
#pragma once

#include <string>

#include "coord/causes/problem.h"
#include "coord/link/command.h"
#include "coord/link/link_progress.h"

namespace quokka::links {

// `progress` is nullptr if only the stored state is wanted. The caller adds the syncs.
LinkReport report_of(const Link& link, const LinkProgress* progress, bool lists_partitions);

// A lag above this is a finding.
inline constexpr Duration kLagWarning = Duration::seconds(60);

// Returns the findings about one link that match the question.
Problems problems_of(const LinkReport& link, const Question& question);

}  // namespace quokka::links
