// Reads the tail of a local log while it is loaded or truncated. The caller is on the pool, and
// nothing else changes the log meanwhile.
#pragma once

#include <functional>

#include "broker/log/local_log.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// Visits the batches that begin in [from, to). It skips the rest of a segment after a damaged
// batch.
Status scan_batches(const LocalLog& log, Offset from, Offset to,
                    const std::function<void(const BatchView&)>& visit);

// Returns the lowest offset, at least `from`, from which the log is known to have every record.
Offset gapless_from(const LocalLog& log, Offset from);

}  // namespace quokka
