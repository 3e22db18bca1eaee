// The access of the replicas of tiered partitions to the object store, as their brokers report it
// in LeaderAndIsr responses. Like FullDisks, it is not stored in ZooKeeper.
//
// Maintenance owns it, and moves leaderships by it.
#pragma once

#include <map>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/store_access.h"

namespace quokka {

class StoreReports {
 public:
  bool has_any(const TopicPartition& tp) const { return reports_.contains(tp); }
  StoreAccess of(const TopicPartition& tp, BrokerId broker) const {
    const auto partition = reports_.find(tp);
    if (partition == reports_.end()) return StoreAccess::unknown;
    const auto found = partition->second.find(broker);
    return found == partition->second.end() ? StoreAccess::unknown : found->second;
  }

  // Returns true if the access has changed.
  bool set(const TopicPartition& tp, BrokerId broker, StoreAccess access) {
    if (of(tp, broker) == access) return false;
    std::map<BrokerId, StoreAccess>& replicas = reports_[tp];
    replicas[broker] = access;
    if (access == StoreAccess::unknown) replicas.erase(broker);
    if (replicas.empty()) reports_.erase(tp);
    return true;
  }

  void forget_broker(BrokerId broker) {
    for (auto at = reports_.begin(); at != reports_.end();)
      set(TopicPartition(at++->first), broker, StoreAccess::unknown);
  }

  void forget_topic(const std::string& topic) {
    auto at = reports_.lower_bound({topic, PartitionIndex(0)});
    while (at != reports_.end() && at->first.topic == topic) at = reports_.erase(at);
  }

 private:
  std::map<TopicPartition, std::map<BrokerId, StoreAccess>> reports_;
};

}  // namespace quokka
