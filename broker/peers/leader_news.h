// Tells a broker that has lost ZooKeeper who leads its partitions now.
#pragma once

#include <algorithm>
#include <vector>

#include "coord/view/cluster_view.h"
#include "protocol/messages/peer_heartbeat.h"

namespace quokka {

using PartitionLeaders = std::vector<HeartbeatLeader>;

// The controller may not reach a suspect, and sends nothing to a broker that is not registered.
inline bool may_have_been_replaced(const ClusterView& view, BrokerId id) {
  return !view.is_live(id) || view.broker(id)->is_suspected;
}

// Returns the other brokers that lead the partitions of which `replica` has a copy.
inline PartitionLeaders leaders_for(const ClusterView& view, BrokerId replica) {
  PartitionLeaders leaders;
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& each : topic.partitions)
      if (each.leader.value >= 0 && each.leader != replica &&
          std::ranges::contains(each.replicas, replica))
        leaders.push_back(
            {topic.id, each.index, each.leader, each.leader_epoch, view.controller_epoch()});
  });
  return leaders;
}

}  // namespace quokka
