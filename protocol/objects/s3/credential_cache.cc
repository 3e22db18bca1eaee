#include "protocol/objects/s3/credential_cache.h"

#include <algorithm>
#include <chrono>

namespace quokka {
namespace {

constexpr int64_t kRenewBeforeExpiryMs = 300'000;
constexpr int64_t kRenewRetryMs = 15'000;
constexpr int64_t kExpiredRetryMs = 300'000;
constexpr int64_t kRereadMs = 60'000;

}  // namespace

Result<AwsKeys> AwsKeyCache::keys(WallTime now) {
  {
    const MutexLock lock(mutex_);
    if (has_valid_keys(now) && now < renew_at_) return cached_->keys;
    if (failure_ && !has_valid_keys(now) && is_backing_off(now)) return *failure_;
    // One caller at a time tries a source that has failed.
    retry_at_ = {now.ms + backoff_.cap.to_millis()};
    renew_at_ = {now.ms + kRenewRetryMs};
  }
  const auto began = std::chrono::steady_clock::now();
  const Result<ExpiringKeys> fetched = fetch_();
  const MutexLock lock(mutex_);
  if (!fetched && !has_valid_keys(now)) {
    failure_ = fetched.error();
    now.ms += (std::chrono::steady_clock::now() - began) / std::chrono::milliseconds(1);
    retry_at_ = {now.ms + backoff_.next_delay().to_millis()};
    return *failure_;
  }
  if (fetched) {
    failure_.reset();
    backoff_.reset();
    cached_ = *fetched;
    const std::optional<WallTime> end = fetched->expires_at;
    renew_at_.ms =
        std::max(renew_at_.ms, end ? end->ms - kRenewBeforeExpiryMs : now.ms + kRereadMs);
  }
  if (cached_->expires_at && *cached_->expires_at <= now) renew_at_ = {now.ms + kExpiredRetryMs};
  return cached_->keys;
}

void AwsKeyCache::discard() {
  const MutexLock lock(mutex_);
  cached_.reset();
}

// The backoff also ends if the clock has been set back.
bool AwsKeyCache::is_backing_off(WallTime now) const {
  return now < retry_at_ && retry_at_.ms - now.ms <= kRereadMs;
}

bool AwsKeyCache::has_valid_keys(WallTime now) const {
  return cached_ &&
         (cached_->outlives_expiry || !cached_->expires_at || now < *cached_->expires_at);
}

}  // namespace quokka
