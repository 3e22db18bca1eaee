// Copies records of a log into a directory of their own, as segments without indexes.
#pragma once

#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/log/partition_log.h"

namespace quokka {

// Pool. Copies the records at and above `from` into `path`, a directory that does not exist yet.
// The caller must fsync the parent directory. The log must not be truncated during the
// call.
Status copy_records(Disk& disk, const PartitionLogPtr& log, Offset from, const std::string& path);

// Returns whole local batches, from the first that ends above `from`. Only the first one may exceed
// `bytes_max`. The result is empty only if no batch is left. Call it on the pool, without the lock.
Result<std::vector<uint8_t>> read_local_batches(const PartitionLog& log, Offset from,
                                                int32_t bytes_max);

}  // namespace quokka
