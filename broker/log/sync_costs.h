// Decides from measured times whether logs share a sync of their file system.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "protocol/base/time.h"

namespace quokka {

// Compares each shared sync with the total time that separate syncs of its logs would have taken.
// A shared sync also writes the data of other topics and programs, so it can be much slower. Time
// that was saved is a credit that absorbs outliers. When the credit is used up, sharing pauses for
// a multiple of the lost time and is then tried again. SharedSync owns this class and locks it.
class SyncCosts {
 public:
  bool favors_sharing(MonoTime now) const { return separate_us_ && now >= paused_until_; }
  // True if the time of a separate sync should be measured again.
  bool needs_sample(MonoTime now) const { return now - sampled_ >= Duration::seconds(3); }

  void on_separate_sync(Duration took, MonoTime now) {
    separate_us_ = (3 * separate_us_.value_or(took.us) + took.us) / 4;
    sampled_ = now;
  }
  void on_shared_sync(size_t logs, Duration took, MonoTime now) {
    const int64_t expected_us = separate_us_.value_or(0) * static_cast<int64_t>(logs);
    const int64_t credit_max_us = kCreditRoundsMax * expected_us;
    credit_us_ = std::min(credit_us_, credit_max_us) + expected_us - took.us;
    if (credit_us_ >= 0) return;
    paused_until_ = now + Duration{std::min(-credit_us_ * kPauseFactor, kPauseMaxUs)};
    credit_us_ = 0;
  }

 private:
  static constexpr int64_t kCreditRoundsMax = 16;
  // Unsuccessful attempts take about half a percent of the time.
  static constexpr int64_t kPauseFactor = 200;
  static constexpr int64_t kPauseMaxUs = 300'000'000;

  std::optional<int64_t> separate_us_;  // The moving average for one log.
  MonoTime sampled_;
  int64_t credit_us_ = INT64_MAX;
  MonoTime paused_until_;
};

}  // namespace quokka
