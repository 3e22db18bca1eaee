// Decides how long a replica fetcher waits for its disks before it sends the next fetch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "protocol/base/time.h"

namespace quokka {

// The next fetch acknowledges what was appended, and synced if the topic is durable, so it waits
// for those operations. If one takes too long, the partitions of the other disks go on without it.
// A fetcher owns this object and calls it on its loop. It performs no I/O.
class DiskWait {
 public:
  static constexpr Duration kPatience = Duration::millis(100);
  // Tells operations that are awaited from those that are overdue. Giving up begins a new round.
  using Round = uint64_t;

  Round round() const { return round_; }

  // Registers an append or fsync. Pass the returned round to end() when it has finished.
  Round begin(MonoTime now) {
    if (awaited_++ == 0) deadline_ = now + kPatience;
    return round_;
  }
  void end(Round round) { --(round == round_ ? awaited_ : overdue_); }

  // Returns the time until which the next fetch waits, or nullopt if it may be sent. At that time,
  // the operations that have not ended become overdue, and no fetch waits for them again.
  std::optional<MonoTime> hold_until(MonoTime now) {
    if (awaited_ == 0) return std::nullopt;
    if (now < deadline_) return deadline_;
    overdue_ += std::exchange(awaited_, 0);
    ++round_;
    return std::nullopt;
  }

  bool is_waiting() const { return awaited_ > 0; }
  bool has_unfinished() const { return awaited_ + overdue_ > 0; }

 private:
  size_t awaited_ = 0;
  size_t overdue_ = 0;
  Round round_ = 0;
  MonoTime deadline_;
};

}  // namespace quokka
