// The logs of removed replicas whose deletion the brokers have not confirmed yet.
// It is a part of Picture, and only RemovedReplicas changes it.
#pragma once

#include <map>

#include "coord/znodes/removed_replica.h"
#include "protocol/base/ids.h"

namespace quokka {

class RemovedLogs {
 public:
  void put(BrokerId broker, const TopicPartition& tp, const znodes::RemovedReplica& replica) {
    logs_[broker][tp] = replica;
  }
  void erase(BrokerId broker, const TopicPartition& tp) {
    const auto logs = logs_.find(broker);
    if (logs == logs_.end()) return;
    logs->second.erase(tp);
    if (logs->second.empty()) logs_.erase(logs);
  }
  // Returns nullptr if the broker has no such log of the partition.
  const znodes::RemovedReplica* find(BrokerId broker, const TopicPartition& tp) const {
    const auto logs = logs_.find(broker);
    if (logs == logs_.end()) return nullptr;
    const auto log = logs->second.find(tp);
    return log == logs->second.end() ? nullptr : &log->second;
  }

 private:
  std::map<BrokerId, std::map<TopicPartition, znodes::RemovedReplica>> logs_;
};

}  // namespace quokka
