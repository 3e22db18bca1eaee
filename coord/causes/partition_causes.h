// Why a partition has no leader, lacks replicas, or refuses records with acks=all, and why a topic
// is not deleted. PURE.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/causes/problem.h"
#include "coord/view/cluster_view.h"

namespace quokka {

// An assigned replica that is not in the in-sync set. What only the leader knows is nullopt if the
// leader was not asked.
struct MissingReplica {
  BrokerId broker;
  bool is_registered = true;
  bool has_failed_disk = false;  // the broker said that the log directory of the replica is offline
  std::optional<Duration> silence{};  // since its last fetch from this leader, or since it leads
  std::optional<int64_t> records_behind{};  // nullopt: it has not fetched from this leader
};

// A partition with a leader, and replicas that are not in sync.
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
Problem explain(const UnderReplicated& facts);

// Which of the replicas that `view` has of a partition are not in sync.
std::vector<MissingReplica> missing_replicas(const ClusterView& view,
                                             const PartitionView& partition);

// A partition without a leader that is alive.
Problem explain_offline(const TopicPartition& name, const PartitionView& partition,
                        const ClusterView& view, std::optional<WallTime> since);

struct PendingDeletion {
  std::string topic;
  std::optional<WallTime> since{};
  std::vector<BrokerId> waits_for;  // brokers that have replicas, and are not registered or have a
                                    // failed log directory
  std::vector<BrokerId> unregistered;
};
Problem explain(const PendingDeletion& facts);

}  // namespace quokka
