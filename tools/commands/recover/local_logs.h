// Lists the logs in the log directories of a stopped broker.
#pragma once

#include <string>
#include <vector>

#include "coord/recovery/metadata_recovery.h"

namespace quokka {

// It skips logs that are deleted, set aside or being moved. It fails if a directory cannot be read,
// has no meta.properties, or belongs to another broker or cluster than the others.
Result<LocalLogs> read_local_logs(const std::vector<std::string>& directories);

}  // namespace quokka
