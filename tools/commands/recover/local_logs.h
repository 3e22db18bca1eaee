// Lists the logs in the log directories of a stopped broker.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/recovery/metadata_recovery.h"

namespace quokka {

// It skips logs that are deleted, set aside or being moved. It fails if a directory cannot be read,
// has no meta.properties, or belongs to another broker or cluster than the others.
Result<LocalLogs> read_local_logs(const std::vector<std::string>& directories);

// Returns the topics that quokka-replicas has as mirrors, by link. It skips unreadable files.
using MirrorsByLink = std::map<std::string, std::set<TopicId>>;
MirrorsByLink read_recorded_mirrors(const std::vector<std::string_view>& directories);

}  // namespace quokka
