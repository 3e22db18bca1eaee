// What the clients that share one quota have taken, and for how long they must be throttled. What
// they take adds up, and time takes off as much as the quota allows. They are throttled while more
// is left than the quota allows within the window, so short bursts pass.
#pragma once

#include <cstdint>

#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// Owned by ClientQuotas. Any thread.
class QuotaAccount {
 public:
  struct Rules {
    Duration window;
    Duration throttle_max;
  };
  explicit QuotaAccount(const Rules& rules) : rules_(rules) {}

  // Of what is taken in a second.
  void set_limit(double limit) EXCLUDES(mutex_);

  // Counts `amount` and returns how long the client is to be throttled.
  Duration charge(int64_t amount, MonoTime now) EXCLUDES(mutex_);
  // Counts `amount` if the client is within its quota now, however far that takes it beyond.
  // Otherwise nothing is counted, and the answer is the time until it is within the quota again.
  Duration charge_if_within(int64_t amount, MonoTime now) EXCLUDES(mutex_);

  // What may be taken at once before the client is throttled. Negative: it has taken too much.
  int64_t left(MonoTime now) const EXCLUDES(mutex_);

  struct Use {
    double per_second;   // over the window
    double left;         // as above
    Duration throttled;  // from now on
    double limit;        // of what may be taken in a second
  };
  Use use(MonoTime now) const EXCLUDES(mutex_);

 private:
  double taken_at(MonoTime now) const REQUIRES(mutex_);
  double allowed() const REQUIRES(mutex_);
  Duration throttle(double above, MonoTime now) REQUIRES(mutex_);

  const Rules rules_;
  mutable Mutex mutex_;
  double limit_ GUARDED_BY(mutex_) = 0;
  double taken_ GUARDED_BY(mutex_) = 0;  // at counted_at_
  MonoTime counted_at_ GUARDED_BY(mutex_){};
  MonoTime throttled_until_ GUARDED_BY(mutex_){};
};

}  // namespace quokka
