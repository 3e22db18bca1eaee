// Keeps a transaction coordinator from executing requests that producers have given up. PURE.
#pragma once

#include <string>
#include <utility>

#include "broker/txn/transaction.h"
#include "protocol/base/recent_senders.h"

namespace quokka {

// The requests that it admits for one producer epoch are in the order in which they were sent. A
// TransactionShard owns it, and calls it in the task that executes the request.
class CoordinatorFence {
 public:
  void on_loaded(MonoTime now, bool has_predecessor);

  // `is_known` means that the coordinator has state for the transactional id.
  bool admit_init(const std::string& id, bool is_known, const Sender& sender, MonoTime now);
  // No other coordinator has seen a request with this epoch.
  void on_initialized(TransactionalProducer producer, MonoTime now);
  bool admit(TransactionalProducer producer, const Sender& sender, MonoTime now);

 private:
  RoleStart start_;
  RecentSenders<size_t, MonoTime> init_connections_;  // by the hash of the transactional id
  RecentSenders<std::pair<ProducerId, ProducerEpoch>, LastRequest> requests_;
};

}  // namespace quokka
