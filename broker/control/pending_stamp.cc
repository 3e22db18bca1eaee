#include "broker/control/pending_stamp.h"

#include <utility>

#include "broker/replica/partition.h"
#include "broker/replica/replica_control.h"

namespace quokka {
namespace {

constexpr Duration kStampWaitMax = Duration::millis(100);

}  // namespace

void PendingStamp::store(RestoreGuard& guard, const TermStamp& stamp, BrokerId self,
                         std::vector<ReplicaTable::RoleChange>& changes) {
  const std::shared_ptr<PendingStamp> kept = shared_from_this();
  for (ReplicaTable::RoleChange& change : changes) {
    change.role.is_stamp_pending = {kept, &is_pending_};
    if (change.role.leader == self) waiting_leaders_.push_back(change.partition);
  }
  coordination_.post([kept, &guard, stamp] {
    const auto done = [kept] { kept->on_stored(); };
    stamp.term == 0 ? guard.store_foreign_roles(done) : guard.store(stamp, done);
  });
}

void PendingStamp::then(Task respond) {
  coordination_.post([this, kept = shared_from_this(), respond = std::move(respond)]() mutable {
    respond_ = std::move(respond);
    if (waiting_leaders_.empty()) return resume();
    coordination_.call_after(kStampWaitMax, [kept] { kept->resume(); });
  });
}

void PendingStamp::on_stored() {
  is_pending_ = false;
  for (const TopicPartition& name : std::exchange(waiting_leaders_, {}))
    if (const PartitionPtr partition = replicas_.find(name.topic, name.partition))
      partition->control().on_tick();
  resume();
}

void PendingStamp::resume() {
  if (respond_) pool_.run(std::exchange(respond_, nullptr));
}

}  // namespace quokka
