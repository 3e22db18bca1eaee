// The output of the planner: the moves, and the partitions that should move but cannot. PURE.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

// In the order of urgency. A move that serves several reasons has the first of them.
enum class MoveReason : uint8_t {
  repair,  // a lost replica is rebuilt
  decommission,
  replication_factor,
  disk_full,
  rack,
  balance,
  leader,  // only the order of the replicas or the leader changes
};
std::string_view name(MoveReason reason);  // "replication-factor"
// The balancer's work is not finished until such moves are.
constexpr bool is_mandatory(MoveReason reason) { return reason <= MoveReason::replication_factor; }

struct ReplicaDirectory {
  BrokerId broker;
  std::string path;

  bool operator==(const ReplicaDirectory&) const = default;
};

// One reassignment, followed by a preferred leader election. If `from` equals `to`, only the
// election is needed.
struct PlannedMove {
  TopicPartition partition;
  // For a partition with PartitionHold::own_move, `from` is the target of that reassignment.
  std::vector<BrokerId> from, to;
  MoveReason reason = MoveReason::balance;
  int64_t bytes = 0;     // to copy, for all new replicas together
  int64_t bytes_in = 0;  // the partition's write rate
  // The log directories for new replicas on brokers that have several.
  std::vector<ReplicaDirectory> directories{};

  bool operator==(const PlannedMove&) const = default;
};

// A move between two log directories of one broker. Its partition has no PlannedMove that adds or
// removes this replica.
struct PlannedDirMove {
  TopicPartition partition;
  BrokerId broker;
  std::string from, to;
  MoveReason reason = MoveReason::balance;
  int64_t bytes = 0;

  bool operator==(const PlannedDirMove&) const = default;
};

enum class Obstacle : uint8_t {
  too_few_brokers,
  too_few_racks,
  no_space,
  no_leader,        // no replica can be copied from, for example because the only one is offline
  replica_offline,  // a replica that stays is offline, so the reassignment could not complete
  min_insync_replicas,
  manual_move,
  cancelled,
  deleting,  // only in the reports of earlier releases
};
std::string_view name(Obstacle obstacle);  // "too-few-brokers"

struct BlockedMove {
  TopicPartition partition;
  MoveReason reason = MoveReason::balance;  // why it should move
  Obstacle obstacle = Obstacle::too_few_brokers;
  std::string message;  // sentences that name the cause and the remedy

  bool operator==(const BlockedMove&) const = default;
};

struct BrokerShare {
  int64_t replicas = 0;
  int64_t leaders = 0;
  int64_t bytes = 0;
  // Bytes per second: the writes to all its replicas, and the reads of consumers from those that it
  // leads.
  int64_t traffic = 0;

  bool operator==(const BrokerShare&) const = default;
};

struct BalancePlan {
  // A partition has at most one move. The most urgent come first.
  std::vector<PlannedMove> moves;
  std::vector<PlannedDirMove> dir_moves;
  std::vector<BlockedMove> blocked;
  // In the order of ClusterLoad::brokers, once the moves in progress and the planned ones are
  // complete.
  std::vector<BrokerShare> shares_after;
};

}  // namespace quokka
