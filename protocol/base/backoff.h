// PURE. The delays between the retries of an operation that keeps failing.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "protocol/base/time.h"

namespace quokka {

// Exponential backoff: the delay begins at `first` and doubles up to `cap`. It is a value without
// a clock, and the same seed gives the same delays. The settings may change between failures.
struct Backoff {
  Duration first{};
  Duration cap{};
  // Each delay is shortened by a share between 0 and `jitter`, so it never exceeds the cap.
  double jitter = 0;
  uint64_t seed = 0;
  // next_attempt() gives up instead of returning a time after this one.
  std::optional<MonoTime> deadline{};
  // The failures in a row so far.
  int64_t failures = 0;

  // The delay that the next failure gets, without jitter.
  Duration current() const {
    Duration delay = first;
    for (int64_t i = 0; i < failures && delay.us > 0 && delay < cap; ++i) delay = delay + delay;
    return std::min(delay, cap);
  }

  // Counts a failure, and returns the delay before the next attempt.
  Duration next_delay() {
    const Duration delay = current();
    ++failures;
    if (jitter <= 0) return delay;
    const double cut = static_cast<double>(delay.us) * std::min(jitter, 1.0) * next_share();
    return {delay.us - static_cast<int64_t>(cut)};
  }

  // Counts a failure, and returns the time of the next attempt unless it is past the deadline.
  std::optional<MonoTime> next_attempt(MonoTime now) {
    const MonoTime next = now + next_delay();
    if (deadline && next > *deadline) return std::nullopt;
    return next;
  }

  // Is called after a success.
  void reset() { failures = 0; }

 private:
  // Returns a number in [0, 1) from the SplitMix64 generator.
  double next_share() {
    uint64_t bits = seed += 0x9e3779b97f4a7c15;
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
    return static_cast<double>((bits ^ (bits >> 31)) >> 11) * 0x1p-53;
  }
};

}  // namespace quokka
