// Tells groups which topics exist, from the cluster metadata of this broker (ClusterView).
#pragma once

#include "broker/group/consumer/consumer_values.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/topic_name.h"

namespace quokka {

class ViewTopics final : public GroupTopics {
 public:
  explicit ViewTopics(const ViewHolder& view) : view_(view) {}

  // The consumer protocol names topics by id, so a topic without one does not exist for it.
  std::optional<TopicFacts> find(const std::string& topic) const override {
    const ClusterViewPtr view = view_.get();
    const TopicView* found = view->topic(topic);
    if (found == nullptr || found->id.is_zero() || found->partitions.empty()) return std::nullopt;
    return TopicFacts{found->id, found->partitions.back().index.value + 1};
  }
  LeaderEpoch leader_epoch(const TopicPartition& partition) const override {
    const ClusterViewPtr view = view_.get();
    const PartitionView* found = view->partition(partition);
    return found != nullptr ? found->leader_epoch : LeaderEpoch();
  }
  // This broker leads a partition of __consumer_offsets. If the view does not have that topic, it is too old to be used.
  uint64_t revision() const override {
    const ClusterViewPtr view = view_.get();
    return view->topic(kGroupMetadataTopic) == nullptr ? 0 : view->revision() + 1;
  }

 private:
  const ViewHolder& view_;
};

}  // namespace quokka
