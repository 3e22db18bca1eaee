// Explains why a group rebalances. PURE.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/causes/problem.h"

namespace quokka {

// A group with kRebalancesMany rebalances within kRebalancesCounted makes hardly any progress.
inline constexpr Duration kRebalancesCounted = Duration::seconds(600);
inline constexpr size_t kRebalancesMany = 4;

// "consumer-1-029a at /10.0.0.1"
std::string member_text(const std::string& id, const std::string& client_id,
                        const std::string& host);

struct ClassicGroupFacts {
  struct Rebalance {
    WallTime began;
    std::string reason;
    bool has_ended = false;
  };
  std::string group;
  std::string state;                  // Kafka's name: "Stable"
  std::vector<Rebalance> rebalances;  // the latest ones, oldest first
  // The members, as member_text(), for which a rebalance in progress waits. It waits for their
  // JoinGroup if `is_joining`, and otherwise for their SyncGroup.
  std::vector<std::string> awaited;
  bool is_joining = false;
};
// nullopt if there is nothing to report. If the question names this group (`is_asked`), its last
// rebalance is always reported.
std::optional<Problem> explain(const ClassicGroupFacts& facts, WallTime now, bool is_asked);

// A group of the consumer protocol (KIP-848) has no history of rebalances.
struct ConsumerGroupFacts {
  std::string group;
  std::string state;
  std::vector<std::string> revoking;     // members that must still revoke partitions
  std::vector<std::string> unconfirmed;  // other members that are not at the assignment epoch yet
};
std::optional<Problem> explain(const ConsumerGroupFacts& facts, bool is_asked);

}  // namespace quokka
