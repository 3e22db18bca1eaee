// Replicas that a reassignment removed from their partition, until the broker confirms that it has
// deleted the log. A broker that was away when it was told is told again when it starts. A new
// controller does not know these replicas.
//
// Owned by ControllerCore.
#pragma once

#include <map>

#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"

namespace quokka {

class RemovedReplicas {
 public:
  // Both outlive it.
  RemovedReplicas(const Picture& picture, Outbox& outbox) : picture_(picture), outbox_(outbox) {}

  // Tells the brokers to delete their replicas of the partition.
  void remove(const TopicPartition& tp, const Replicas& replicas);
  void on_broker_started(BrokerId broker);
  // The broker has served a StopReplica for the partition.
  void on_stopped(BrokerId broker, const TopicPartition& tp);

 private:
  const Picture& picture_;
  Outbox& outbox_;
  // By broker and partition: whether the next answer to StopReplica confirms the removal.
  std::map<BrokerId, std::map<TopicPartition, bool>> unconfirmed_;
};

}  // namespace quokka
