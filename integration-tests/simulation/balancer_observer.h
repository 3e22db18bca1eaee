// Follows the balancer through the writes to its two znodes. Observer owns it.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "coord/balance/stored_state.h"
#include "protocol/base/result.h"

namespace quokka::simulation {

class BalancerObserver {
 public:
  // Ignores other znodes. An error means that an invariant is violated.
  Status on_written(const std::string& path, const std::string& json);

  // It has running moves, a throttle, or balancing that is not paused.
  bool is_busy() const;
  // The number of moves that it has started.
  uint64_t moves() const { return started_; }
  const std::set<BrokerId>& decommissioned() const { return intentions_.decommissioned; }
  std::string describe() const;

 private:
  BalanceIntentions intentions_;
  StoredMoves moves_;
  uint64_t started_ = 0;
};

}  // namespace quokka::simulation
