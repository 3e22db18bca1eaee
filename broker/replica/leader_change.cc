#include "broker/replica/leader_change.h"

#include <memory>
#include <utility>

#include "broker/replica/replica_control.h"
#include "broker/request/gathering.h"
#include "protocol/base/log.h"

namespace quokka {

void prepare_leader_change(const std::vector<PartitionPtr>& partitions, Loop& loop,
                           Function<void(bool has_caught_up)> done) {
  constexpr Duration kHoldTime = Duration::seconds(10);
  const auto behind = std::make_shared<size_t>(partitions.size());
  const auto gathering = Gathering::begin(loop, [behind, done = std::move(done)]() mutable {
    if (*behind > 0)
      log_warn(
          "The followers of {} partitions have not caught up within {} s before a leader change. "
          "Records that were written with acks=1 and are missing on the new leader will be set "
          "aside",
          *behind, kCatchUpTimeMax.to_millis() / 1000);
    done(*behind == 0);
  });
  const MonoTime until = loop.now() + kHoldTime;
  for (const PartitionPtr& partition : partitions) {
    const auto caught_up = std::make_shared<Task>(gathering->expect([behind] { --*behind; }));
    if (!partition->control().hold_acks(until, [caught_up](ErrorCode) { (*caught_up)(); }))
      (*caught_up)();
  }
  gathering->end_within(kCatchUpTimeMax);
  gathering->all_are_asked();
}

}  // namespace quokka
