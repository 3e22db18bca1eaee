// The check that every planned move passes: it must not leave its partition less readable or less
// safe, unless the operator has asked for that.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "coord/balance/planner/layout.h"

namespace quokka::planning {

struct Hazard {
  Obstacle obstacle = Obstacle::too_few_brokers;
  std::string message;  // see BlockedMove
};

// The hazard of giving a tiered partition to this broker, for which Layout::can_serve() is false.
Hazard store_hazard(const Layout& layout, int32_t broker);

// Returns why the partition must not get the replicas `after`, of which the first would lead.
std::optional<Hazard> find_hazard(const Layout& layout, uint32_t p, std::span<const Slot> after,
                                  MoveReason reason);

}  // namespace quokka::planning
