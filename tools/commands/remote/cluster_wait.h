// Polls a cluster and shows the progress.
#pragma once

#include <functional>
#include <ostream>

#include "tools/commands/remote/tiered_cluster.h"

namespace quokka {

// The result of an attempt that should be repeated.
inline Error not_yet(std::string reason) {
  return {ErrorCode::REQUEST_TIMED_OUT, std::move(reason)};
}

// Repeats `attempt` while its error is retriable, and prints that error when it has changed, at
// most every few seconds. Without a timeout, it waits indefinitely.
Status await_cluster(TieredCluster& cluster, std::optional<Duration> timeout, std::ostream& out,
                     const std::function<Status()>& attempt);

}  // namespace quokka
