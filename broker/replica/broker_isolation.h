// Describes a broker that cannot learn of a failover, and must assume one. PURE.
#pragma once

#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

// A broker is isolated if it reaches neither ZooKeeper nor a broker that has ZooKeeper. It cannot
// tell whether ZooKeeper is down, or whether the peers that it has lost lead its partitions now.
struct BrokerIsolation {
  // A leader rejects writes if its ISR has one of these brokers. It could not commit them anyway.
  std::vector<BrokerId> lost_peers{};
  bool is_recent = false;    // A peer was lost less than a ZooKeeper session timeout ago.
  bool is_minority = false;  // The lost peers probably have ZooKeeper; see IsolationRule.

  bool operator==(const BrokerIsolation&) const = default;
};

}  // namespace quokka
