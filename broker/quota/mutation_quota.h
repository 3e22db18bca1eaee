// Enforces controller_mutation_rate (KIP-599), the number of partitions that a client may create or
// delete per second.
//
// If the request version supports THROTTLING_QUOTA_EXCEEDED, mutations are rejected once the quota
// is exhausted. Requests of older versions are executed, and the client is throttled afterwards. A
// validate-only request is not charged.
#pragma once

#include <cstddef>

#include "broker/quota/client_quotas.h"
#include "broker/request/call.h"

namespace quokka {

// The quota state of one request. It is created on the connection's loop, and then used by one
// thread at a time.
class MutationQuota {
 public:
  // `strict_since` is the API version that introduced THROTTLING_QUOTA_EXCEEDED.
  MutationQuota(ClientQuotas& quotas, Call& call, int16_t strict_since)
      : strict_(call.version() >= strict_since) {
    if (quotas.any())
      account_ = quotas.account(QuotaKind::mutation, quotas.user_of(call.peer()), call.client_id(),
                                call.loop().now());
  }

  // Charges partitions that are about to be created or deleted. Returns false if the quota is
  // exhausted and the mutation must be rejected.
  bool admit(size_t partitions, MonoTime now) {
    if (!account_) return true;
    const auto count = static_cast<int64_t>(partitions);
    const Duration throttle =
        strict_ ? account_->charge_if_within(count, now) : account_->charge(count, now);
    if (throttle == Duration()) return true;
    throttled_until_ = now + throttle;
    return !strict_;
  }

  // Must be called before responding. The time that has passed since admit() is deducted from the
  // throttle time.
  void throttle(Call& call, MonoTime now) const {
    if (throttled_until_ > now) call.throttle(throttled_until_ - now);
  }

 private:
  const bool strict_;
  ClientQuotas::AccountPtr account_;  // nullptr if the client has no such quota
  MonoTime throttled_until_{};
};

}  // namespace quokka
