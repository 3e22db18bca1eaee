// Tracks the replicas that a reassignment has removed, until their broker confirms that it has
// deleted the log. A broker that was offline gets the StopReplica request again when it starts.
// This state is lost in a controller failover.
//
// ControllerCore owns it.
#pragma once

#include <map>

#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"

namespace quokka {

class RemovedReplicas {
 public:
  // Both arguments must outlive this object.
  RemovedReplicas(const Picture& picture, Outbox& outbox) : picture_(picture), outbox_(outbox) {}

  // Queues StopReplica requests that delete these replicas of the partition.
  void remove(const TopicPartition& tp, const Replicas& replicas);
  void on_broker_started(BrokerId broker);
  // Called when the broker has responded to a StopReplica for the partition.
  void on_stopped(BrokerId broker, const TopicPartition& tp);

 private:
  const Picture& picture_;
  Outbox& outbox_;
  // For each broker and partition, whether the next StopReplica response confirms the removal.
  std::map<BrokerId, std::map<TopicPartition, bool>> unconfirmed_;
};

}  // namespace quokka
