// controller_mutation_rate (KIP-599): how many partitions a client may create and delete in a
// second.
//
// Clients that know THROTTLING_QUOTA_EXCEEDED are refused what comes after they have used up their
// quota. Requests of older versions are performed, and the client is throttled afterwards. A
// request that only checks counts nothing.
#pragma once

#include <cstddef>

#include "broker/quota/client_quotas.h"
#include "broker/request/call.h"

namespace quokka {

// Of one request. Made on the connection's loop, then used by one thread at a time.
class MutationQuota {
 public:
  // `strict_since`: the version of the API that brought THROTTLING_QUOTA_EXCEEDED.
  MutationQuota(ClientQuotas& quotas, Call& call, int16_t strict_since)
      : strict_(call.version() >= strict_since) {
    if (quotas.any())
      account_ = quotas.account(QuotaKind::mutation, quotas.user_of(call.peer()), call.client_id(),
                                call.loop().now());
  }

  // Counts partitions that are about to be created or deleted. False: the quota is used up, and
  // they must not be.
  bool admit(size_t partitions, MonoTime now) {
    if (!account_) return true;
    const auto count = static_cast<int64_t>(partitions);
    const Duration throttle =
        strict_ ? account_->charge_if_within(count, now) : account_->charge(count, now);
    if (throttle == Duration()) return true;
    throttled_until_ = now + throttle;
    return !strict_;
  }

  // Before the answer. Time that the request waited since then counts.
  void throttle(Call& call, MonoTime now) const {
    if (throttled_until_ > now) call.throttle(throttled_until_ - now);
  }

 private:
  const bool strict_;
  ClientQuotas::AccountPtr account_;  // nullptr without such a quota
  MonoTime throttled_until_{};
};

}  // namespace quokka
