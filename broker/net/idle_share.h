// Measures the share of the time in which a thread has nothing to do.
#pragma once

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
// capacity long before it uses a whole CPU. Time blocked in a system call counts as idle.
// Each Lane owns one and calls it on its loop.
class IdleShare {
 public:
  // Adds the time since the previous call, and returns the mean, from 0 to 1.
  double measure(MonoTime now, const ThreadTimes& times = thread_times());

 private:
  std::optional<MonoTime> measured_at_;
  ThreadTimes previous_;
  double mean_ = 1;
  // The weight of all measurements so far, which approaches 1. Dividing by it keeps the time
  // before the start from counting as idle.
  double weight_ = 0;
};

}  // namespace quokka
