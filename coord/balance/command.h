// A command to the balancer, as the tools send it to the controller. PURE.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

enum class BalanceAction : uint8_t {
  balance,
  decommission,
  maintenance,
  replication_factor,
  pause,
  resume,
  cancel,
};

struct BalanceCommand {
  BalanceAction action = BalanceAction::balance;
  bool execute = false;  // otherwise the controller only plans
  // For decommission and maintenance.
  std::vector<BrokerId> brokers{};
  bool undo = false;
  // For replication_factor: Java regular expressions, each of which must match a whole topic name.
  std::vector<std::string> topic_patterns{};
  int32_t replication_factor = 0;
  // Bytes per second for each broker, until the balancer is idle again. 0 keeps the current rate.
  int64_t throttle = 0;

  bool operator==(const BalanceCommand&) const = default;
};

}  // namespace quokka
