// Limits the memory that requests of all connections take (queued.max.request.bytes).
//
// Produce requests may use all of it, and other requests have half as much in addition. Produce requests that wait for replication keep their memory
// until followers fetch, so fetch requests must always get some. One frame at a time may exceed the limit (the overdraft), so that incomplete frames
// never wait for each other.
//
// While less than half of the memory is used, each loop takes its bytes from a reserve of its own, without the lock.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "protocol/base/function.h"
#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"

namespace quokka {

// Any thread.
class RequestBudget {
 public:
  explicit RequestBudget(int64_t bytes_max)
      : refill_bytes_(std::min<int64_t>(bytes_max / 256, 8 << 20)), shares_{Share{bytes_max, 0}, Share{bytes_max / 2, 0}} {}

  int64_t used() const;
  int64_t available() const;  // for Produce requests
  bool exhausted() const;

  // The memory of one frame. Its destructor gives it back.
  class Lease {
   public:
    Lease() = default;
    Lease(std::shared_ptr<RequestBudget> budget, bool is_produce) : budget_(std::move(budget)), share_(is_produce ? 0 : 1) {}
    ~Lease();
    Lease(Lease&& other) noexcept = default;
    Lease& operator=(Lease&& other) noexcept;
    explicit operator bool() const { return budget_ != nullptr; }

    // From now on the request takes `bytes` beyond its frame. False if there is no room; small amounts always succeed.
    bool set_beyond_frame(int64_t bytes);

   private:
    friend class RequestBudget;
    std::shared_ptr<RequestBudget> budget_;
    size_t share_ = 0;
    int64_t bytes_ = 0;
    bool overdrawn_ = false;
    int64_t beyond_frame_ = 0;  // part of bytes_
  };

  // False if there is no room. Then `wake` runs once, on any thread, when it may be worth trying again. It must only post a task.
  bool take(Lease& lease, int64_t bytes, Task wake);
  // Counts bytes that are in memory already, whatever the limit.
  void force(Lease& lease, int64_t bytes);
  // False if there is room. Otherwise `wake` runs later, as for take().
  bool wait(Task wake);
  // Wakes waiting connections if there is room. Needed because a wake-up may have gone to a connection that has closed.
  void nudge();

 private:
  struct Share {
    int64_t bytes_max;
    int64_t used;  // includes the reserves
    bool exhausted() const { return used >= bytes_max; }
  };
  bool is_exhausted() const REQUIRES(mutex_) { return shares_[0].exhausted() || shares_[1].exhausted(); }
  static constexpr int64_t kAlwaysGiven = 1 << 20;  // to what a request takes beyond its frame

  bool set_beyond_frame(Lease& lease, int64_t bytes);
  std::vector<Task> take_waiting() REQUIRES(mutex_);
  void give_back(size_t share, int64_t bytes, bool overdrawn);

  // These two return false if the caller has to take the lock instead.
  bool take_from_reserve(Lease& lease, int64_t bytes);
  bool add_to_reserve(size_t share, int64_t& bytes);
  // Call it before `bytes` are added to a share. It refills the caller's reserve, or dissolves all reserves if memory is getting tight.
  void adjust_reserves(size_t share, int64_t bytes) REQUIRES(mutex_);
  int64_t reserved(size_t share) const;

  const int64_t refill_bytes_;
  PerLoop<std::array<std::atomic<int64_t>, 2>> reserves_;  // by share
  std::atomic<bool> is_tight_{false};                      // It changes under the lock. There are no reserves then.
  mutable Mutex mutex_;
  std::array<Share, 2> shares_ GUARDED_BY(mutex_);  // of Produce requests, and of all others
  bool overdraft_taken_ GUARDED_BY(mutex_) = false;
  std::deque<Task> waiting_ GUARDED_BY(mutex_);
};

}  // namespace quokka
