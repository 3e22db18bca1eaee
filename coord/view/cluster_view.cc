#include "coord/view/cluster_view.h"

#include <algorithm>
#include <map>

#include "coord/view/digest.h"

namespace quokka {
namespace {

size_t shard_of(std::string_view name, size_t shards) { return std::hash<std::string_view>()(name) % shards; }
// Topic ids are random: any of their bits are a hash.
size_t shard_of(const TopicId& id, size_t shards) { return static_cast<size_t>(id.low) % shards; }

bool name_before(const TopicViewPtr& topic, std::string_view name) { return topic->name < name; }
bool id_before(const TopicViewPtr& topic, const TopicId& id) { return topic->id < id; }

bool index_before(const PartitionView& partition, PartitionIndex index) { return partition.index < index; }

bool is_another_topic(const TopicView* old, const TopicView& update) {
  return old != nullptr && are_different_ids(old->id, update.id);
}

// True if the update only replaces partitions and adds others behind them, in ascending order.
bool keeps_positions(const TopicView* old, const TopicView& update) {
  if (is_another_topic(old, update)) return false;
  std::optional<PartitionIndex> before;
  for (const PartitionView& each : update.partitions) {
    if (each.leader == kLeaderDuringDelete || (before && each.index <= *before)) return false;
    if (old != nullptr && each.index < old->partitions.back().index && old->partition(each.index) == nullptr) return false;
    before = each.index;
  }
  return true;
}

size_t position_of(const SharedVector<PartitionView>& partitions, PartitionIndex index) {
  // Nearly always partition n is at place n.
  const auto place = static_cast<size_t>(index.value);
  if (index.value >= 0 && place < partitions.size() && partitions[place].index == index) return place;
  return static_cast<size_t>(std::lower_bound(partitions.begin(), partitions.end(), index, index_before) - partitions.begin());
}

}  // namespace

const Endpoint* BrokerView::endpoint(std::string_view listener) const {
  for (const Endpoint& each : endpoints)
    if (each.listener == listener) return &each;
  return nullptr;
}

const PartitionView* TopicView::partition(PartitionIndex index) const {
  const size_t place = position_of(partitions, index);
  return place < partitions.size() && partitions[place].index == index ? &partitions[place] : nullptr;
}

ClusterView::ClusterView() : brokers_(std::make_shared<const BrokerViews>()) {}

const BrokerView* ClusterView::broker(BrokerId id) const {
  auto found = std::lower_bound(brokers_->begin(), brokers_->end(), id,
                                [](const BrokerView& broker, BrokerId wanted) { return broker.id < wanted; });
  return found != brokers_->end() && found->id == id ? &*found : nullptr;
}

const Endpoint* ClusterView::endpoint(BrokerId id, std::string_view listener) const {
  const BrokerView* found = broker(id);
  return found == nullptr ? nullptr : found->endpoint(listener);
}

const TopicViewPtr* ClusterView::find(std::string_view name) const {
  const auto& shard = by_name_[shard_of(name, kShards)];
  if (shard == nullptr) return nullptr;
  auto found = std::lower_bound(shard->begin(), shard->end(), name, name_before);
  return found != shard->end() && (*found)->name == name ? &*found : nullptr;
}

const TopicView* ClusterView::topic(std::string_view name) const {
  const TopicViewPtr* found = find(name);
  return found == nullptr ? nullptr : found->get();
}

TopicViewPtr ClusterView::topic_ptr(std::string_view name) const {
  const TopicViewPtr* found = find(name);
  return found == nullptr ? nullptr : *found;
}

const TopicView* ClusterView::topic(const TopicId& id) const {
  const auto& shard = by_id_[shard_of(id, kShards)];
  if (shard == nullptr) return nullptr;
  auto found = std::lower_bound(shard->begin(), shard->end(), id, id_before);
  return found != shard->end() && (*found)->id == id ? found->get() : nullptr;
}

const PartitionView* ClusterView::partition(std::string_view topic_name, PartitionIndex index) const {
  const TopicView* found = topic(topic_name);
  return found == nullptr ? nullptr : found->partition(index);
}

void ClusterView::replace(const TopicView* old, TopicViewPtr now) {
  // Kept alive: `old` may be owned by the shard that is replaced here.
  const std::string name = old != nullptr ? old->name : now->name;
  const TopicId old_id = old != nullptr ? old->id : TopicId();
  if (old != nullptr) {
    --topic_count_;
    partition_count_ -= old->partitions.size();
  }
  if (now != nullptr) {
    ++topic_count_;
    partition_count_ += now->partitions.size();
  }

  if (!old_id.is_zero()) {
    auto& shard = by_id_[shard_of(old_id, kShards)];
    auto copy = std::make_shared<Shard>(*shard);
    copy->erase(std::lower_bound(copy->begin(), copy->end(), old_id, id_before));
    shard = std::move(copy);
  }
  auto& shard = by_name_[shard_of(name, kShards)];
  auto copy = shard == nullptr ? std::make_shared<Shard>() : std::make_shared<Shard>(*shard);
  auto at = std::lower_bound(copy->begin(), copy->end(), name, name_before);
  if (at != copy->end() && (*at)->name == name) at = copy->erase(at);
  if (now != nullptr) copy->insert(at, now);
  shard = std::move(copy);

  if (now != nullptr && !now->id.is_zero()) {
    auto& ids = by_id_[shard_of(now->id, kShards)];
    auto with = ids == nullptr ? std::make_shared<Shard>() : std::make_shared<Shard>(*ids);
    with->insert(std::lower_bound(with->begin(), with->end(), now->id, id_before), now);
    ids = std::move(with);
  }
}

void ClusterView::count_replicas(const PartitionView& partition, int64_t by) {
  for (const BrokerId id : partition.replicas)
    if ((replica_counts_[id] += by) == 0) replica_counts_.erase(id);
}

// For an update that keeps_positions(). Its cost depends on the update, and hardly on the size of the topic.
SharedVector<PartitionView> ClusterView::updated(const TopicView* old, const TopicView& update, ViewChanges& changes) {
  SharedVector<PartitionView> partitions = old != nullptr ? old->partitions : update.partitions;
  for (const PartitionView& each : update.partitions) {
    const PartitionView* known = old != nullptr ? old->partition(each.index) : nullptr;
    if (known != nullptr && *known == each) continue;
    changes.changed.push_back({update.name, each.index});
    if (known == nullptr || known->replicas != each.replicas) {
      count_replicas(each, 1);
      if (known != nullptr) count_replicas(*known, -1);
    }
    if (known != nullptr)
      partitions.edit(position_of(partitions, each.index)) = each;
    else if (old != nullptr)
      partitions.push_back(each);
  }
  return partitions;
}

SharedVector<PartitionView> ClusterView::rebuilt(const TopicView* old, const TopicView& update, ViewChanges& changes) {
  std::map<PartitionIndex, PartitionView> partitions;
  const bool another = is_another_topic(old, update);
  if (old != nullptr) {
    for (const PartitionView& each : old->partitions) {
      count_replicas(each, -1);
      if (!another) partitions.emplace(each.index, each);
    }
  }

  for (const PartitionView& each : update.partitions) {
    auto found = partitions.find(each.index);
    if (each.leader == kLeaderDuringDelete) {
      if (found == partitions.end()) continue;
      partitions.erase(found);
      changes.deleted.push_back({update.name, each.index});
    } else if (found == partitions.end() || found->second != each) {
      partitions.insert_or_assign(each.index, each);
      changes.changed.push_back({update.name, each.index});
    }
  }
  if (another)
    for (const PartitionView& each : old->partitions)
      if (!partitions.contains(each.index)) changes.deleted.push_back({update.name, each.index});

  SharedVector<PartitionView> ordered;
  for (auto& [index, partition] : partitions) {
    count_replicas(partition, 1);
    ordered.push_back(std::move(partition));
  }
  return ordered;
}

void ClusterView::apply_topic(const TopicView& update, ViewChanges& changes) {
  const TopicView* old = topic(update.name);
  SharedVector<PartitionView> partitions = keeps_positions(old, update) ? updated(old, update, changes) : rebuilt(old, update, changes);
  const TopicId id = update.id.is_zero() && old != nullptr ? old->id : update.id;
  TopicViewPtr now;
  if (!partitions.empty()) now = std::make_shared<const TopicView>(TopicView{update.name, id, std::move(partitions)});
  if (old != nullptr || now != nullptr) replace(old, std::move(now));
}

bool ClusterView::is_live_since(BrokerId id, MonoTime time) const {
  const BrokerView* found = broker(id);
  return found != nullptr && (*live_since_)[static_cast<size_t>(found - brokers_->data())] <= time;
}

ClusterViewPtr ClusterView::after(const ClusterUpdate& update, ViewChanges& changes) const {
  auto next = std::make_shared<ClusterView>(*this);
  ++next->revision_;
  next->controller_ = update.controller;
  next->controller_epoch_ = update.controller_epoch;

  if (!update.keeps_brokers && update.brokers != *brokers_) {
    auto brokers = std::make_shared<BrokerViews>(update.brokers);
    std::sort(brokers->begin(), brokers->end(), [](const BrokerView& a, const BrokerView& b) { return a.id < b.id; });
    next->brokers_digest_ = quokka::brokers_digest(*brokers);
    next->brokers_ = std::move(brokers);
    for (const BrokerView& each : *brokers_)
      if (!next->is_live(each.id)) changes.brokers_gone.push_back(each.id);
    for (const BrokerView& each : *next->brokers_)
      if (!is_live(each.id)) changes.brokers_come.push_back(each.id);
  }
  const bool has_same_controller = next->controller_epoch_ == controller_epoch_;
  if (next->brokers_ != brokers_ || !has_same_controller) {
    auto live_since = std::make_shared<std::vector<MonoTime>>();
    for (const BrokerView& each : *next->brokers_) {
      // Kafka's controllers report no registrations, and a new one does not report a restart before its election.
      const BrokerView* before = broker(each.id);
      const bool stays = before != nullptr && before->registration == each.registration && (has_same_controller || each.registration.value >= 0);
      live_since->push_back(stays ? (*live_since_)[static_cast<size_t>(before - brokers_->data())] : update.received_at);
    }
    next->live_since_ = std::move(live_since);
  }

  for (const TopicView& each : update.topics) next->apply_topic(each, changes);
  return next;
}

ViewChanges ViewHolder::apply(const ClusterUpdate& update) {
  ViewChanges changes;
  view_.set(get()->after(update, changes));
  return changes;
}

}  // namespace quokka
