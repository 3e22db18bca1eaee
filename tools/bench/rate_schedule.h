// Computes when each record is due at a fixed rate. A latency that is measured from that time
// includes the time for which the record was queued. PURE.
#pragma once

#include <cstdint>

#include "protocol/base/time.h"

namespace quokka {

class RateSchedule {
 public:
  // `per_second` must be positive.
  RateSchedule(MonoTime begin, int64_t per_second) : begin_(begin), per_second_(per_second) {}

  // Returns when record `number` is due. Numbers start at 0.
  MonoTime due(int64_t number) const {
    return begin_ + Duration::micros(number / per_second_ * 1000000 +
                                     number % per_second_ * 1000000 / per_second_);
  }
  // Returns how many records are due at `now`.
  int64_t count_due(MonoTime now) const {
    if (now < begin_) return 0;
    const int64_t us = (now - begin_).us;
    // Due times are rounded down to microseconds, so more records may be due than this estimate
    // gives.
    const int64_t passed = us / 1000000 * per_second_ + us % 1000000 * per_second_ / 1000000;
    int64_t count = passed + 1;
    while (due(count) <= now) ++count;
    return count;
  }

 private:
  MonoTime begin_;
  int64_t per_second_;
};

}  // namespace quokka
