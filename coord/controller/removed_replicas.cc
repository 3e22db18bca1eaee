#include "coord/controller/removed_replicas.h"

namespace quokka {

void RemovedReplicas::remove(const TopicPartition& tp, const Replicas& replicas) {
  for (BrokerId id : replicas) {
    // A broker that is shutting down may stop before it handles this request, and a response to an
    // earlier StopReplica may still arrive.
    unconfirmed_[id][tp] = picture_.is_eligible(id);
    outbox_.stop_replica(id, tp, picture_.partition(tp)->state->leader_epoch, true);
  }
}

void RemovedReplicas::on_broker_started(BrokerId broker) {
  const auto found = unconfirmed_.find(broker);
  if (found == unconfirmed_.end()) return;
  std::erase_if(found->second, [&](const auto& each) {
    const PartitionPicture* partition = picture_.partition(each.first);
    // Keep a replica that a later reassignment has added back.
    return partition != nullptr && contains(partition->assignment.replicas, broker);
  });
  for (auto& [tp, is_confirmed_by_answer] : found->second) {
    is_confirmed_by_answer = true;
    outbox_.stop_replica(broker, tp, kEpochDuringDelete, true);
  }
}

void RemovedReplicas::on_stopped(BrokerId broker, const TopicPartition& tp) {
  const auto found = unconfirmed_.find(broker);
  if (found == unconfirmed_.end()) return;
  const auto replica = found->second.find(tp);
  if (replica != found->second.end() && replica->second) found->second.erase(replica);
}

}  // namespace quokka
