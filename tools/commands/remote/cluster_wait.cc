#include "tools/commands/remote/cluster_wait.h"

#include "protocol/base/untrusted_text.h"

namespace quokka {

Status await_cluster(TieredCluster& cluster, std::optional<Duration> timeout, std::ostream& out,
                     const std::function<Status()>& attempt) {
  // It exceeds the 500 ms within which a broker notices a new tiered replica.
  constexpr Duration kPollInterval = Duration::millis(600);
  constexpr Duration kPrintInterval = Duration::seconds(3);
  const MonoTime start = cluster.now();
  MonoTime printed_at = start;
  for (std::string printed; true; cluster.pause(kPollInterval)) {
    Status status = attempt();
    const ErrorCode code = status.code();
    const bool is_failover =
        code == ErrorCode::BROKER_NOT_AVAILABLE || code == ErrorCode::STALE_CONTROLLER_EPOCH;
    if (status || !(is_retriable(code) || is_failover)) return status;
    const std::string& reason = status.error().message;
    if (timeout && cluster.now() - start >= *timeout) {
      return Error{ErrorCode::REQUEST_TIMED_OUT,
                   "Timed out. Run the command again to continue, or quokka explain to find the "
                   "cause. The last state was: " +
                       reason};
    }
    if (reason == printed || cluster.now() - printed_at < kPrintInterval) continue;
    out << "Waiting: " << escape_controls(reason) << std::endl;
    printed = reason;
    printed_at = cluster.now();
  }
}

}  // namespace quokka
