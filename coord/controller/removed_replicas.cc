#include "coord/controller/removed_replicas.h"

#include <algorithm>

namespace quokka {

void RemovedReplicas::load(const RecordedRemovals& recorded) {
  for (const auto& [broker, replicas] : recorded)
    for (const auto& [tp, replica] : replicas) {
      removals_[broker][tp] = {replica, Step::pending, is_assigned(broker, tp)};
      if (replica.distrust == znodes::Distrust::none &&
          is_obsolete(broker, tp, removals_[broker][tp]))
        forget(broker, tp);
      else
        picture_.removed_logs.put(broker, tp, replica);
    }
  // Whether a distrusted replica is needed depends on the records of the other replicas.
  for (const auto& [broker, replicas] : recorded)
    for (const auto& [tp, replica] : replicas)
      if (replica.distrust != znodes::Distrust::none &&
          is_obsolete(broker, tp, removals_.at(broker).at(tp)))
        forget(broker, tp);
}

void RemovedReplicas::remove(const TopicPartition& tp, const Replicas& replicas) {
  const LeaderEpoch leader_epoch = picture_.partition(tp)->state->leader_epoch;
  for (BrokerId id : replicas) {
    Removal* removal = add(id, tp, leader_epoch);
    if (removal == nullptr) continue;
    outbox_.stop_replica(id, tp, leader_epoch, true);
    // A broker that is shutting down may stop before it handles this request, and a response to an
    // earlier StopReplica may still arrive.
    if (picture_.is_eligible(id)) removal->step = Step::requested;
  }
}

void RemovedReplicas::remove_later(BrokerId broker, const TopicPartition& tp) {
  add(broker, tp, kEpochDuringDelete);
}

void RemovedReplicas::distrust(BrokerId broker, const TopicPartition& tp, LeaderEpoch leader_epoch,
                               znodes::Distrust distrust) {
  if (distrust != znodes::Distrust::none)
    add(broker, tp, leader_epoch, distrust);
  else if (find_distrusted(broker, tp) != nullptr)
    forget(broker, tp);
}

RemovedReplicas::Removal* RemovedReplicas::find_distrusted(BrokerId broker,
                                                           const TopicPartition& tp) {
  const auto removals = removals_.find(broker);
  if (removals == removals_.end() || has_older_log(picture_, broker, tp)) return nullptr;
  const auto found = removals->second.find(tp);
  const bool is_found =
      found != removals->second.end() && found->second.replica.distrust != znodes::Distrust::none;
  return is_found ? &found->second : nullptr;
}

bool RemovedReplicas::has_live_distrusted(const TopicPartition& tp) const {
  return std::ranges::any_of(picture_.partition(tp)->assignment.replicas, [&](BrokerId id) {
    return awaits_replacement(picture_, id, tp) && removals_.at(id).at(tp).step == Step::pending;
  });
}

void RemovedReplicas::on_role_answered(BrokerId broker, const TopicPartition& tp, ErrorCode error) {
  if (removals_.empty()) return;
  const PartitionPicture& partition = *picture_.partition(tp);
  // STALE_CONTROLLER_EPOCH is the response to a repeated role.
  if (partition.state && partition.state->leader == broker &&
      (error == ErrorCode::NONE || error == ErrorCode::STALE_CONTROLLER_EPOCH))
    for (const BrokerId id : partition.assignment.replicas)
      if (Removal* other = find_distrusted(id, tp)) other->confirmed_leader = broker;

  // A broker also confirms the removal of a log that a failed disk hides, but creates no new one.
  Removal* removal = find_distrusted(broker, tp);
  if (removal == nullptr || removal->step != Step::recreating) return;
  if (error == ErrorCode::NONE) return forget(broker, tp);
  if (error != ErrorCode::KAFKA_STORAGE_ERROR) return;
  removal->step = Step::storage_error;
  picture_.removed_logs.put(broker, tp, removal->replica);
}

void RemovedReplicas::on_log_dirs_changed(const std::set<BrokerId>& brokers) {
  for (auto& [broker, removals] : removals_)
    for (auto& [tp, removal] : removals)
      if (brokers.contains(broker) && removal.step == Step::storage_error &&
          removal.replica.distrust != znodes::Distrust::none)
        removal.step = Step::pending;
}

RemovedReplicas::Removal* RemovedReplicas::add(BrokerId broker, const TopicPartition& tp,
                                               LeaderEpoch leader_epoch,
                                               znodes::Distrust distrust) {
  if (has_older_log(picture_, broker, tp)) return nullptr;
  Removal& removal = removals_[broker][tp];
  // A replica that is reassigned away and back must not lose its distrust.
  if (leader_epoch != kEpochDuringDelete) distrust = std::max(distrust, removal.replica.distrust);
  removal = {{picture_.topic(tp.topic)->id, leader_epoch, distrust}, Step::pending};
  changed_.emplace(broker, tp.topic);
  picture_.removed_logs.put(broker, tp, removal.replica);
  return &removal;
}

// A leader may have failed since its last response, so it is asked again.
void RemovedReplicas::on_broker_started(BrokerId broker) {
  const auto removals = removals_.find(broker);
  if (removals == removals_.end()) return;
  for (auto& [tp, removal] : removals->second) {
    const BrokerId leader = std::exchange(removal.confirmed_leader, kNoLeader);
    if (leader != kNoLeader && is_assigned(broker, tp)) outbox_.tell_replicas(tp);
  }
}

void RemovedReplicas::on_brokers_failed(const std::set<BrokerId>& brokers) {
  for (auto& [broker, removals] : removals_) {
    if (!brokers.contains(broker)) continue;
    for (auto& [tp, removal] : removals) {
      removal.step = Step::pending;
      picture_.removed_logs.put(broker, tp, removal.replica);
    }
  }
}

void RemovedReplicas::on_stop_replica_answered(BrokerId broker, const TopicPartition& tp,
                                               ErrorCode error) {
  const auto removals = removals_.find(broker);
  if (removals == removals_.end()) return;
  const auto found = removals->second.find(tp);
  if (found == removals->second.end() || found->second.step != Step::requested) return;
  if (error == ErrorCode::NONE && find_distrusted(broker, tp) != nullptr &&
      is_assigned(broker, tp)) {
    found->second.step = Step::recreating;
    return release(broker, tp);
  }
  // FENCED_LEADER_EPOCH means that the broker has been a replica again since the removal.
  if (error == ErrorCode::NONE || error == ErrorCode::FENCED_LEADER_EPOCH)
    return forget(broker, tp);
  if (error != ErrorCode::KAFKA_STORAGE_ERROR) return;
  found->second.step = Step::storage_error;
  // The broker cannot serve the old log, and it may have another directory for a new one.
  if (found->second.replica.distrust == znodes::Distrust::none) release(broker, tp);
}

// These logs would otherwise be kept for good once the topic's znode is gone.
void RemovedReplicas::end_distrust_of_deleted_topics() {
  if (picture_.deleting().empty()) return;
  for (auto& [broker, removals] : removals_)
    for (auto& [tp, removal] : removals)
      if (picture_.is_deleting(tp.topic) && !is_assigned(broker, tp) &&
          find_distrusted(broker, tp) != nullptr)
        remove_later(broker, tp);
}

void RemovedReplicas::advance() {
  end_distrust_of_deleted_topics();
  std::vector<std::pair<BrokerId, TopicPartition>> obsolete;
  for (auto& [broker, removals] : removals_) {
    if (!picture_.is_eligible(broker)) continue;
    for (auto& [tp, removal] : removals) {
      if (removal.step == Step::requested) continue;
      if (is_obsolete(broker, tp, removal)) {
        obsolete.emplace_back(broker, tp);
      } else if (removal.step == Step::pending && !may_have_last_copy(broker, tp, removal)) {
        removal.step = Step::requested;
        // The record can be older than the election, whose epoch makes a broker set the log aside.
        if (find_distrusted(broker, tp) != nullptr && is_assigned(broker, tp) &&
            picture_.partition(tp)->state)
          removal.replica.leader_epoch = picture_.partition(tp)->state->leader_epoch;
        outbox_.stop_replica(broker, tp, removal.replica.leader_epoch, true,
                             removal.replica.topic_id);
      }
    }
  }
  for (const auto& [broker, tp] : obsolete) forget(broker, tp);
}

bool RemovedReplicas::is_assigned(BrokerId broker, const TopicPartition& tp) const {
  const PartitionPicture* partition = picture_.partition(tp);
  return partition != nullptr && contains(partition->assignment.replicas, broker);
}

bool RemovedReplicas::is_obsolete(BrokerId broker, const TopicPartition& tp,
                                  const Removal& removal) const {
  const TopicPicture* topic = picture_.topic(tp.topic);
  if (topic == nullptr) return false;
  if (topic->id == removal.replica.topic_id) {
    if (removal.replica.distrust != znodes::Distrust::none)
      return is_trusted_again(broker, tp, removal.replica.distrust);
    // The deletion was withdrawn, or a reassignment has added the replica back.
    return removal.replica.leader_epoch == kEpochDuringDelete ? !picture_.is_deleting(tp.topic)
                                                              : is_assigned(broker, tp);
  }
  if (!is_assigned(broker, tp)) return false;
  if (removal.step == Step::storage_error) return true;
  // The broker has had records of the newer topic, so its log is no longer the removed one.
  const std::optional<LeaderAndIsr>& state = picture_.partition(tp)->state;
  return state && (contains(state->isr, broker) || contains(state->eligibility.eligible, broker) ||
                   contains(state->eligibility.last_known, broker));
}

bool RemovedReplicas::is_trusted_again(BrokerId broker, const TopicPartition& tp,
                                       znodes::Distrust distrust) const {
  if (!is_assigned(broker, tp)) return false;
  if (picture_.is_deleting(tp.topic)) return true;
  const std::optional<LeaderAndIsr>& state = picture_.partition(tp)->state;
  if (!state) return !picture_.is_unreadable(tp);
  if (state->eligibility.is_restored) return false;  // The election decides.
  if (contains(state->isr, broker) && !has_unusable_log(picture_, broker, tp)) return true;
  return distrust == znodes::Distrust::if_mixed && picture_.broker(broker) != nullptr &&
         !may_have_reused_epochs(picture_);
}

// Kafka and earlier releases ignore the topic id in StopReplica. If the log may belong to the newer
// topic, they get the request only while a leader has that topic's records. So does any broker
// with a distrusted log.
bool RemovedReplicas::may_have_last_copy(BrokerId broker, const TopicPartition& tp,
                                         const Removal& removal) const {
  // The topic's znode may have been removed by mistake.
  if (removal.replica.distrust != znodes::Distrust::none && picture_.partition(tp) == nullptr)
    return true;
  const bool is_doubtful = removal.replica.distrust != znodes::Distrust::none ||
                           (removal.may_be_replaced && !picture_.broker(broker)->has_eligibility);
  if (!is_doubtful || !is_assigned(broker, tp) || picture_.is_deleting(tp.topic)) return false;
  const std::optional<LeaderAndIsr>& state = picture_.partition(tp)->state;
  if (removal.replica.distrust != znodes::Distrust::none && !has_older_log(picture_, broker, tp) &&
      state && state->leader != removal.confirmed_leader)
    return true;
  return picture_.is_unreadable(tp) || (state && !picture_.is_present(state->leader, tp));
}

void RemovedReplicas::release(BrokerId broker, const TopicPartition& tp) {
  const bool has_waited = has_unusable_log(picture_, broker, tp) && is_assigned(broker, tp);
  picture_.removed_logs.erase(broker, tp);
  if (!has_waited) return;
  released_.push_back(tp);
  outbox_.metadata(tp);
  if (!picture_.is_deleting(tp.topic)) outbox_.leader_and_isr(broker, tp, false);
}

void RemovedReplicas::forget(BrokerId broker, const TopicPartition& tp) {
  release(broker, tp);
  std::map<TopicPartition, Removal>& removals = removals_.at(broker);
  changed_.emplace(broker, tp.topic);
  removals.erase(tp);
  if (removals.empty()) removals_.erase(broker);
}

std::vector<RemovalRecordWrite> RemovedReplicas::take_writes() {
  std::vector<RemovalRecordWrite> writes;
  for (const auto& [broker, topic] : std::exchange(changed_, {})) {
    writes.push_back({broker, topic, {}});
    const auto removals = removals_.find(broker);
    if (removals == removals_.end()) continue;
    for (auto at = removals->second.lower_bound({topic, PartitionIndex(0)});
         at != removals->second.end() && at->first.topic == topic; ++at)
      writes.back().record[at->first.partition] = at->second.replica;
  }
  return writes;
}

}  // namespace quokka
