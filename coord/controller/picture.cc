#include "coord/controller/picture.h"

#include <algorithm>

#include "protocol/base/check.h"
#include "protocol/records/producer_era.h"

namespace quokka {

const LiveBroker* Picture::broker(BrokerId id) const {
  auto found = brokers_.find(id);
  return found == brokers_.end() ? nullptr : &found->second;
}

const Suspect* Picture::suspect(BrokerId id) const {
  const auto found = suspicions.suspects.find(id);
  if (found == suspicions.suspects.end()) return nullptr;
  const LiveBroker* live = broker(id);
  return live != nullptr && live->epoch == found->second.epoch ? &found->second : nullptr;
}

const TopicPicture* Picture::topic(const std::string& name) const {
  auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : &found->second;
}

const std::string* Picture::topic_name(const TopicId& id) const {
  auto found = names_.find(id);
  return found == names_.end() ? nullptr : &found->second;
}

const PartitionPicture* Picture::partition(const TopicPartition& tp) const {
  const TopicPicture* found = topic(tp.topic);
  if (found == nullptr) return nullptr;
  auto at = found->partitions.find(tp.partition);
  return at == found->partitions.end() ? nullptr : &at->second;
}

std::vector<TopicPartition> Picture::partitions_on(const std::set<BrokerId>& brokers) const {
  std::vector<TopicPartition> found;
  for (const auto& [name, topic] : topics_)
    for (const auto& [index, partition] : topic.partitions)
      for (BrokerId id : partition.assignment.replicas)
        if (brokers.contains(id)) {
          found.push_back({name, index});
          break;
        }
  return found;
}

bool Picture::is_dir_offline(BrokerId id, const TopicPartition& tp) const {
  auto found = offline_dirs_.find(id);
  return found != offline_dirs_.end() && found->second.contains(tp);
}

const std::set<TopicPartition>* Picture::offline_dirs(BrokerId id) const {
  auto found = offline_dirs_.find(id);
  return found == offline_dirs_.end() ? nullptr : &found->second;
}

bool Picture::is_present(BrokerId id, const TopicPartition& tp) const {
  return brokers_.contains(id) && !is_dir_offline(id, tp) && !has_unusable_log(*this, id, tp);
}

Replicas Picture::filtered(const TopicPartition& tp, const PartitionPicture& partition,
                           bool eligible_only) const {
  Replicas found;
  auto consider = [&](BrokerId id) {
    if (contains(found, id)) return;
    if (!(eligible_only ? is_online(id, tp) : is_present(id, tp))) return;
    found.push_back(id);
  };
  for (BrokerId id : partition.assignment.replicas) consider(id);
  if (partition.state) {
    for (BrokerId id : partition.state->isr) consider(id);
    consider(partition.state->leader);
  }
  return found;
}

void Picture::remove_broker(BrokerId id) {
  brokers_.erase(id);
  if (shutting_down_.erase(id) > 0)
    shut_down_.insert(id);
  else
    shut_down_.erase(id);
  offline_dirs_.erase(id);
  for (auto& [tp, failed] : unreadable_) failed.push_back(id);
}

void Picture::mark_dir_offline(BrokerId id, const TopicPartition& tp, bool offline) {
  if (offline) {
    offline_dirs_[id].insert(tp);
    return;
  }
  auto found = offline_dirs_.find(id);
  if (found == offline_dirs_.end()) return;
  found->second.erase(tp);
  if (found->second.empty()) offline_dirs_.erase(found);
}

void Picture::put_topic(const TopicAssignment& topic) {
  remove_topic(topic.name);
  TopicPicture made;
  made.id = topic.id;
  made.created = topic.created;
  // A restored topic begins a new era, because its records have the producer ids of another
  // cluster.
  const LeaderEpoch first = topic.first_leader_epoch;
  made.first_leader_epoch = first.value > 0 ? one_era_later(first).value_or(first) : first;
  for (const auto& [index, assignment] : topic.partitions)
    made.partitions[index].assignment = assignment;
  topics_.emplace(topic.name, std::move(made));
  if (!topic.id.is_zero()) names_.insert_or_assign(topic.id, topic.name);
}

void Picture::remove_topic(const std::string& name) {
  auto found = topics_.find(name);
  if (found == topics_.end()) return;
  auto named = names_.find(found->second.id);
  if (named != names_.end() && named->second == name) names_.erase(named);
  topics_.erase(found);
  deleting_.erase(name);
  std::erase_if(unreadable_, [&](const auto& each) { return each.first.topic == name; });
  for (auto& [id, partitions] : offline_dirs_)
    std::erase_if(partitions, [&](const TopicPartition& tp) { return tp.topic == name; });
}

void Picture::put_state(const TopicPartition& tp, std::optional<LeaderAndIsr> state) {
  auto topic = topics_.find(tp.topic);
  QUOKKA_CHECK(topic != topics_.end() && topic->second.partitions.contains(tp.partition), tp.str());
  PartitionPicture& partition = topic->second.partitions[tp.partition];
  // The ISR of the backup is unknown if Kafka has rewritten the znode, or somebody has deleted it.
  if (state && state->eligibility.is_restored && state->isr.empty())
    state->isr = partition.assignment.replicas;
  partition.state = std::move(state);
}

void Picture::put_assignment(const TopicPartition& tp, Assignment assignment) {
  auto topic = topics_.find(tp.topic);
  QUOKKA_CHECK(topic != topics_.end(), tp.str());
  topic->second.partitions[tp.partition].assignment = std::move(assignment);
}

std::optional<Replicas> Picture::take_unreadable(const TopicPartition& tp) {
  auto taken = unreadable_.extract(tp);
  if (!taken) return std::nullopt;
  return std::move(taken.mapped());
}

bool has_older_log(const Picture& picture, BrokerId id, const TopicPartition& tp) {
  const znodes::RemovedReplica* of_log = picture.removed_logs.find(id, tp);
  if (of_log == nullptr) return false;
  const TopicPicture* topic = picture.topic(tp.topic);
  return topic != nullptr && topic->id != of_log->topic_id;
}

bool has_unusable_log(const Picture& picture, BrokerId id, const TopicPartition& tp) {
  const znodes::RemovedReplica* of_log = picture.removed_logs.find(id, tp);
  if (of_log == nullptr) return false;
  if (has_older_log(picture, id, tp)) return true;
  if (of_log->distrust == znodes::Distrust::none) return false;
  // The record precedes the election, and counts only for the replicas that have lost it.
  const PartitionPicture* partition = picture.partition(tp);
  if (partition == nullptr || !partition->state) return partition != nullptr;
  const LeaderAndIsr& state = *partition->state;
  if (state.eligibility.is_restored) return false;
  // A foreign controller can add distrusted replicas to the ISR. If all members are distrusted,
  // one log must stay, because it has the records that were committed since.
  const auto is_trusted = [&](BrokerId each) {
    return picture.removed_logs.find(each, tp) == nullptr;
  };
  if (state.isr.empty() || std::ranges::any_of(state.isr, is_trusted)) return true;
  return id != (state.leader.value >= 0 ? state.leader : state.isr.front());
}

bool awaits_replacement(const Picture& picture, BrokerId id, const TopicPartition& tp) {
  if (!has_unusable_log(picture, id, tp) || has_older_log(picture, id, tp)) return false;
  const std::set<TopicPartition>* offline = picture.offline_dirs(id);
  return picture.is_eligible(id) && (offline == nullptr || !offline->contains(tp));
}

bool may_have_reused_epochs(const Picture& picture) {
  return picture.has_mixed_history || std::ranges::any_of(picture.brokers(), [](const auto& each) {
           return !each.second.has_generations;
         });
}

Error unreadable_state(const TopicPartition& tp) {
  return Error{
      ErrorCode::UNKNOWN_SERVER_ERROR,
      "The state of " + tp.str() + " in ZooKeeper cannot be understood; it is left alone."};
}

}  // namespace quokka
