// The quotas remote.log.manager.copy.max.bytes.per.second and ...fetch.max.bytes.per.second. PURE.
#pragma once

#include <algorithm>
#include <cstdint>

#include "protocol/base/time.h"

namespace quokka {

// A token bucket that may go into debt, so that it holds the average rate even for transfers that
// are larger than its capacity. Its owner serializes the calls.
class ByteBudget {
 public:
  // Unused quota accumulates for at most `window`.
  ByteBudget(int64_t bytes_per_second, Duration window, MonoTime now)
      : rate_(static_cast<double>(bytes_per_second)), window_(window), updated_(now) {}

  void set_rate(int64_t bytes_per_second) { rate_ = static_cast<double>(bytes_per_second); }
  bool is_exhausted(MonoTime now) {
    balance_ = std::min(balance_ + earned_in(now - updated_), earned_in(window_));
    updated_ = now;
    return balance_ < 0;
  }
  void spend(int64_t bytes) { balance_ -= static_cast<double>(bytes); }

 private:
  double earned_in(Duration time) const { return rate_ * static_cast<double>(time.us) / 1e6; }

  double rate_;
  const Duration window_;
  MonoTime updated_;
  double balance_ = 0;
};

}  // namespace quokka
