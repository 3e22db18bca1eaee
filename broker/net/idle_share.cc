#include "broker/net/idle_share.h"

#include <time.h>

#include <algorithm>
#include <cmath>
#include <fstream>

namespace quokka {
namespace {

double weight_left_after(int64_t elapsed_us) {
  return std::exp(-static_cast<double>(elapsed_us) / 60e6);
}

}  // namespace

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
  const int64_t elapsed_us = now.us - measured_at_us_;
  double cpu_share = 0;
  if (measured_at_us_ >= 0 && elapsed_us > 0) {
    int64_t busy_us = times.running.us - previous_.running.us;
    if (times.waiting && previous_.waiting) busy_us += times.waiting->us - previous_.waiting->us;
    cpu_share = static_cast<double>(busy_us) / static_cast<double>(elapsed_us);
    busy_us = std::clamp<int64_t>(std::max(busy_us, elapsed_us - interval_.us), 0, elapsed_us);
    const double idle = 1 - static_cast<double>(busy_us) / static_cast<double>(elapsed_us);
    const double added = 1 - weight_left_after(elapsed_us);
    weight_ += (1 - weight_) * added;
    mean_ = mean_ + (idle - mean_) * added / weight_;
  }
  measured_at_us_ = now.us;
  previous_ = times;
  return cpu_share;
}

double IdleShare::mean(MonoTime now) const {
  const int64_t measured_at_us = measured_at_us_;
  if (measured_at_us < 0) return mean_;
  return mean_ * weight_left_after(std::max<int64_t>(now.us - measured_at_us - interval_.us, 0));
}

}  // namespace quokka
