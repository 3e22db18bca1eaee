// Recognizes late copies of the requests that do not belong to a transaction.
#pragma once

#include <cstddef>

#include "broker/request/call.h"
#include "protocol/base/mutex.h"
#include "protocol/base/recent_senders.h"

namespace quokka {

// A request is late if its sender has since sent its retry or successor on a newer connection.
// Dispatch owns this class, and calls it on the loop of each connection.
class LateRequests {
 public:
  // Returns false if the connection must be closed, which makes a live sender retry.
  bool admit(Call& call);
  // Returns true if another broker may have executed the request's retry at `changed_at`, while the
  // connection was idle. The requests of group members are exempt. Call it for every request.
  static bool may_precede_change(Call& call, MonoTime changed_at);

 private:
  // Each kind has its own limit, so that clients cannot displace what is known about brokers.
  using Connections = RecentSenders<size_t, MonoTime>;

  Mutex mutex_;
  Connections of_brokers_, of_members_, of_copies_;
};

}  // namespace quokka
