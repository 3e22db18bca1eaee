// A histogram of latencies. Percentiles are accurate to 1/64 of their value, regardless of the
// number of samples. PURE.
#pragma once

#include <array>
#include <bit>
#include <cstdint>

#include "protocol/base/time.h"

namespace quokka {

class Latencies {
 public:
  void add(Duration took) {
    ++counts_[index_of(static_cast<uint64_t>(took.us < 0 ? 0 : took.us))];
    ++count_;
  }
  int64_t count() const { return count_; }
  // Returns the latency that `share` of all samples do not exceed (0.99 for the 99th percentile),
  // or zero if there are no samples.
  Duration percentile(double share) const {
    const auto wanted = static_cast<int64_t>(share * static_cast<double>(count_));
    int64_t seen = 0;
    for (size_t i = 0; i < counts_.size(); ++i) {
      seen += counts_[i];
      if (seen > 0 && seen >= wanted) return Duration::micros(static_cast<int64_t>(largest_in(i)));
    }
    return {};
  }

 private:
  static constexpr int kBits = 7;  // the significant bits that a bucket distinguishes

  static size_t index_of(uint64_t value) {
    const int shift = static_cast<int>(std::bit_width(value)) - kBits;
    if (shift <= 0) return value;
    return (static_cast<size_t>(shift) << (kBits - 1)) + (value >> shift);
  }
  static uint64_t largest_in(size_t index) {
    if (index < (1u << kBits)) return index;
    const size_t shift = (index >> (kBits - 1)) - 1;
    return ((index - (shift << (kBits - 1)) + 1) << shift) - 1;
  }

  std::array<int64_t, (64 - kBits + 2) << (kBits - 1)> counts_{};
  int64_t count_ = 0;
};

}  // namespace quokka
