#include "broker/quota/quota_account.h"

#include <algorithm>

namespace quokka {

namespace {

double seconds_of(Duration duration) { return static_cast<double>(duration.us) / 1e6; }

}  // namespace

double QuotaAccount::taken_at(MonoTime now) const {
  return std::max(0.0, taken_ - limit_ * seconds_of(now - counted_at_));
}

void QuotaAccount::measure(int64_t amount, MonoTime now) {
  if (const Duration age = now - window_began_; age >= rules_.window) {
    const bool is_next = age < rules_.window + rules_.window;
    in_previous_window_ = is_next ? in_window_ : 0;
    in_window_ = 0;
    window_began_ = is_next ? window_began_ + rules_.window : now;
  }
  in_window_ += static_cast<double>(amount);
}

// Each of the two windows counts with the share that overlaps the window which ends now.
double QuotaAccount::measured_rate(MonoTime now) const {
  const double window = seconds_of(rules_.window), age = seconds_of(now - window_began_) / window;
  return (in_previous_window_ * std::clamp(1 - age, 0.0, 1.0) +
          in_window_ * std::clamp(2 - age, 0.0, 1.0)) /
         window;
}

double QuotaAccount::allowed() const { return limit_ * seconds_of(rules_.window); }

void QuotaAccount::set_limit(double limit) {
  MutexLock lock(mutex_);
  limit_ = limit;
}

void QuotaAccount::clear() {
  MutexLock lock(mutex_);
  taken_ = 0;
}

Duration QuotaAccount::charge(int64_t amount, MonoTime now) {
  MutexLock lock(mutex_);
  taken_ = taken_at(now) + static_cast<double>(amount);
  counted_at_ = now;
  measure(amount, now);
  return throttle(taken_ - allowed(), now);
}

Duration QuotaAccount::charge_if_within(int64_t amount, MonoTime now) {
  MutexLock lock(mutex_);
  const double taken = taken_at(now);
  if (taken > allowed()) return throttle(taken - allowed(), now);
  taken_ = taken + static_cast<double>(amount);
  counted_at_ = now;
  measure(amount, now);
  return {};
}

Duration QuotaAccount::throttle(double above, MonoTime now) {
  if (above <= 0) return {};
  // The result is at least a microsecond, because zero means that the client is within its quota.
  // With a quota of 0 the time would be infinite. It is capped at one window, so that the client
  // soon notices when the quota is lifted.
  const Duration most =
      limit_ > 0 ? rules_.throttle_max : std::min(rules_.window, rules_.throttle_max);
  const double micros = std::clamp(above / limit_ * 1e6, 1.0, static_cast<double>(most.us));
  const Duration time = Duration::micros(static_cast<int64_t>(micros));
  throttled_until_ = now + time;
  return time;
}

int64_t QuotaAccount::left(MonoTime now) const {
  MutexLock lock(mutex_);
  return static_cast<int64_t>(std::clamp(allowed() - taken_at(now), -9e18, 9e18));
}

QuotaAccount::Use QuotaAccount::use(MonoTime now) const {
  MutexLock lock(mutex_);
  const double taken = taken_at(now);
  return {taken / seconds_of(rules_.window),
          allowed() - taken,
          std::max(Duration(), throttled_until_ - now),
          limit_,
          measured_rate(now),
          now - counted_at_};
}

}  // namespace quokka
