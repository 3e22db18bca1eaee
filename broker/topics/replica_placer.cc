#include "broker/topics/replica_placer.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/causes/problem.h"
#include "coord/topics/even_placement.h"

namespace quokka {

size_t ReplicaPlacer::available_brokers(const ClusterView& view) const {
  const std::set<BrokerId> decommissioned = decommissioned_();
  return static_cast<size_t>(std::ranges::count_if(
      view.brokers(), [&](const BrokerView& each) { return !decommissioned.contains(each.id); }));
}

Result<znodes::ReplicaLists> ReplicaPlacer::place(const ClusterView& view,
                                                  const znodes::ReplicaLists& existing,
                                                  int32_t partitions, int32_t replication_factor) {
  recount_if_old(view);
  const std::set<BrokerId> decommissioned = decommissioned_();
  std::vector<PlacementCandidate> candidates;
  std::vector<BrokerId> avoided;
  for (const BrokerView& broker : view.brokers()) {
    const Load& load = loads_[broker.id];
    if (decommissioned.contains(broker.id))
      avoided.push_back(broker.id);
    else
      candidates.push_back({broker.id, broker.rack, load.replicas, load.leaders});
  }
  // A suspect is probably dead, so it gets replicas only if the others are too few.
  const auto is_suspected = [&](const PlacementCandidate& each) {
    return view.broker(each.id)->is_suspected;
  };
  if (replication_factor <=
      std::ssize(candidates) - std::ranges::count_if(candidates, is_suspected))
    std::erase_if(candidates, is_suspected);
  // Brokers in maintenance may be switched off, so they should not get all replicas of a partition.
  const std::set<BrokerId> in_maintenance = in_maintenance_();
  const auto may_stop = [&](const PlacementCandidate& each) {
    return in_maintenance.contains(each.id);
  };
  const int64_t stopping = std::ranges::count_if(candidates, may_stop);
  if (replication_factor <= std::min(stopping, std::ssize(candidates) - stopping))
    std::erase_if(candidates, may_stop);
  Result<znodes::ReplicaLists> placed =
      place_evenly(candidates, existing, partitions, replication_factor, random_.next());
  if (placed.code() != ErrorCode::INVALID_REPLICATION_FACTOR || replication_factor <= 0 ||
      avoided.empty())
    return placed;
  return Error{ErrorCode::INVALID_REPLICATION_FACTOR,
               fmt::format("{} Decommissioned brokers get no new partitions: {}. To use one again, "
                           "run `quokka decommission --undo --broker {} --execute`.",
                           placed.error().message, brokers_text(avoided), avoided.front().value)};
}

void ReplicaPlacer::expect(const std::string& topic, const znodes::ReplicaLists& partitions) {
  if (partitions.empty()) return;
  Pending& pending = pending_[{topic, partitions.begin()->first}];
  add_loads(pending.loads, -1);  // of an earlier attempt to create the same partitions
  pending = {now_(), {}};
  for (const auto& [index, replicas] : partitions) add_partition(replicas, pending.loads);
  add_loads(pending.loads, 1);
  // If clients assign all replicas themselves, place() never removes old entries.
  if (pending.since - pruned_at_ < kPendingTime) return;
  pruned_at_ = pending.since;
  std::erase_if(pending_,
                [&](const auto& each) { return pruned_at_ - each.second.since >= kPendingTime; });
}

void ReplicaPlacer::add_partition(const std::vector<BrokerId>& replicas, Loads& loads) {
  for (const BrokerId id : replicas) ++loads[id].replicas;
  if (!replicas.empty()) ++loads[replicas.front()].leaders;
}

void ReplicaPlacer::add_loads(const Loads& loads, int64_t sign) {
  for (const auto& [id, load] : loads) {
    loads_[id].replicas += sign * load.replicas;
    loads_[id].leaders += sign * load.leaders;
  }
}

void ReplicaPlacer::recount_if_old(const ClusterView& view) {
  const MonoTime now = now_();
  const auto size = static_cast<int64_t>(view.partition_count() + pending_.size());
  if (counted_at_ && now - *counted_at_ < Duration::micros(size * kKeptMicrosPerPartition)) return;
  counted_at_ = now;
  loads_.clear();
  view.for_each_topic([this](const TopicView& topic) {
    for (const PartitionView& each : topic.partitions) add_partition(each.replicas, loads_);
  });
  std::erase_if(pending_, [&](const auto& each) {
    return view.partition(each.first) != nullptr || now - each.second.since >= kPendingTime;
  });
  for (const auto& [first, pending] : pending_) add_loads(pending.loads, 1);
}

}  // namespace quokka
