// The configs and time limits of the balancer. PURE.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/time.h"

namespace quokka {

// The values of the quokka.balance.* keys, and the state of the broker that overrides them.
struct BalancerSettings {
  bool is_automatic = false;
  Duration failure_timeout = Duration::seconds(1800);
  Duration check_interval = Duration::seconds(30);
  int32_t disk_max_percent = 80;
  int32_t moves_per_broker = 5;
  int64_t throttle = 52'428'800;
  std::vector<std::string> excluded_topics{};
  // ZooKeeper was restored, so the mode, the intentions and the assignments may all be outdated.
  // No move starts, and no broker counts as lost or new.
  bool awaits_restore_confirmation = false;

  bool operator==(const BalancerSettings&) const = default;
};

// How long the balancer waits for a broker that may only be restarting, before it cancels the moves
// to that broker or balances without it. A cancelled or rejected move is retried after this time.
inline constexpr Duration kBalancerWaitMax = Duration::seconds(300);

}  // namespace quokka
