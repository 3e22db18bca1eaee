// When records are due that are sent at a fixed rate. A latency that counts from then tells also
// how long a record waited for its turn. PURE.
#pragma once

#include <cstdint>

#include "protocol/base/time.h"

namespace quokka {

class RateSchedule {
 public:
  // `per_second` is above 0.
  RateSchedule(MonoTime begin, int64_t per_second) : begin_(begin), per_second_(per_second) {}

  // Of record `number`, from 0.
  MonoTime due(int64_t number) const {
    return begin_ + Duration::micros(number / per_second_ * 1000000 +
                                     number % per_second_ * 1000000 / per_second_);
  }
  // How many records are due at `now`.
  int64_t count_due(MonoTime now) const {
    if (now < begin_) return 0;
    const int64_t us = (now - begin_).us;
    // The time of a record is rounded down to its microsecond, so that one more may be due than
    // have passed.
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
