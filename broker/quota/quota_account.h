// Tracks the usage of the clients that share one quota, and computes their throttle time. It is a
// leaky bucket: usage adds up and drains at the rate of the quota. Clients are throttled while the
// bucket holds more than the quota allows in one window, so short bursts are not throttled.
#pragma once

#include <cstdint>

#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// ClientQuotas or UploadThrottle owns it. Any thread may call it.
class QuotaAccount {
 public:
  struct Rules {
    Duration window;
    Duration throttle_max;
  };
  explicit QuotaAccount(const Rules& rules) : rules_(rules) {}

  // Sets the quota, in units per second.
  void set_limit(double limit) EXCLUDES(mutex_);
  // Empties the bucket.
  void clear() EXCLUDES(mutex_);

  // Charges `amount` and returns the throttle time.
  Duration charge(int64_t amount, MonoTime now) EXCLUDES(mutex_);
  // If the client is within its quota, charges `amount`, however large, and returns zero. Otherwise
  // charges nothing and returns the time until the client is within its quota again.
  Duration charge_if_within(int64_t amount, MonoTime now) EXCLUDES(mutex_);

  // Returns how much the client may still use without being throttled. The result is negative if it
  // has exceeded its quota.
  int64_t left(MonoTime now) const EXCLUDES(mutex_);

  struct Use {
    double per_second;   // the content of the bucket, divided by the window
    double left;         // see left()
    Duration throttled;  // the remaining throttle time
    double limit;        // the quota per second
    // The measured usage in the last window. A client below its quota has an almost empty bucket.
    double measured_per_second;
    Duration idle;  // the time since the last charge
  };
  Use use(MonoTime now) const EXCLUDES(mutex_);

 private:
  double taken_at(MonoTime now) const REQUIRES(mutex_);
  void measure(int64_t amount, MonoTime now) REQUIRES(mutex_);
  double measured_rate(MonoTime now) const REQUIRES(mutex_);
  double allowed() const REQUIRES(mutex_);
  Duration throttle(double above, MonoTime now) REQUIRES(mutex_);

  const Rules rules_;
  mutable Mutex mutex_;
  double limit_ GUARDED_BY(mutex_) = 0;
  double taken_ GUARDED_BY(mutex_) = 0;  // at counted_at_
  MonoTime counted_at_ GUARDED_BY(mutex_){};
  MonoTime throttled_until_ GUARDED_BY(mutex_){};
  // The usage in the window that began at window_began_, and in the one before it.
  MonoTime window_began_ GUARDED_BY(mutex_){};
  double in_window_ GUARDED_BY(mutex_) = 0;
  double in_previous_window_ GUARDED_BY(mutex_) = 0;
};

}  // namespace quokka
