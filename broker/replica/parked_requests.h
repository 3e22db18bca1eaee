// The requests that wait at one partition: for replication, for an fsync, for new records or for
// the low watermark.
#pragma once

#include <algorithm>
#include <boost/container/deque.hpp>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/error_code.h"
#include "protocol/base/function.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

// A request that waits for records or for the low watermark. It is woken once, on any thread.
class FetchWaiter {
 public:
  virtual ~FetchWaiter() = default;
  virtual void wake() = 0;
};
using FetchWaiterPtr = std::shared_ptr<FetchWaiter>;

// Called once, on any thread: with NONE when the records are replicated or flushed.
using AckCallback = Function<void(ErrorCode)>;

// The requests that were released under the partition's lock, to be notified after unlocking.
struct ReleasedRequests {
  std::vector<std::pair<AckCallback, ErrorCode>> acks;
  std::vector<FetchWaiterPtr> wakes;
  Offset unreplicated_end{0};  // the end of the acks=1 records whose hold has expired

  void notify();
};

// Owned by a Partition and guarded by its lock. The class runs no callback: each release method
// moves requests into `released`.
class ParkedRequests {
 public:
  static constexpr MonoTime kNever{INT64_MAX};
  struct Ack {
    Offset required;  // the high watermark or the recovery point must reach this offset
    MonoTime give_up;
    AckCallback done;
    bool is_for_producer = true;  // It is false for the wait of PrepareLeaderChange.
  };

  void park_until_committed(Ack ack) { insert(commits_, std::move(ack)); }
  void park_until_flushed(Ack ack) { insert(flushes_, std::move(ack)); }
  // Makes an acks=1 request wait for replication. At its `give_up`, end_holds() or fail_holds()
  // decides its result.
  void hold(Ack ack) { insert(held_, std::move(ack)); }
  // Consumers wait for the high watermark or the last stable offset, followers for the log end.
  void park_consumer(const FetchWaiterPtr& waiter) { insert(consumers_, waiter); }
  void park_follower(const FetchWaiterPtr& waiter) { insert(followers_, waiter); }
  void park_deletion(Offset target, const FetchWaiterPtr& waiter);

  void release_committed(Offset high_watermark, ErrorCode result, ReleasedRequests& released);
  void release_replicated(Offset high_watermark, ReleasedRequests& released);
  // Ends the holds whose time is over. Acks above `durable_end` go on to wait for the flush.
  void end_holds(MonoTime now, Offset durable_end, ReleasedRequests& released);
  // Like end_holds(), but the requests get NOT_LEADER_OR_FOLLOWER.
  void fail_holds(MonoTime now, ReleasedRequests& released);
  void release_flushed(Offset recovery_point, Offset log_end, ReleasedRequests& released);
  void release_consumers(ReleasedRequests& released) { wake_all(consumers_, released); }
  void release_followers(ReleasedRequests& released) { wake_all(followers_, released); }
  void release_deletions(Offset low_watermark, ReleasedRequests& released);
  // Fails the acks that still wait for replication after their `give_up`, and frees unused memory.
  void release_timed_out(MonoTime now, ReleasedRequests& released);
  // Every ack gets `error`, and every waiter is woken.
  void release_all(ErrorCode error, ReleasedRequests& released);

  bool has_commits() const { return !commits_.empty(); }
  bool has_holds() const { return !held_.empty(); }
  bool has_deletions() const { return !deletions_.empty(); }
  size_t ack_count() const { return commits_.size() + held_.size() + flushes_.size(); }
  size_t fetch_count() const { return consumers_.size() + followers_.size(); }

 private:
  struct Deletion {
    Offset target;  // of the low watermark
    FetchWaiterPtr waiter;
  };
  // Sorted by `required`. Unlike std::deque it takes no memory while it is unused, which matters
  // with many partitions.
  using Acks = boost::container::deque<Ack>;

  static void insert(Acks& acks, Ack ack);
  static void insert(std::vector<FetchWaiterPtr>& waiters, const FetchWaiterPtr& waiter);
  static void wake_all(std::vector<FetchWaiterPtr>& waiters, ReleasedRequests& released);

  Acks commits_;
  Acks held_;
  Acks flushes_;
  std::vector<FetchWaiterPtr> consumers_;
  std::vector<FetchWaiterPtr> followers_;
  std::vector<Deletion> deletions_;
};

}  // namespace quokka
