// Lists the logs of this broker without loading them.
#pragma once

#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/directory_health.h"
#include "coord/recovery/metadata_recovery.h"

namespace quokka {

// Pool. Fills LocalLogs::topics from the online directories. It skips logs that are deleted, set
// aside or being moved.
Result<LocalLogs> list_stored_logs(Disk& disk, const std::vector<DirectoryHealthPtr>& directories);

}  // namespace quokka
