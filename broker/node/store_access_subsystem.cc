#include "broker/node/store_access_subsystem.h"

#include <algorithm>
#include <utility>

#include "broker/replica/replica_table.h"
#include "coord/remote/tiering_status.h"

namespace quokka {

StoreAccessSubsystem::StoreAccessSubsystem(NodeContext& context, StorageSubsystem& storage)
    : context_(context),
      storage_(storage),
      tracker_(Duration::millis(context.config().remote_log_manager_task_interval_ms)) {
  context.services().provide(tracker_);
}

void StoreAccessSubsystem::tick() {
  if (context_.is_stopping()) return;
  const StoreStatus store = context_.services().get<const TieringStatus>().store();
  if (store.awaits_first_check) return;
  const bool has_changed =
      tracker_.on_sample(store.url.empty() || store.error, context_.loop().now());
  const bool has_topic_changed =
      std::exchange(has_topic_changed_, false) && tracker_.access() != StoreAccess::unknown;
  if (has_topic_changed || (has_changed && has_tiered_replica())) storage_.notify_controller();
}

// The controller knows that a partition is tiered only from the reports of its replicas.
// It then sends this broker the states of all its partitions, so other brokers must not notify it.
void StoreAccessSubsystem::reconfigure_topic(const std::string& topic,
                                             const znodes::ConfigMap& overrides) {
  if (overrides.contains("remote.storage.enable") &&
      !context_.services().get<LogDirectories>().logs().partitions_of(topic).empty())
    has_topic_changed_ = true;
}

bool StoreAccessSubsystem::has_tiered_replica() const {
  return std::ranges::any_of(
      context_.services().get<ReplicaTable>().all(),
      [](const PartitionPtr& each) { return each->config()->remote_storage_enable; });
}

}  // namespace quokka
