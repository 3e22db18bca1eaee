// Which brokers are to hold the replicas of partitions, in the JSON of kafka-reassign-partitions,
// and which throttles such moves need. PURE.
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
  std::map<Replica, std::string> directories;  // of the replicas whose directory matters
};

// INVALID_REQUEST says what is missing, empty or there twice.
Result<ReassignmentPlan> parse_reassignment_plan(const std::string& json);
std::string text_of(const ReplicaAssignments& assignments);

// Of {"topics":[{"topic":"orders"}],"version":1}.
Result<std::set<std::string>> parse_topics_to_move(const std::string& json);

// One partition on its way.
struct Move {
  std::set<BrokerId> sources, destinations;
};
using Moves = std::map<TopicPartition, Move>;

// All moves, when `proposed` is started in addition to those under way.
Moves moves_of(Moves under_way, const ReplicaAssignments& proposed,
               const ReplicaAssignments& current);

// The settings of topics that throttle these moves: "0:1,1:2" are the replicas of partitions 0 and
// 1 on brokers 1 and 2.
struct ThrottledReplicaLists {
  std::string leaders, followers;
};
std::map<std::string, ThrottledReplicaLists> throttled_replicas(const Moves& moves);

}  // namespace quokka
