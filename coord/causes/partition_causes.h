// Explains why a partition is offline, is under-replicated or rejects records with acks=all, and
// why the deletion of a topic is stuck. PURE.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/causes/problem.h"
#include "coord/view/cluster_view.h"
#include "coord/view/suspicions.h"

namespace quokka {

// Returns the advice for brokers that have replicas and are not registered.
std::string start_or_decommission(const std::vector<BrokerId>& brokers);

// An assigned replica that is not in the ISR. The optional fields come from the leader, and are
// nullopt if the leader was not queried.
struct MissingReplica {
  BrokerId broker;
  bool is_registered = true;
  bool has_failed_disk = false;       // the broker reported the replica's log directory as offline
  std::optional<Duration> silence{};  // time since its last fetch, or since this leader's election
  std::optional<int64_t> records_behind{};  // nullopt: it has not fetched from this leader
  bool has_full_disk = false;
  const Suspect* suspect = nullptr;  // set if a suspicion covers the replica
  bool is_distrusted = false;        // see PartitionView::distrusted
  bool is_cut = false;               // from the leader
};

// A partition that has a leader and out-of-sync replicas.
struct UnderReplicated {
  TopicPartition partition;
  BrokerId leader;
  size_t in_sync = 0;
  int32_t min_insync_replicas = 1;
  bool is_reassigning = false;  // replicas are being added or removed
  std::optional<WallTime> since{};
  std::vector<MissingReplica> missing;
};
// A follower that has not fetched for this long is called silent.
inline constexpr Duration kSilentAfter = Duration::seconds(5);
// A replication throttle makes a new replica pause for minutes between fetches.
inline constexpr Duration kSilentInReassignmentAfter = Duration::seconds(600);
Problem explain(const UnderReplicated& facts);

// Returns the replicas of the partition that are not in its ISR, according to `view`.
std::vector<MissingReplica> missing_replicas(const ClusterView& view,
                                             const PartitionView& partition);

// Explains a partition that has no live leader.
Problem explain_offline(const TopicPartition& name, const PartitionView& partition,
                        const ClusterView& view, std::optional<WallTime> since);

struct PendingDeletion {
  std::string topic;
  std::optional<WallTime> since{};
  // Brokers that host replicas, and are unregistered or have a failed log directory.
  std::vector<BrokerId> waits_for;
  std::vector<BrokerId> unregistered;
  std::string blocking_znode{};  // It is set if the replicas are gone, and the znodes are not.
};
Problem explain(const PendingDeletion& facts);

}  // namespace quokka
