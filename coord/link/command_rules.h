// Decides what `quokka link pause`, `resume`, `failover` and `delete` do, and when a command is
// complete. PURE.
#pragma once

#include <string>
#include <vector>
#include "coord/link/link_edits.h"
#include "coord/link/protection.h"

namespace quokka::links {

// Returns those of the topics that are mirrors and not promoted.
std::vector<std::string> unpromoted(const Link& link, std::vector<std::string> topics);

// Fails if all these mirrors are promoted, so that nothing would be copied.
Status check_can_copy(const Link& link, const std::vector<std::string>& topics);

// Fails if a promotion of these mirrors has gone to the wrong cluster, or leaves one read-only.
Status check_can_promote(const Link& link, const std::vector<std::string>& topics,
                         const LinkTable& links);

// Returns what the applications of these mirrors would miss after a promotion.
std::vector<std::string> promotion_warnings(const std::vector<std::string>& topics,
                                            const LinkFacts& facts);

// Returns the selected topics, the steps and the warnings.
Result<LinksReport> plan_command(const Link& link, const LinkCommand& command,
                                 const LinkFacts& facts, const ClusterView& view);

Status apply_command(Link& link, const LinkCommand& command, const LinkFacts& facts,
                     const ClusterView& view, const DrawNumber& random, WallTime now);

// Returns an unknown fork for each partition of those mirrors that have stopped.
ForkOffsets forks_of_stopped(const Link& link, const std::vector<std::string>& topics,
                             const LinkFacts& facts);

// Returns the mirrors among `topics` that may set records aside while the command runs.
std::vector<Uuid> realigned_by(const LinkCommand& command, const Link& link,
                               const std::vector<std::string>& topics);

// Returns what a command that starts the copying waits for, or "". Fails if waiting cannot help.
Result<std::string> why_not_copying(const Link& link, const LinkCommand& command,
                                    const std::vector<std::string>& topics, const LinkFacts& facts,
                                    MonoTime now);

}  // namespace quokka::links
