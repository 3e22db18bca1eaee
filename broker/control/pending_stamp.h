// Holds back the commits of new leaders until the TermStamp of their LeaderAndIsr request is on
// disk. If the request has no stamp, they wait for RestoreGuard::store_foreign_roles().
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "broker/replica/replica_table.h"
#include "broker/replica/restore_guard.h"
#include "protocol/base/loop.h"

namespace quokka {

// The handler creates one per request with make_shared, and calls it on the pool. The write and the
// roles keep it alive.
class PendingStamp : public std::enable_shared_from_this<PendingStamp> {
 public:
  PendingStamp(Loop& coordination, Pool& pool, ReplicaTable& replicas)
      : coordination_(coordination), pool_(pool), replicas_(replicas) {}

  // Starts the write, and sets PartitionRole::is_stamp_pending in `changes`.
  void store(RestoreGuard& guard, const TermStamp& stamp, BrokerId self,
             std::vector<ReplicaTable::RoleChange>& changes);
  // Runs `respond` on the pool after the write, so that clients do not hear of a leader that cannot
  // commit yet. The wait is short, because the controller's next requests queue behind this one.
  void then(Task respond);

 private:
  void on_stored();
  void resume();

  Loop& coordination_;
  Pool& pool_;
  ReplicaTable& replicas_;
  std::atomic<bool> is_pending_{true};
  // After store(), only the coordination loop uses these.
  std::vector<TopicPartition> waiting_leaders_;
  Task respond_;
};

}  // namespace quokka
