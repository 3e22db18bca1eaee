#include "broker/insight/group_placement.h"

#include <algorithm>

#include "broker/journal/coordinator_partition.h"
#include "coord/causes/lag_causes.h"
#include "protocol/base/topic_name.h"

namespace quokka {

const PartitionView* offsets_partition_of(const ClusterView& view, std::string_view group) {
  const TopicView* topic = view.topic(kGroupMetadataTopic);
  if (topic == nullptr || topic->partitions.empty()) return nullptr;
  return topic->partition(coordinator_partition(group, topic->partitions.back().index.value + 1));
}

std::vector<BrokerId> lag_reporters(const ClusterView& view, const PartitionView& partition) {
  constexpr size_t kReplicasEnough = 3;
  std::vector<BrokerId> reporters;
  const auto add = [&](BrokerId id) {
    const bool is_new = view.is_live(id) && !std::ranges::contains(reporters, id);
    if (is_new) reporters.push_back(id);
    return is_new;
  };
  add(partition.leader);
  for (const BrokerId each : partition.replicas) add(each);
  if (partition.replicas.empty() || partition.replicas.size() >= kReplicasEnough) return reporters;
  // The standby follows the last replica by id, so it stays the same when a replica stops.
  const BrokerViews& live = view.brokers();
  const auto next = static_cast<size_t>(
      std::ranges::upper_bound(live, partition.replicas.back(), {}, &BrokerView::id) -
      live.begin());
  for (size_t i = 0; i < live.size(); ++i)
    if (add(live[(next + i) % live.size()].id)) break;
  return reporters;
}

std::string no_coordinator_text(const PartitionView& partition) {
  return "There is no coordinator, because " +
         TopicPartition{std::string(kGroupMetadataTopic), partition.index}.str() +
         " has no leader.";
}

std::optional<Problem> explain_missing_coordinator(const ClusterView& view,
                                                   const std::string& group) {
  const PartitionView* partition = offsets_partition_of(view, group);
  if (partition == nullptr || view.is_live(partition->leader)) return std::nullopt;
  return explain_unavailable_group(group, no_coordinator_text(*partition));
}

}  // namespace quokka
