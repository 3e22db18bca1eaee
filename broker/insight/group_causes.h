// Why a group rebalances. PURE.
#pragma once

#include <optional>
#include <string>

#include "broker/group/group_values.h"
#include "coord/causes/problem.h"

namespace quokka {

// A group that rebalances so often within this time does hardly anything else.
inline constexpr Duration kRebalancesCounted = Duration::seconds(600);
inline constexpr size_t kRebalancesMany = 4;

// "consumer-1-029a at /10.0.0.1"
std::string member_text(const std::string& id, const std::string& client_id,
                        const std::string& host);

// Of a classic group. nullopt if there is nothing to say; if somebody asked about this group
// (`is_asked`), its last rebalance is told in any case.
std::optional<Problem> explain(const std::string& group, const GroupDescription& description,
                               WallTime now, bool is_asked);
// The same of a group of the consumer protocol, whose rebalances have no history.
std::optional<Problem> explain(const std::string& group,
                               const ConsumerGroupDescription& description, bool is_asked);

}  // namespace quokka
