// The content of the balancer's two znodes, which only the controller writes. Kafka ignores them,
// and its ACL migration covers everything below /cluster. The plan is not stored: a new controller
// plans again from the intentions, and counts the moves that are in progress. PURE.
#pragma once

#include <compare>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "coord/balance/plan.h"

namespace quokka {

// Every broker watches this znode, so it changes only when work begins or ends.
inline constexpr std::string_view kBalanceIntentionsPath = "/cluster/quokka_balance";
// This one changes with every move, and only the next controller reads it.
inline constexpr std::string_view kBalanceMovesPath = "/cluster/quokka_balance_moves";

struct ReplicationFactorChange {
  std::vector<std::string> topic_patterns;
  int32_t replication_factor = 0;
  // The zxid that created the newest topic when the command was given. Later topics do not change.
  int64_t newest_topic = -1;

  bool operator==(const ReplicationFactorChange&) const = default;
};

struct BalanceIntentions {
  int32_t version = 1;
  std::set<BrokerId> decommissioned;
  std::set<BrokerId> maintenance;
  bool is_paused = false;
  // The brokers that were live when balancing began. It is empty unless balancing is in progress.
  std::set<BrokerId> evening_out;
  bool is_filling = false;  // the mode `auto` began that balancing, for a new broker
  // The unfinished changes. If several match a topic, the last one applies.
  std::vector<ReplicationFactorChange> replication_factors;
  // For the mode `auto`: the brokers that are not new any more, and those whose replicas it has
  // rebuilt elsewhere.
  std::set<BrokerId> settled;
  std::set<BrokerId> lost;
  int64_t requested_throttle = 0;  // BalanceCommand::throttle
  // The rate that the brokers apply, in bytes per second. It is 0 while nothing moves.
  int64_t throttle = 0;

  bool operator==(const BalanceIntentions&) const = default;
};

// A move that the balancer has started or is about to start. The fields are those of MoveReport.
struct StoredMove {
  TopicPartition partition;
  MoveReason reason = MoveReason::balance;
  std::vector<BrokerId> from{}, to{};
  std::string from_dir{}, to_dir{};
  int64_t bytes = 0;
  // The new replicas on brokers that lack the balancer's throttle, and so need Kafka's.
  std::vector<BrokerId> kafka_brokers{};

  bool is_between_dirs() const { return !to_dir.empty(); }
  bool operator==(const StoredMove&) const = default;
};

// A dynamic config that the balancer has set and must remove: either the broker's
// follower.replication.throttled.rate, or one entry of a topic's
// follower.replication.throttled.replicas.
struct KafkaThrottle {
  BrokerId broker;
  int64_t rate = 0;  // 0 for an entry of a topic
  TopicPartition partition{};

  auto operator<=>(const KafkaThrottle&) const = default;
};

struct StoredMoves {
  int32_t version = 1;
  std::vector<StoredMove> moves;
  std::set<KafkaThrottle> kafka_throttles;

  bool operator==(const StoredMoves&) const = default;
};

}  // namespace quokka
