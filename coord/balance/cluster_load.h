// The input of the planner: the brokers and partitions of a cluster with their sizes and rates.
// These are plain values. A size or rate that is not known is 0, so that a plan needs no history.
// PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

struct LogDirLoad {
  std::string path;
  // Of the volume, which several directories may share. -1 if the broker does not report them.
  int64_t total_bytes = -1;
  int64_t free_bytes = -1;
  bool is_offline = false;
};

struct BrokerLoad {
  BrokerId id;
  std::optional<std::string> rack;  // unknown for a broker that is not live
  bool is_live = true;              // registered and not shutting down
  bool is_decommissioned = false;   // all its replicas must leave, also those of excluded topics
  // It has been offline for too long, or one of its log directories has. Its offline replicas are
  // rebuilt elsewhere, except those of excluded topics.
  bool has_lost_replicas = false;
  bool can_move_between_dirs = false;  // it can throttle such moves for the balancer
  bool can_use_store = true;           // false if its access to the object store is not known
  std::vector<LogDirLoad> dirs;        // empty if it has not reported them
};

struct TopicLoad {
  std::string name;
  // It moves only for a decommission or a change of its replication factor.
  bool is_excluded = false;
  int32_t wanted_replication_factor = 0;  // 0: it stays as it is
  int32_t min_insync_replicas = 1;        // the replication factor is not lowered below it
  bool is_tiered = false;
};

struct ReplicaLoad {
  BrokerId broker;
  int16_t dir = -1;  // the index in BrokerLoad::dirs, or -1 if it is not known
  // The directory that it is moving to, or -1.
  int16_t future_dir = -1;
  bool is_in_sync = true;
  bool is_offline = false;  // its broker is not registered, or its log directory has failed
  // A reassignment that is in progress adds or removes it.
  bool is_adding = false;
  bool is_removing = false;
  int64_t bytes = 0;  // on its disk now, which for an adding replica is less than the partition's
};

// Why the planner must leave a partition alone.
enum class PartitionHold : uint8_t {
  none,
  // The balancer's own reassignment is in progress, or a cancelled one retains a replica. The
  // planner may change its target, but only to replace a replica that must leave.
  own_move,
  manual_move,  // somebody else's reassignment is in progress
  cancelled,    // an operator has recently cancelled the balancer's reassignment
  deleting,     // its topic is being deleted
};

struct PartitionLoad {
  uint32_t topic = 0;  // the index in ClusterLoad::topics
  PartitionIndex index;
  BrokerId leader;  // -1 if it has none
  PartitionHold hold = PartitionHold::none;
  // In the order of the assignment. During a reassignment the target comes first.
  std::vector<ReplicaLoad> replicas;
  int64_t bytes = 0;  // the size of a complete replica
  // Bytes per second. Every replica receives `bytes_in`, and the leader sends `bytes_out` to
  // consumers.
  int64_t bytes_in = 0;
  int64_t bytes_out = 0;
  // Brokers from which the balancer has recently removed this partition. Only a replica that must
  // leave may go to one of them.
  std::vector<BrokerId> recently_left;
};

struct ClusterLoad {
  // Ascending by id. It includes every broker that a replica names.
  std::vector<BrokerLoad> brokers;
  std::vector<TopicLoad> topics;
  std::vector<PartitionLoad> partitions;  // those of one topic are adjacent
};

}  // namespace quokka
