#include "coord/controller/topic_deletions.h"

#include <algorithm>

namespace quokka {

void TopicDeletions::begin(const std::string& topic) {
  picture_.mark_deleting(topic);
  Deletion& deletion = deletions_[topic];
  for (const auto& [index, partition] : picture_.topic(topic)->partitions) {
    const TopicPartition tp{topic, index};
    for (BrokerId id : partition.assignment.replicas) deletion[tp].emplace(id, Removal::waiting);
    outbox_.metadata(tp);
  }
}

void TopicDeletions::end(const std::string& topic) {
  deletions_.erase(topic);
  paused_.erase(topic);
  blocking_znodes_.erase(topic);
}

void TopicDeletions::pause(const std::string& topic, const std::string& znode) {
  paused_.insert(topic);
  blocking_znodes_[topic] = znode;
}

std::string TopicDeletions::blocking_znode(const std::string& topic) const {
  const auto found = blocking_znodes_.find(topic);
  return found == blocking_znodes_.end() ? std::string() : found->second;
}

void TopicDeletions::remove_replicas(const TopicPartition& tp) {
  std::map<BrokerId, Removal>& replicas = deletions_[tp.topic][tp];
  for (BrokerId id : picture_.partition(tp)->assignment.replicas) {
    Removal& removal = replicas[id];
    // A replica is also offline if a full disk had no room to create it. Only its broker can tell.
    const bool may_have_no_log = picture_.is_eligible(id) && picture_.broker(id)->has_eligibility &&
                                 !has_older_log(picture_, id, tp);
    if (removal != Removal::waiting || !(picture_.is_online(id, tp) || may_have_no_log)) continue;
    removal = Removal::requested;
    outbox_.stop_replica(id, tp, kEpochDuringDelete, true);
  }
}

bool TopicDeletions::on_stop_replica_answered(BrokerId broker, const TopicPartition& tp,
                                              ErrorCode error) {
  const auto deletion = deletions_.find(tp.topic);
  if (deletion == deletions_.end()) return false;
  const auto replicas = deletion->second.find(tp);
  if (replicas == deletion->second.end()) return false;
  const auto replica = replicas->second.find(broker);
  // Ignore the response to a StopReplica from before the deletion, which did not delete the log.
  if (replica == replicas->second.end() || !is_in_flight(replica->second)) return false;
  const bool may_repeat = replica->second == Removal::requested_before_change;
  replica->second = error == ErrorCode::NONE ? Removal::done : Removal::waiting;
  return may_repeat && error != ErrorCode::NONE;
}

void TopicDeletions::on_log_dirs_changed(const std::set<BrokerId>& brokers) {
  for (auto& [topic, deletion] : deletions_)
    for (auto& [tp, replicas] : deletion)
      for (auto& [id, removal] : replicas)
        if (brokers.contains(id) && is_in_flight(removal))
          removal = Removal::requested_before_change;
}

void TopicDeletions::on_replica_offline(BrokerId broker, const TopicPartition& tp) {
  const auto deletion = deletions_.find(tp.topic);
  if (deletion != deletions_.end()) deletion->second[tp][broker] = Removal::waiting;
}

void TopicDeletions::on_brokers_failed(const std::set<BrokerId>& brokers) {
  for (auto& [topic, deletion] : deletions_)
    for (auto& [tp, replicas] : deletion)
      for (auto& [id, removal] : replicas)
        if (brokers.contains(id) && is_in_flight(removal)) removal = Removal::waiting;
}

void TopicDeletions::skip_retired() {
  if (retired_.empty()) return;
  for (auto& [topic, deletion] : deletions_)
    for (auto& [tp, replicas] : deletion)
      for (auto& [id, removal] : replicas) {
        if (removal != Removal::waiting || !retired_.contains(id)) continue;
        removed_.remove_later(id, tp);
        removal = Removal::done;
      }
}

std::vector<std::string> TopicDeletions::finished() const {
  const auto is_done = [](const auto& replica) { return replica.second == Removal::done; };
  std::vector<std::string> topics;
  for (const auto& [topic, deletion] : deletions_)
    if (!paused_.contains(topic) &&
        std::all_of(deletion.begin(), deletion.end(), [&](const auto& partition) {
          return std::all_of(partition.second.begin(), partition.second.end(), is_done);
        }))
      topics.push_back(topic);
  return topics;
}

std::set<BrokerId> TopicDeletions::waits_for(const std::string& topic) const {
  std::set<BrokerId> brokers;
  const auto found = deletions_.find(topic);
  if (found == deletions_.end()) return brokers;
  for (const auto& [tp, replicas] : found->second)
    for (const auto& [id, removal] : replicas)
      if (removal == Removal::waiting) brokers.insert(id);
  return brokers;
}

}  // namespace quokka
