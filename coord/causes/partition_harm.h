// Decides how one partition is harmed, and which fault is to blame. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "coord/view/cluster_view.h"

namespace quokka {

// If several faults harm a partition, the first one in this order is blamed.
enum class RootCause : uint8_t {
  broker_down,       // the broker is not registered in ZooKeeper
  broker_suspected,  // it is registered, but its witnesses have lost contact with it
  broker_silent,     // it is registered, but does not respond
  disk_hangs,        // the broker reports that writes hang in the log directory of its replica
  disk_failed,       // the log directory of its replica is offline
  election_pending,  // an in-sync replica could lead, but the controller has not elected it
  replica_behind,    // the broker works, but its replica is not in the ISR
  reassignment,      // a new replica is being copied
};

// The worst harm comes first.
enum class Harm : uint8_t {
  offline,
  leader_silent,
  under_min_isr,
  follower_silent,  // a follower in the ISR does not respond, so acks=all waits for it
  under_replicated,
};

struct PartitionHarm {
  Harm harm = Harm::offline;
  RootCause cause = RootCause::broker_down;
  std::vector<BrokerId> brokers;  // the brokers that have this fault
};

// `silent` has the registered brokers whose replica does not respond, each with its fault. Returns
// nullopt for a healthy partition. The metadata does not show reassignments, so their replicas are
// reported as replica_behind.
std::optional<PartitionHarm> harm_of(const ClusterView& view, const PartitionView& partition,
                                     int32_t min_insync_replicas,
                                     const std::map<BrokerId, RootCause>& silent);

}  // namespace quokka
