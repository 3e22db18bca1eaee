#include "broker/net/idle_share.h"

#include <time.h>

#include <algorithm>
#include <cmath>
#include <fstream>

namespace quokka {

ThreadTimes thread_times(const std::string& schedstat) {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  ThreadTimes times{Duration::seconds(used.tv_sec) + Duration::micros(used.tv_nsec / 1000), {}};
  // schedstat := running_ns waiting_ns time_slices
  int64_t running_ns = 0, waiting_ns = 0;
  if (std::ifstream file(schedstat); file >> running_ns >> waiting_ns)
    times.waiting = Duration::micros(waiting_ns / 1000);
  return times;
}

double IdleShare::measure(MonoTime now, const ThreadTimes& times) {
  if (measured_at_ && now > *measured_at_) {
    const auto elapsed_us = static_cast<double>((now - *measured_at_).us);
    int64_t busy_us = times.running.us - previous_.running.us;
    if (times.waiting && previous_.waiting) busy_us += times.waiting->us - previous_.waiting->us;
    const double idle = std::clamp(1 - static_cast<double>(busy_us) / elapsed_us, 0.0, 1.0);
    const double added = 1 - std::exp(-elapsed_us / 60e6);
    weight_ += (1 - weight_) * added;
    mean_ += (idle - mean_) * added / weight_;
  }
  measured_at_ = now;
  previous_ = times;
  return mean_;
}

}  // namespace quokka
