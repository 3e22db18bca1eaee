#include "broker/failover/postponed_work.h"

#include <utility>

#include "broker/control/control_requests.h"
#include "broker/control/coordinator_events.h"

namespace quokka {
namespace {

void apply_postponed_roles(Services& services, BrokerId self) {
  ReplicaTable& replicas = services.get<ReplicaTable>();
  const ClusterViewPtr view = services.get<ViewHolder>().get();
  for (const ReplicaTable::RoleChange& change : replicas.apply_postponed_roles()) {
    tell_coordinators(services.get<GroupCoordinator>(), services.get<TransactionCoordinator>(),
                      services.get<ShareCoordinator>(), self, change);
    // The replica had no role when the UpdateMetadata request with this state arrived.
    if (const PartitionView* state = view->partition(change.partition))
      replicas.on_states({{change.partition.topic, change.topic_id, {*state}}});
  }
}

}  // namespace

void PostponedWork::retry(bool has_disk_recovered) {
  Services& services = context_.services();
  is_recovery_due_ = is_recovery_due_ || has_disk_recovered;
  if (is_queued_ || (!is_recovery_due_ && !services.get<ReplicaTable>().has_postponed_roles()))
    return;
  is_queued_ = true;
  services.get<ControlRequests>().run([this, &services, self = context_.self(),
                                       has_recovered = std::exchange(is_recovery_due_, false)] {
    apply_postponed_roles(services, self);
    if (has_recovered) services.get<ReplicaTable>().on_disk_recovered();
    scope_.post([this] { is_queued_ = false; });
  });
}

}  // namespace quokka
