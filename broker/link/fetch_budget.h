// Limits the rate and the memory of one link's fetches on one broker. PURE.
#pragma once

#include <algorithm>
#include <cstdint>

#include "protocol/base/time.h"

namespace quokka::links {

// LinkFetcher owns it, and its lanes share it.
class FetchBudget {
 public:
  // Each lane holds one response at a time. A single batch may exceed these sizes.
  static constexpr int64_t kAllResponsesBytesMax = 256 << 20, kResponseBytesMin = 1 << 20;
  static constexpr int64_t kSlowResponseBytes = 16 << 10;

  void set_throttle(int64_t bytes_per_second) {
    if (bytes_per_second != throttle_) paid_until_ = {};
    throttle_ = bytes_per_second;
  }
  void set_memory(int64_t bytes) { memory_ = std::min(bytes, kAllResponsesBytesMax); }
  // A smaller response fits into the rest of a quota, and arrives in time over a slow network.
  void on_slow_source() {
    source_limit_ =
        std::max(kSlowResponseBytes, std::min(source_limit_, 4 * kResponseBytesMin) / 8);
  }
  void on_quick_response() { source_limit_ = std::min(kAllResponsesBytesMax, source_limit_ * 2); }
  void set_lanes(size_t lanes) { lanes_ = std::max<int64_t>(1, static_cast<int64_t>(lanes)); }

  // No fetch may be sent before this time.
  MonoTime free_at() const { return paid_until_; }
  int32_t response_bytes(int64_t wanted, bool is_throttled = true) const {
    int64_t bytes =
        std::min({wanted, source_limit_, std::max(kSlowResponseBytes, memory_ / lanes_)});
    if (throttle_ > 0 && is_throttled)
      bytes = std::min(bytes, std::max<int64_t>(1024, throttle_ / lanes_));
    return static_cast<int32_t>(bytes);
  }
  void on_fetched(int64_t bytes, MonoTime now) {
    if (throttle_ == 0) return;
    // Unused time counts for a second, so that round trips do not lower the rate.
    paid_until_ = std::max(paid_until_, now - Duration::seconds(1)) +
                  Duration::micros(bytes * 1'000'000 / throttle_);
  }

 private:
  int64_t throttle_ = 0;
  int64_t memory_ = kAllResponsesBytesMax, source_limit_ = kAllResponsesBytesMax;
  int64_t lanes_ = 1;
  MonoTime paid_until_{};
};

}  // namespace quokka::links
