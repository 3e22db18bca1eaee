// Measures the share of the time in which a thread has nothing to do.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "protocol/base/time.h"

namespace quokka {

// The total times that a thread has spent on a CPU, and waiting for one.
struct ThreadTimes {
  Duration running;
  std::optional<Duration> waiting;  // nullopt if the kernel's statistics cannot be read
};

// Returns the times of the calling thread.
ThreadTimes thread_times(const std::string& schedstat = "/proc/thread-self/schedstat");

// An exponentially weighted mean over a minute, like Kafka's RequestHandlerAvgIdlePercent. Waiting
// for a CPU counts as busy, because a broker that is throttled or shares its CPUs is at its
// capacity long before it uses a whole CPU. The time by which a measurement is late counts as busy
// too, because a loop that is blocked uses no CPU. Each Lane owns one.
class IdleShare {
 public:
  // `interval` is the time between two calls of measure() on a loop that is not blocked.
  explicit IdleShare(Duration interval) : interval_(interval) {}

  // Adds the time since the previous call, and returns the share of it in which the thread ran or
  // waited for a CPU. Only the measured thread may call it.
  double measure(MonoTime now, const ThreadTimes& times = thread_times());
  // Any thread. Returns the mean, from 0 to 1.
  double mean(MonoTime now) const;

 private:
  const Duration interval_;
  std::atomic<int64_t> measured_at_us_{-1};  // -1 before the first measurement
  ThreadTimes previous_;
  std::atomic<double> mean_{1};
  // The weight of all measurements so far, which approaches 1. Dividing by it keeps the time
  // before the start from counting as idle.
  double weight_ = 0;
};

}  // namespace quokka
