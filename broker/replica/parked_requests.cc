#include "broker/replica/parked_requests.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

namespace {
// A shorter list is not searched for the waiters of requests that have ended.
constexpr size_t kWaitersUnchecked = 8;
}  // namespace

void ReleasedRequests::notify() {
  // Waiters come first, so that a fetch that follows an acknowledgement does not take the partition
  // for idle.
  for (const FetchWaiterPtr& waiter : wakes) waiter->wake();
  for (auto& [done, error] : acks) done(error);
}

// The ack of a duplicate batch may belong before those that wait already.
void ParkedRequests::insert(Acks& acks, Ack ack) {
  const auto at = std::upper_bound(acks.begin(), acks.end(), ack.required,
                                   [](Offset a, const Ack& b) { return a < b.required; });
  acks.insert(at, std::move(ack));
}

void ParkedRequests::insert(std::vector<FetchWaiterPtr>& waiters, const FetchWaiterPtr& waiter) {
  // The waiter of a request that has ended in another way is referenced only from here.
  if (waiters.size() >= kWaitersUnchecked && waiters.size() == waiters.capacity())
    std::erase_if(waiters, [](const FetchWaiterPtr& parked) { return parked.use_count() == 1; });
  waiters.push_back(waiter);
}

void ParkedRequests::park_deletion(Offset target, const FetchWaiterPtr& waiter) {
  // The waiter of a request that has timed out is referenced only from here.
  std::erase_if(deletions_, [](const Deletion& parked) { return parked.waiter.use_count() == 1; });
  deletions_.push_back({target, waiter});
}

void ParkedRequests::release_committed(Offset high_watermark, ErrorCode result,
                                       ReleasedRequests& released) {
  while (!commits_.empty() && commits_.front().required <= high_watermark) {
    released.acks.emplace_back(std::move(commits_.front().done), result);
    commits_.pop_front();
  }
}

void ParkedRequests::release_replicated(Offset high_watermark, ReleasedRequests& released) {
  while (!held_.empty() && held_.front().required <= high_watermark) {
    released.acks.emplace_back(std::move(held_.front().done), ErrorCode::NONE);
    held_.pop_front();
  }
}

void ParkedRequests::end_holds(MonoTime now, Offset durable_end, ReleasedRequests& released) {
  for (Ack& parked : std::exchange(held_, {})) {
    if (parked.give_up > now) {
      held_.push_back(std::move(parked));
      continue;
    }
    if (parked.is_for_producer)
      released.unreplicated_end = std::max(released.unreplicated_end, parked.required);
    if (parked.required > durable_end)
      insert(flushes_, std::move(parked));
    else
      released.acks.emplace_back(std::move(parked.done), ErrorCode::NONE);
  }
}

void ParkedRequests::fail_holds(MonoTime now, ReleasedRequests& released) {
  for (Ack& parked : std::exchange(held_, {})) {
    if (parked.give_up > now)
      held_.push_back(std::move(parked));
    else
      released.acks.emplace_back(std::move(parked.done), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  }
}

void ParkedRequests::release_flushed(Offset recovery_point, Offset log_end,
                                     ReleasedRequests& released) {
  // A truncation may have removed the records that an ack waits for.
  while (!flushes_.empty() && std::min(flushes_.front().required, log_end) <= recovery_point) {
    released.acks.emplace_back(std::move(flushes_.front().done), ErrorCode::NONE);
    flushes_.pop_front();
  }
}

void ParkedRequests::release_deletions(Offset low_watermark, ReleasedRequests& released) {
  std::erase_if(deletions_, [&](const Deletion& parked) {
    if (low_watermark < parked.target) return false;
    released.wakes.push_back(parked.waiter);
    return true;
  });
}

// While the high watermark does not advance, the acks of timed-out requests would pile up.
void ParkedRequests::release_timed_out(MonoTime now, ReleasedRequests& released) {
  const auto given_up = std::remove_if(commits_.begin(), commits_.end(), [&](Ack& parked) {
    if (!guard_on("H18 d") || parked.give_up > now) return false;
    released.acks.emplace_back(std::move(parked.done), ErrorCode::REQUEST_TIMED_OUT);
    return true;
  });
  commits_.erase(given_up, commits_.end());
  for (Acks* parked : {&commits_, &held_, &flushes_})
    if (parked->empty()) parked->shrink_to_fit();
}

void ParkedRequests::release_all(ErrorCode error, ReleasedRequests& released) {
  for (Acks* acks : {&commits_, &held_, &flushes_}) {
    for (Ack& parked : *acks) released.acks.emplace_back(std::move(parked.done), error);
    acks->clear();
  }
  for (Deletion& parked : deletions_) released.wakes.push_back(std::move(parked.waiter));
  deletions_.clear();
  wake_all(consumers_, released);
  wake_all(followers_, released);
}

void ParkedRequests::wake_all(std::vector<FetchWaiterPtr>& waiters, ReleasedRequests& released) {
  if (released.wakes.empty()) {
    released.wakes.swap(waiters);
  } else {
    for (FetchWaiterPtr& waiter : waiters) released.wakes.push_back(std::move(waiter));
    waiters.clear();
  }
}

}  // namespace quokka
