// Copies records of a log into a directory of their own, as segments without indexes.
#pragma once

#include <string>

#include "broker/disk/disk.h"
#include "broker/log/partition_log.h"

namespace quokka {

// Pool. Copies the records at and above `from` into `path`, a directory that does not exist yet.
// The caller must fsync the parent directory. The log must not be truncated during the
// call.
Status copy_records(Disk& disk, const PartitionLogPtr& log, Offset from, const std::string& path);

}  // namespace quokka
