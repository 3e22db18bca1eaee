// Collects the facts about a partition's log that explain why records have not been deleted yet, or
// cannot be read yet (coord/causes/log_causes.h). Call these functions on the pool, because they
// may read the timestamps of old segments from disk.
#pragma once

#include <optional>

#include "broker/log/partition_log.h"
#include "coord/causes/log_causes.h"

namespace quokka {

class LogCleaner;

// Returns nullopt if `is_asked` is false and nothing indicates a problem, or if the log cannot be
// read.
std::optional<RetentionFacts> retention_facts(const PartitionLogPtr& log, Duration check_interval,
                                              WallTime now, bool is_asked);
// Returns nullopt if the log is not compacted, or if `is_asked` is false and the log is cleanable.
// `cleaner` is nullptr if log.cleaner.enable is false.
std::optional<CleaningFacts> cleaning_facts(const PartitionLogPtr& log, const LogCleaner* cleaner,
                                            bool is_asked);
// Returns the open transaction that holds back the last stable offset.
std::optional<OpenTransaction> oldest_transaction(const PartitionLogPtr& log);

}  // namespace quokka
