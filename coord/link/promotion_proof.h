// Decides whether a planned promotion would lose nothing. PURE.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coord/link/protection.h"
#include "coord/link/source_cluster.h"

namespace quokka::links {

// The source must stay unchanged for this long. Kafka has no read-only topics, so only this shows
// that its producers have stopped.
inline constexpr Duration kQuietPeriod = Duration::seconds(3);

struct SourceEnds {
  SourceCluster cluster;
  SourceOffsets log_ends, stable_ends;
};

// Returns the partitions of the source that these mirrors copy.
Result<std::vector<TopicPartition>> source_partitions(const Link& link,
                                                      const std::vector<std::string>& topics,
                                                      const SourceCluster& source);

// Fails if the source has changed since `earlier`, or has an open transaction.
Status check_source_is_quiet(const SourceEnds& now, const SourceOffsets& earlier);

Status check_no_topic_is_missing(const LinkFacts& facts);

// Fails if one of these topics was promoted earlier, and the source has gone on with it.
Status check_no_tails(const Link& link, const std::vector<std::string>& topics,
                      const LinkFacts& facts);

// Returns what the mirrors still lack, or "" if they have committed every record of the source.
// Fails if waiting cannot help.
Result<std::string> find_missing_records(const Link& link, const std::vector<std::string>& topics,
                                         const SourceEnds& source, const LinkFacts& facts,
                                         MonoTime now);

// Fails if a group offset on these mirrors would be skipped or lowered, as after a leader change.
Status check_offsets_are_exact(const Link& link, const std::set<std::string>& topics,
                               const SourceCluster& source, const LinkProgress& progress);

// Begins the promotion, unless the mirrors have changed since `proven`.
Status promote_proven(Link& link, const Link& proven, const std::vector<std::string>& topics,
                      bool is_whole_link, const LinkFacts& facts, WallTime now);

// Fails if the source has records behind the ends of these promoted mirrors. `proven` has the exact
// ends, unless the controller has changed since the proof.
Status check_nothing_followed(const Link& link, const std::vector<std::string>& topics,
                              const SourceOffsets& source_ends, const SourceOffsets& proven);

// Returns what the source has behind the ends of these promoted mirrors.
using SourceTails = std::map<std::string, SourceTail>;
SourceTails find_tails(const Link& link, const std::vector<std::string>& topics,
                       const SourceOffsets& source_ends, const SourceTails& earlier, MonoTime now);

// Returns the selected mirrors that `promote` checks for late writes. `own` are those that the
// command has seen before their promotion.
std::vector<std::string> certified_topics(const Link& link,
                                          const std::vector<std::string>& selected,
                                          const std::set<std::string>& own);

}  // namespace quokka::links
