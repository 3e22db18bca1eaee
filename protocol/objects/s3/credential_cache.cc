#include "protocol/objects/s3/credential_cache.h"

#include <algorithm>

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
    renew_at_ = {now.ms + kRenewRetryMs};
  }
  const Result<ExpiringKeys> fetched = fetch_();
  const MutexLock lock(mutex_);
  if (!fetched && !has_valid_keys(now)) return fetched.error();
  if (fetched) {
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

bool AwsKeyCache::has_valid_keys(WallTime now) const {
  return cached_ &&
         (cached_->outlives_expiry || !cached_->expires_at || now < *cached_->expires_at);
}

}  // namespace quokka
