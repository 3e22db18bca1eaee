// Explains the partitions that depend on a broker which is registered, but reported as failed.
// PURE.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "coord/causes/problem.h"
#include "coord/view/cluster_view.h"
#include "coord/view/suspicions.h"

namespace quokka {

// The failure reports that a broker has read. They show more than BrokerView::is_suspected: hung
// disks, and the reports on which the controller does not act.
struct AccusedBrokers {
  std::map<BrokerId, Suspect> suspects{};
  bool are_too_many = false;         // if true, the controller moves the work of no suspect
  std::set<BrokerId> unconfirmed{};  // only one witness has lost contact with each of these
  Cuts cuts{};

  // Returns nullptr unless a suspicion covers the broker's replica of the partition.
  const Suspect* suspect_of(BrokerId id, const TopicPartition& partition) const;
  bool is_unreachable(BrokerId id) const;
};

// Returns false if the broker is down or suspected, so that a request to it would probably fail.
bool is_worth_asking(const ClusterView& view, BrokerId id);

// "Broker 3 is suspected to have failed: it refuses connections from brokers 1 and 2."
std::string suspicion_text(BrokerId id, const Suspect& suspect);
std::string suspicion_advice(BrokerId id, const Suspect& suspect);

// Explains a partition whose leader or in-sync follower is suspected, and returns nullopt for any
// other. The leader must be live.
std::optional<Problem> explain_suspect_in_sync(const TopicPartition& name,
                                               const PartitionView& partition,
                                               const AccusedBrokers& accused);

}  // namespace quokka
