// Decides whether a leader that cannot learn of a failover must assume one. PURE.
#pragma once

#include <algorithm>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

// A broker is isolated if it reaches neither ZooKeeper nor a broker that has ZooKeeper. It cannot
// tell whether ZooKeeper is down, or whether its silent peers have taken over its leaderships.
struct BrokerIsolation {
  std::vector<BrokerId> silent_peers{};  // It is empty if the broker is not isolated.
  bool is_recent = false;                // It began less than a ZooKeeper session timeout ago.

  // Returns true if a leader with this ISR must reject writes. It could not commit them anyway. If
  // some followers respond, ZooKeeper is probably down, so acks=1 resumes after a while.
  bool blocks(const std::vector<BrokerId>& isr) const {
    const auto silent = std::ranges::count_if(
        isr, [this](BrokerId id) { return std::ranges::count(silent_peers, id) > 0; });
    return silent > 0 && (is_recent || silent == std::ssize(isr) - 1);
  }
  bool operator==(const BrokerIsolation&) const = default;
};

}  // namespace quokka
