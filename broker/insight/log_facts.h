// Facts about the log of a partition for those who ask why records are still there, or cannot be
// read yet (coord/causes/log_causes.h). Pool threads: timestamps of old segments may have to be
// read.
#pragma once

#include <optional>

#include "broker/log/partition_log.h"
#include "coord/causes/log_causes.h"

namespace quokka {

class LogCleaner;

// nullopt if nobody asked and nothing points to a trouble, or if the log cannot be read.
std::optional<RetentionFacts> retention_facts(const PartitionLogPtr& log, Duration check_interval,
                                              WallTime now, bool is_asked);
// nullopt if the log is not compacted, or if nobody asked and it can be cleaned. `cleaner`: nullptr
// unless log.cleaner.enable.
std::optional<CleaningFacts> cleaning_facts(const PartitionLogPtr& log, const LogCleaner* cleaner,
                                            bool is_asked);
// The transaction that holds the last stable offset back.
std::optional<OpenTransaction> oldest_transaction(const PartitionLogPtr& log);

}  // namespace quokka
