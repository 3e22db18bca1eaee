#include "coord/causes/cluster_summary.h"

#include <algorithm>
#include <cctype>
#include <tuple>
#include <utility>

namespace quokka {

bool TopicSummary::is_internal() const { return topic->name.starts_with("__"); }

PartitionState TopicSummary::state() const {
  if (leaderless > 0) return PartitionState::offline;
  if (under_min_isr > 0) return PartitionState::under_min_isr;
  return under_replicated > 0 ? PartitionState::under_replicated : PartitionState::in_sync;
}

bool is_leaderless(const ClusterView& view, const PartitionView& partition) {
  return !view.is_live(partition.leader);
}

ClusterSummary::ClusterSummary(ClusterViewPtr of, const MinInsyncReplicasOf& min_insync_replicas)
    : view(std::move(of)) {
  for (const BrokerView& broker : view->brokers()) brokers[broker.id].live = &broker;
  topics.reserve(view->topic_count());
  view->for_each_topic([&](const TopicView& topic) {
    const int32_t required = min_insync_replicas(topic.name);
    TopicSummary& summary = topics.emplace_back(TopicSummary{&topic});
    for (const PartitionView& partition : topic.partitions) {
      summary.replication_factor = std::max(summary.replication_factor, partition.replicas.size());
      for (const BrokerId replica : partition.replicas) {
        BrokerSummary& broker = brokers[replica];
        ++broker.replicas;
        if (!std::ranges::contains(partition.isr, replica) ||
            std::ranges::contains(partition.offline_replicas, replica) || broker.live == nullptr)
          ++broker.out_of_sync;
      }
      const PartitionState state = state_of(*view, partition, required);
      if (state == PartitionState::offline) {
        ++summary.leaderless;
      } else {
        ++brokers[partition.leader].leaders;
        if (state != PartitionState::in_sync) ++summary.under_replicated;
        if (state == PartitionState::under_min_isr) ++summary.under_min_isr;
      }
    }
    leaderless += summary.leaderless;
    under_replicated += summary.under_replicated;
    under_min_isr += summary.under_min_isr;
  });
  std::ranges::sort(topics, [](const TopicSummary& a, const TopicSummary& b) {
    const auto rank = [](const TopicSummary& each) {
      return std::make_tuple(each.state(), each.is_internal(), std::string_view(each.topic->name));
    };
    return rank(a) < rank(b);
  });
}

std::vector<const TopicSummary*> ClusterSummary::find(std::string_view search) const {
  const auto matches = [search](std::string_view topic) {
    const auto same = [](unsigned char a, unsigned char b) {
      return std::tolower(a) == std::tolower(b);
    };
    return std::search(topic.begin(), topic.end(), search.begin(), search.end(), same) !=
           topic.end();
  };
  std::vector<const TopicSummary*> found;
  for (const TopicSummary& each : topics)
    if (search.empty() || matches(each.topic->name)) found.push_back(&each);
  return found;
}

}  // namespace quokka
