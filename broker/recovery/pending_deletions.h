// The findings that show what `quokka confirm-restore` would delete.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/log/log_directories.h"
#include "coord/causes/problem.h"

namespace quokka {

// Each function names at most this many topics or groups for one reason, and sums up the rest.
inline constexpr size_t kPendingDeletionsShownMax = 10;

// Reports the retention and the compaction of this broker's logs. It runs on the pool, because it
// may read time indexes.
Problems pending_log_deletions(LogDirectories& directories, BrokerId self, WallTime now);

// `topics` covers the partitions that this broker leads.
Problems pending_remote_deletions(const std::map<std::string, ExpiredRecords>& topics,
                                  const std::vector<std::string>& deleted_topics, BrokerId self);

// `groups` has a description of each group's loss, such as "3 expired offsets".
Problems pending_group_deletions(const std::map<std::string, std::string>& groups, BrokerId self);

}  // namespace quokka
