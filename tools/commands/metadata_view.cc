#include "tools/commands/metadata_view.h"

#include <algorithm>

namespace quokka {

ClusterViewPtr view_of(const MetadataResponse& metadata) {
  ClusterUpdate update;
  update.controller = metadata.controller_id;
  for (const auto& each : metadata.brokers) update.brokers.push_back({each.node_id, {}, {}});
  std::ranges::sort(update.brokers, {}, &BrokerView::id);
  for (const auto& topic : metadata.topics) {
    std::vector<PartitionView> partitions;
    for (const auto& each : topic.partitions) {
      PartitionView& partition = partitions.emplace_back();
      partition.index = each.partition_index;
      partition.leader = each.leader_id;
      partition.isr.assign(each.isr_nodes.begin(), each.isr_nodes.end());
      partition.replicas.assign(each.replica_nodes.begin(), each.replica_nodes.end());
      partition.offline_replicas.assign(each.offline_replicas.begin(), each.offline_replicas.end());
    }
    std::ranges::sort(partitions, {}, &PartitionView::index);
    update.topics.push_back({std::string(topic.name.value_or("")), {}, std::move(partitions)});
  }
  ViewChanges changes;
  return ClusterView().after(update, changes);
}

}  // namespace quokka
