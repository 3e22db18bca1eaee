// Decides whether a planned promotion would lose nothing. PURE.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coord/link/link_progress.h"
#include "coord/link/source_cluster.h"

namespace quokka::links {

// Offsets of the source's partitions, by their names in the source.
using SourceOffsets = std::map<TopicPartition, Offset>;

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

// Fails if a matching topic has no mirror. `clashes` are those of find_new_mirrors().
Status check_no_topic_is_missing(const std::vector<std::string>& clashes);

// Returns what the mirrors still lack, or "" if they have committed every record of the source.
// Fails if waiting cannot help.
Result<std::string> find_missing_records(const Link& link, const std::vector<std::string>& topics,
                                         const SourceEnds& source, const LinkProgress& progress);

// Fails if the source has records behind the ends of these promoted mirrors. `proven` has the exact
// ends, unless the controller has changed since the proof.
Status check_nothing_followed(const Link& link, const std::vector<std::string>& topics,
                              const SourceOffsets& source_ends, const SourceOffsets& proven);

}  // namespace quokka::links
