#include "coord/balance/broker_history.h"

namespace quokka {

std::map<BrokerId, size_t> count_replicas(const Picture& picture) {
  std::map<BrokerId, size_t> counts;
  for (const auto& [id, broker] : picture.brokers()) counts[id] = 0;
  for (const auto& [name, topic] : picture.topics())
    for (const auto& [index, partition] : topic.partitions)
      for (BrokerId id : partition.assignment.replicas) ++counts[id];
  return counts;
}

bool BrokerHistory::update(const Picture& picture, MonoTime now) {
  bool changed = !changed_at_;
  if (!changed_at_)
    for (const auto& [id, count] : count_replicas(picture)) offline_since_.emplace(id, now);
  std::erase_if(registered_, [&](const auto& known) {
    const LiveBroker* broker = picture.broker(known.first);
    if (broker != nullptr && broker->epoch == known.second.epoch) return false;
    offline_since_.emplace(known.first, now);
    return changed = true;
  });
  for (const auto& [id, broker] : picture.brokers()) {
    const auto [at, is_new] = registered_.emplace(id, Registration{broker.epoch, false, now, {}});
    Registration& known = at->second;
    offline_since_.erase(id);
    const bool is_shutting_down = picture.is_shutting_down(id);
    const bool has_failed_dir = picture.offline_dirs(id) != nullptr;
    changed = changed || is_new || is_shutting_down != known.is_shutting_down ||
              has_failed_dir != known.dir_failed_at.has_value();
    known.is_shutting_down = is_shutting_down;
    if (has_failed_dir)
      known.dir_failed_at = known.dir_failed_at.value_or(now);
    else
      known.dir_failed_at.reset();
  }
  if (picture.suspicions != suspicions_) {
    suspicions_ = picture.suspicions;
    changed = true;
  }
  if (changed) changed_at_ = now;
  return changed;
}

void BrokerHistory::expect(const std::set<BrokerId>& brokers, MonoTime now) {
  for (BrokerId id : brokers)
    if (!registered_.contains(id)) offline_since_.emplace(id, now);
}

Duration BrokerHistory::offline_for(BrokerId id, MonoTime now) const {
  const auto found = offline_since_.find(id);
  return found == offline_since_.end() ? Duration() : now - found->second;
}

Duration BrokerHistory::live_for(BrokerId id, MonoTime now) const {
  const auto found = registered_.find(id);
  return found == registered_.end() ? Duration() : now - found->second.since;
}

std::set<BrokerId> BrokerHistory::failed_for(Duration timeout, MonoTime now) const {
  std::set<BrokerId> failed;
  for (const auto& [id, since] : offline_since_)
    if (now - since >= timeout) failed.insert(id);
  for (const auto& [id, known] : registered_)
    if (known.dir_failed_at && now - *known.dir_failed_at >= timeout) failed.insert(id);
  return failed;
}

}  // namespace quokka
