#include "broker/replica/isr_change.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "coord/state_change/partition_ranges.h"

namespace quokka {
namespace {

std::string out_of_sync_figures(const OutOfSyncFollower& replica, const BeforeIsrChange& before) {
  const auto ms_since = [&](MonoTime time) { return (before.now - time).us / 1000; };
  const int64_t lag_ms = ms_since(replica.last_caught_up);
  return fmt::format(
      " (brokerId: {}, endOffset: {}, lastCaughtUpTimeMs: {}, caught up {} ms ago, {})",
      replica.id.value, replica.log_end.value, before.wall_now.ms - lag_ms, lag_ms,
      replica.last_fetch ? fmt::format("fetched {} ms ago", ms_since(*replica.last_fetch))
                         : "has not fetched from this leader");
}

}  // namespace

StateChange describe_isr_change(const TopicPartition& partition, BrokerId self,
                                const BeforeIsrChange& before, const Leader& leader,
                                Duration replica_lag_max) {
  const CommittedPartitionState& now = leader.committed();
  StateChange change{partition, self, self, before.isr, now.isr};
  change.details = fmt::format("Leader: (highWatermark: {}, endOffset: {}). ",
                               before.high_watermark.value, before.log_end.value);
  const std::vector<BrokerId> removed = demoted_brokers(change);
  if (removed.empty()) {
    std::vector<BrokerId> added = now.isr;
    std::erase_if(added, [&](BrokerId id) { return std::ranges::contains(before.isr, id); });
    change.cause = "broker " + broker_list(added) + " caught up with the leader";
  } else if (std::ranges::all_of(removed, [&](BrokerId id) { return leader.is_fuller(id); })) {
    change.cause = "the log directory of broker " + broker_list(removed) + " is full";
  } else if (before.is_for_cut) {
    change.cause = "broker " + broker_list(removed) + " delayed acks=1 writes during a network cut";
  } else {
    change.cause = fmt::format("broker{} {} did not catch up within replica.lag.time.max.ms={}",
                               removed.size() == 1 ? "" : "s", broker_list(removed),
                               replica_lag_max.us / 1000);
    change.details += "Out of sync replicas:";
    for (const OutOfSyncFollower& replica : leader.absent())
      if (std::ranges::contains(removed, replica.id))
        change.details += out_of_sync_figures(replica, before);
    change.details += ". ";
  }
  change.details += fmt::format(
      "ISR updated to {} {}and version updated to {}.", broker_list(now.isr),
      leader.has_enough_replicas() ? "" : "(under-min-isr) ", now.partition_epoch.value);
  return change;
}

}  // namespace quokka
