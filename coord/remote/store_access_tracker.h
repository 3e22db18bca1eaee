// Derives a broker's StoreAccess from the checks of its store. PURE.
#pragma once

#include <algorithm>
#include <atomic>
#include <optional>

#include "protocol/base/store_access.h"
#include "protocol/base/time.h"

namespace quokka {

// Brokers notice the beginning and the end of an outage up to one check apart. The access therefore
// becomes usable or unusable only after several checks with the same result. During an outage that
// affects all brokers, no broker is then usable while another is unusable, and no leadership moves.
// StoreAccessSubsystem owns it.
class StoreAccessTracker {
 public:
  explicit StoreAccessTracker(Duration check_interval)
      : settling_time_(
            std::max(check_interval + check_interval + check_interval, Duration::seconds(10))) {}

  // Any thread may call it.
  StoreAccess access() const { return access_; }

  // Takes the result of the latest check. Returns true if the access has changed. Only one thread
  // may call it.
  bool on_sample(bool is_failing, MonoTime now) {
    if (!since_ || is_failing != is_failing_) since_ = now;
    is_failing_ = is_failing;
    StoreAccess next = is_failing ? StoreAccess::unusable : StoreAccess::usable;
    if (now - *since_ < settling_time_)
      next = is_failing || access_ != StoreAccess::unknown ? StoreAccess::doubtful
                                                           : StoreAccess::unknown;
    return access_.exchange(next) != next;
  }

 private:
  const Duration settling_time_;
  std::atomic<StoreAccess> access_{StoreAccess::unknown};
  bool is_failing_ = false;
  std::optional<MonoTime> since_;  // of the samples with that result
};

}  // namespace quokka
