// Keeps the keys of a credential source, and renews them before they expire.
#pragma once

#include <functional>
#include <optional>

#include "protocol/base/backoff.h"
#include "protocol/base/mutex.h"
#include "protocol/objects/s3/credential_source.h"

namespace quokka {

// Thread-safe. One caller renews the keys while the others go on with the old ones, which also
// stay in use until they expire if the renewal fails. Keys without an expiration time are fetched
// again every minute, so that a rotated file takes effect. The keys of an instance role stay in
// use until the store rejects them. Without valid keys, callers get the last error during a
// backoff.
class AwsKeyCache {
 public:
  using Fetch = std::function<Result<ExpiringKeys>()>;

  // `fetch` runs without the lock, on the thread that calls keys().
  explicit AwsKeyCache(Fetch fetch) : fetch_(std::move(fetch)) {}

  Result<AwsKeys> keys(WallTime now);
  // Call it when the store has rejected the keys.
  void discard();

 private:
  bool is_backing_off(WallTime now) const REQUIRES(mutex_);
  bool has_valid_keys(WallTime now) const REQUIRES(mutex_);

  const Fetch fetch_;
  Mutex mutex_;
  std::optional<ExpiringKeys> cached_ GUARDED_BY(mutex_);
  WallTime renew_at_ GUARDED_BY(mutex_);
  std::optional<Error> failure_ GUARDED_BY(mutex_);
  WallTime retry_at_ GUARDED_BY(mutex_);
  Backoff backoff_ GUARDED_BY(mutex_){.first = Duration::millis(50), .cap = Duration::seconds(5)};
};

}  // namespace quokka
