// Parses and writes the JSON replica assignments of kafka-reassign-partitions, and computes the
// throttles that a reassignment needs. PURE.
//
//   {"version":1,"partitions":[
//     {"topic":"orders","partition":0,"replicas":[1,2],"log_dirs":["any","/data/2"]}]}
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

using ReplicaAssignments = std::map<TopicPartition, std::vector<BrokerId>>;

struct Replica {
  BrokerId broker;
  TopicPartition partition;

  auto operator<=>(const Replica&) const = default;
  std::string str() const { return partition.str() + "-" + std::to_string(broker.value); }
};

struct ReassignmentPlan {
  ReplicaAssignments replicas;
  std::map<Replica, std::string> directories;  // only the replicas whose directory is not "any"
};

// An INVALID_REQUEST error names the missing, empty or duplicate entry.
Result<ReassignmentPlan> parse_reassignment_plan(const std::string& json);
std::string text_of(const ReplicaAssignments& assignments);

// Parses {"topics":[{"topic":"orders"}],"version":1}.
Result<std::set<std::string>> parse_topics_to_move(const std::string& json);

// The reassignment of one partition.
struct Move {
  std::set<BrokerId> sources, destinations;
};
using Moves = std::map<TopicPartition, Move>;

// Returns all moves that will be in progress once `proposed` is added to the current ones.
Moves moves_of(Moves under_way, const ReplicaAssignments& proposed,
               const ReplicaAssignments& current);

// The values of the topic configs that throttle these moves. For example, "0:1,1:2" stands for
// partition 0 on broker 1 and partition 1 on broker 2.
struct ThrottledReplicaLists {
  std::string leaders, followers;
};
std::map<std::string, ThrottledReplicaLists> throttled_replicas(const Moves& moves);

}  // namespace quokka
