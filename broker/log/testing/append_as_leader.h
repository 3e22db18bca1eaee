// Appends a single batch, for tests and benchmarks.
#pragma once

#include "broker/log/log.h"

namespace quokka {

namespace testing {

// Adds one batch and writes it at once. The broker itself writes several batches together.
inline Result<AppendResult> append_as_leader(Log& log, BatchToAppend& batch,
                                             LeaderEpoch leader_epoch, AppendOrigin origin,
                                             WallTime now, TransactionGuard guard = {}) {
  AppendRun run;
  Result<AppendResult> result = log.add_as_leader(batch, leader_epoch, origin, now, guard, run);
  if (!result) return result;
  if (auto status = log.write(run, now); !status) return status.error();
  return result;
}

}  // namespace testing

}  // namespace quokka
