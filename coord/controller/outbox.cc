#include "coord/controller/outbox.h"

#include <utility>

namespace quokka {
namespace {

using Receivers = std::vector<std::pair<BrokerId, BrokerEpoch>>;

Receivers receivers(const Picture& picture, const std::set<BrokerId>& wanted) {
  Receivers found;
  for (BrokerId id : wanted)
    if (const LiveBroker* broker = picture.broker(id)) found.emplace_back(id, broker->epoch);
  return found;
}

std::set<BrokerId> all_brokers(const Picture& picture) {
  std::set<BrokerId> all;
  for (const auto& [id, broker] : picture.brokers()) all.insert(id);
  return all;
}

void add_metadata(std::vector<Send>& sends, const Picture& picture, const std::set<BrokerId>& to,
                  ClusterUpdate update, MetadataSend send = {}) {
  send.to = receivers(picture, to);
  if (send.to.empty()) return;
  send.update = std::make_shared<const ClusterUpdate>(std::move(update));
  sends.emplace_back(std::move(send));
}

ClusterUpdate live_brokers(const Picture& picture, BrokerId controller, ControllerEpoch epoch) {
  ClusterUpdate update;
  update.controller = controller;
  update.controller_epoch = epoch;
  for (const auto& [id, broker] : picture.brokers()) {
    update.brokers.push_back(broker.view);
    update.brokers.back().registration = broker.epoch;
    const Suspect* suspect = picture.suspect(id);
    update.brokers.back().is_suspected = suspect != nullptr && suspect->is_unreachable;
  }
  return update;
}

// Appends a partition to the last topic in the list, or starts a new topic. Partitions must be
// added in sorted order.
void add(std::vector<TopicView>& topics, const std::string& name, const TopicId& id,
         PartitionView partition) {
  if (topics.empty() || topics.back().name != name) topics.push_back({name, id, {}});
  topics.back().partitions.push_back(std::move(partition));
}

LeaderAndIsrSend leader_and_isr_send(const Picture& picture, const LiveBroker& to,
                                     const std::map<TopicPartition, bool>& partitions) {
  LeaderAndIsrSend send;
  send.to = to.view.id;
  send.to_epoch = to.epoch;
  std::set<BrokerId> leaders;
  for (const auto& [tp, is_new] : partitions) {
    const PartitionPicture* partition = picture.partition(tp);
    if (partition == nullptr || !partition->state) continue;
    const TopicPicture& topic = *picture.topic(tp.topic);
    if (send.topics.empty() || send.topics.back().name != tp.topic)
      send.topics.push_back({tp.topic, topic.id, topic.created, {}});
    send.topics.back().partitions.push_back(
        {tp.partition, *partition->state, partition->assignment, is_new});
    leaders.insert(partition->state->leader);
  }
  for (BrokerId leader : leaders)
    if (picture.broker(leader) != nullptr) send.live_leaders.push_back(leader);
  return send;
}

}  // namespace

// Returns a partition as it appears in the metadata for clients.
PartitionView Outbox::partition_view(const TopicPartition& tp,
                                     const PartitionPicture& partition) const {
  const LeaderAndIsr* state = &*partition.state;
  if (const auto of_leader = awaited_leaders_.find(state->leader);
      of_leader != awaited_leaders_.end()) {
    const auto awaited = of_leader->second.find(tp);
    if (awaited != of_leader->second.end() && awaited->second.elected == state->partition_epoch)
      state = &awaited->second.before;
  }
  const bool deleting = picture_.is_deleting(tp.topic);
  PartitionView view;
  view.index = tp.partition;
  view.controller_epoch = state->controller_epoch;
  view.leader = deleting ? kLeaderDuringDelete : state->leader;
  view.leader_epoch = deleting ? LeaderEpoch(0) : state->leader_epoch;
  view.partition_epoch = deleting ? PartitionEpoch(0) : state->partition_epoch;
  // A controller of release 0.4.0 would take the ISR of the backup from its metadata, and trust it.
  if (!state->eligibility.is_restored) view.isr = state->isr;
  view.recovering = state->recovering;
  view.eligibility = state->eligibility;
  // A listed follower relies on its leader to stop the producers, which older releases do not do.
  if (const LiveBroker* leader = picture_.broker(view.leader); !leader || leader->has_eligibility)
    view.full_replicas = full_disks_.of(tp);
  if (const auto logs = published_logs_.find(tp); logs != published_logs_.end())
    view.logs = logs->second;
  view.replicas = partition.assignment.replicas;
  for (BrokerId id : view.replicas)
    if (!picture_.is_online(id, tp)) view.offline_replicas.push_back(id);
  for (BrokerId id : view.offline_replicas)
    if (awaits_replacement(picture_, id, tp)) view.distrusted.push_back(id);
  return view;
}

void Outbox::await_leader(const TopicPartition& tp, LeaderAndIsr before) {
  const LeaderAndIsr& state = *picture_.partition(tp)->state;
  awaited_leaders_[state.leader][tp] = {std::move(before), state.partition_epoch};
}

void Outbox::publish_logs(const TopicPartition& tp, std::vector<ReportedLog> logs) {
  const auto before = published_logs_.extract(tp);
  if (before ? before.mapped() != logs : !logs.empty()) metadata(tp);
  if (!logs.empty()) published_logs_.emplace(tp, std::move(logs));
}

void Outbox::on_leader_responded(BrokerId leader) {
  const auto awaited = awaited_leaders_.extract(leader);
  if (awaited.empty()) return;
  for (const auto& [tp, unused] : awaited.mapped()) metadata(tp);
}

void Outbox::tell_replicas(const TopicPartition& tp, const Replicas& fresh,
                           BrokerId leader_before) {
  const PartitionPicture* partition = picture_.partition(tp);
  if (!partition->state || picture_.is_deleting(tp.topic)) return;
  for (BrokerId id : picture_.present(tp, *partition)) {
    if (!picture_.is_shutting_down(id) || id == leader_before || id == partition->state->leader)
      leader_and_isr(id, tp, contains(fresh, id));
    else if (!contains(fresh, id))
      stop_replica(id, tp, partition->state->leader_epoch, false);
  }
}

void Outbox::leader_and_isr(BrokerId to, const TopicPartition& tp, bool is_new) {
  if (!has_unusable_log(picture_, to, tp)) leader_and_isr_[to][tp] |= is_new;
}

void Outbox::forgotten(const std::string& topic, const TopicPicture& picture) {
  TopicView view{topic, picture.id, {}};
  for (const auto& [index, partition] : picture.partitions) {
    PartitionView gone;
    gone.index = index;
    gone.leader = kLeaderDuringDelete;
    gone.leader_epoch = LeaderEpoch(0);
    gone.partition_epoch = PartitionEpoch(0);
    gone.replicas = partition.assignment.replicas;
    for (BrokerId id : gone.replicas)
      forgotten_replicas_[id].push_back({{topic, index}, kEpochDuringDelete, false});
    view.partitions.push_back(std::move(gone));
  }
  forgotten_.push_back(std::move(view));
}

void Outbox::stop_replica(BrokerId to, const TopicPartition& tp, LeaderEpoch leader_epoch,
                          bool remove, const TopicId& topic_id) {
  StopReplicaSend::Partition& partition = stop_replica_[to][tp];
  partition.tp = tp;
  partition.leader_epoch = leader_epoch;
  partition.remove |= remove;
  partition.topic_id = topic_id;
  if (remove) leader_and_isr_[to].erase(tp);
}

std::vector<TopicView> Outbox::all_topics(bool with_deleting) const {
  std::vector<TopicView> topics;
  for (const auto& [name, topic] : picture_.topics()) {
    if (!with_deleting && picture_.is_deleting(name)) continue;
    for (const auto& [index, partition] : topic.partitions)
      if (partition.state) add(topics, name, topic.id, partition_view({name, index}, partition));
  }
  return topics;
}

std::vector<TopicView> Outbox::changed_topics() const {
  std::vector<TopicView> topics;
  for (const TopicPartition& tp : metadata_) {
    const PartitionPicture* partition = picture_.partition(tp);
    if (partition == nullptr || !partition->state) continue;
    add(topics, tp.topic, picture_.topic(tp.topic)->id, partition_view(tp, *partition));
  }
  return topics;
}

void Outbox::add_partition_states(std::vector<Send>& sends, ControllerEpoch epoch) {
  if (live_brokers_changed_ || !metadata_.empty()) release_postponed();
  std::vector<TopicView> topics = begins_term_ ? all_topics(true) : changed_topics();
  if (live_brokers_changed_ || !topics.empty()) {
    ClusterUpdate update = live_brokers(picture_, controller_, epoch);
    update.topics = std::move(topics);
    add_metadata(sends, picture_, all_brokers(picture_), std::move(update),
                 {.begins_term = begins_term_});
  }
  if (!repeat_to_.empty()) {
    ClusterUpdate update = live_brokers(picture_, controller_, epoch);
    update.topics = all_topics(true);
    add_metadata(sends, picture_, repeat_to_, std::move(update));
  }
  metadata_.clear();
  repeat_to_.clear();
  live_brokers_changed_ = begins_term_ = false;
}

std::vector<Send> Outbox::take_first(ControllerEpoch epoch) {
  std::vector<Send> sends;
  for (BrokerId id : everything_to_) live_brokers_to_.erase(id);
  if (!live_brokers_to_.empty())
    add_metadata(sends, picture_, live_brokers_to_, live_brokers(picture_, controller_, epoch));
  if (!everything_to_.empty()) {
    ClusterUpdate update = live_brokers(picture_, controller_, epoch);
    update.topics = all_topics(false);
    add_metadata(sends, picture_, everything_to_, std::move(update), {.has_all_topics = true});
  }
  live_brokers_to_.clear();
  everything_to_.clear();
  return sends;
}

std::vector<Send> Outbox::take_last(ControllerEpoch epoch) {
  std::erase_if(awaited_leaders_,
                [&](const auto& each) { return picture_.broker(each.first) == nullptr; });
  std::vector<Send> sends;
  if (!forgotten_.empty()) {
    ClusterUpdate update = live_brokers(picture_, controller_, epoch);
    update.topics = std::move(forgotten_);
    add_metadata(sends, picture_, all_brokers(picture_), std::move(update));
  }
  // These precede LeaderAndIsr, because a new topic with the same name may already exist.
  for (auto& [to, partitions] : std::exchange(forgotten_replicas_, {}))
    if (const LiveBroker* broker = picture_.broker(to))
      sends.push_back(StopReplicaSend{to, broker->epoch, std::move(partitions)});

  for (const auto& [to, partitions] : leader_and_isr_) {
    const LiveBroker* broker = picture_.broker(to);
    if (broker == nullptr) continue;
    LeaderAndIsrSend send = leader_and_isr_send(picture_, *broker, partitions);
    if (!send.topics.empty()) sends.push_back(std::move(send));
  }

  add_partition_states(sends, epoch);

  for (auto& [to, partitions] : stop_replica_) {
    const LiveBroker* broker = picture_.broker(to);
    if (broker == nullptr) continue;
    StopReplicaSend send{to, broker->epoch, {}};
    for (auto& [tp, partition] : partitions) send.partitions.push_back(std::move(partition));
    sends.push_back(std::move(send));
  }

  leader_and_isr_.clear();
  forgotten_.clear();
  stop_replica_.clear();
  return sends;
}

}  // namespace quokka
