// The logs of removed replicas whose deletion the brokers have not confirmed yet, each with its
// topic id. It is a part of Picture, and only RemovedReplicas changes it.
#pragma once

#include <map>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace quokka {

class RemovedLogs {
 public:
  void put(BrokerId broker, const TopicPartition& tp, const TopicId& topic_id) {
    logs_[broker][tp] = topic_id;
  }
  void erase(BrokerId broker, const TopicPartition& tp) {
    const auto logs = logs_.find(broker);
    if (logs == logs_.end()) return;
    logs->second.erase(tp);
    if (logs->second.empty()) logs_.erase(logs);
  }
  // Returns nullptr if the broker has no such log of the partition.
  const TopicId* topic_id(BrokerId broker, const TopicPartition& tp) const {
    const auto logs = logs_.find(broker);
    if (logs == logs_.end()) return nullptr;
    const auto log = logs->second.find(tp);
    return log == logs->second.end() ? nullptr : &log->second;
  }

 private:
  std::map<BrokerId, std::map<TopicPartition, TopicId>> logs_;
};

}  // namespace quokka
