#include "coord/state_change/observed_changes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

bool is_among(const std::vector<BrokerId>& brokers, BrokerId id) {
  return std::ranges::contains(brokers, id);
}

std::string inferred_cause(const StateChange& change, const PartitionView& now,
                           const ClusterView& view) {
  if (change.kind == StateChange::Kind::unclean_election) return "no in-sync replica is available";
  if (change.leader_before.value < 0 && change.leader.value >= 0)
    return available_again_cause(change.leader);
  std::vector<std::string> causes;
  for (const BrokerId id : demoted_brokers(change)) {
    const std::string broker = "broker " + std::to_string(id.value);
    // Kafka also lists the replicas of a broker that is shutting down as offline.
    if (!view.is_live(id))
      causes.push_back(session_ended_cause(id));
    else if (is_among(now.offline_replicas, id))
      causes.push_back("controlled shutdown of " + broker + ", or " +
                       log_directory_failed_cause(id));
    else if (!is_among(now.replicas, id))
      causes.push_back("a reassignment removed " + broker);
    else if (!is_among(now.isr, id) || now.leader.value < 0)
      causes.push_back("probably a reassignment or a restart of " + broker);
  }
  if (!causes.empty()) return joined(causes, ", and ");
  const bool is_preferred = !now.replicas.empty() && now.leader == now.replicas.front();
  return is_preferred ? "preferred leader election or reassignment" : "probably a reassignment";
}

}  // namespace

std::vector<StateChange> observed_changes(const ClusterView& before, const ClusterView& after,
                                          const std::vector<TopicPartition>& partitions,
                                          BrokerId self) {
  std::vector<StateChange> changes;
  for (const TopicPartition& tp : partitions) {
    const PartitionView* old = before.partition(tp);
    const PartitionView* now = after.partition(tp);
    if (old == nullptr || now == nullptr) continue;
    if (!is_among(old->replicas, self) && !is_among(now->replicas, self)) continue;
    // Only the controller raises the leader epoch.
    if (now->leader_epoch <= old->leader_epoch) continue;
    if (now->leader == old->leader && std::ranges::is_permutation(now->isr, old->isr)) continue;
    if (before.topic(tp.topic)->id != after.topic(tp.topic)->id) continue;
    StateChange change{tp, old->leader, now->leader, old->isr, now->isr};
    // An unclean election leaves the new leader alone in the ISR.
    if (now->leader.value >= 0 && now->isr.size() == 1 && !old->isr.empty() &&
        !is_among(old->isr, now->leader))
      change.kind = StateChange::Kind::unclean_election;
    change.cause = inferred_cause(change, *now, after);
    change.details = "Leader epoch: " + std::to_string(now->leader_epoch.value) +
                     ". The controller, broker " + std::to_string(after.controller().value) +
                     ", made this change.";
    changes.push_back(std::move(change));
  }
  return changes;
}

}  // namespace quokka
