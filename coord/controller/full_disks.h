// The replicas whose log directories are full, as their brokers report in LeaderAndIsr responses.
// Nothing is stored in ZooKeeper, because a new controller gets such a response from every broker.
//
// ControllerCore owns it. Maintenance moves leaderships by it, and Outbox publishes it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/space_level.h"

namespace quokka {

class FullDisks {
 public:
  const FullReplicas& of(const TopicPartition& tp) const {
    static const FullReplicas kNone;
    const auto found = replicas_.find(tp);
    return found == replicas_.end() ? kNone : found->second;
  }

  // Returns true if the level has changed.
  bool set(const TopicPartition& tp, BrokerId broker, SpaceLevel level) {
    if (level_of(of(tp), broker) == level) return false;
    FullReplicas& full = replicas_[tp];
    std::erase_if(full, [&](const FullReplica& each) { return each.broker == broker; });
    if (level != SpaceLevel::ample) full.push_back({broker, level});
    if (full.empty()) replicas_.erase(tp);
    return true;
  }

  void forget_broker(BrokerId broker) {
    for (auto at = replicas_.begin(); at != replicas_.end();)
      set(TopicPartition(at++->first), broker, SpaceLevel::ample);
  }

  void forget_topic(const std::string& topic) {
    auto at = replicas_.lower_bound({topic, PartitionIndex(0)});
    while (at != replicas_.end() && at->first.topic == topic) at = replicas_.erase(at);
  }

 private:
  std::map<TopicPartition, FullReplicas> replicas_;
};

}  // namespace quokka
