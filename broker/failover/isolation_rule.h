// Decides whether a broker without ZooKeeper counts as isolated. PURE.
#pragma once

#include <vector>

#include "broker/replica/broker_isolation.h"
#include "coord/causes/problem.h"
#include "coord/failover/reachability.h"
#include "coord/view/cluster_view.h"

namespace quokka {

// A minority has probably been replaced, and stays isolated. Any other broker has probably lost a
// peer while ZooKeeper is down: it ignores peers that refuse connections, and serves again after a
// session timeout. ReplacedLeaders owns this object and calls it on the coordination loop.
class IsolationRule {
 public:
  explicit IsolationRule(BrokerId self) : self_(self) {}

  BrokerIsolation update(const Reachability::LostPeers& lost, const BrokerViews& brokers,
                         Duration session_timeout, MonoTime now);

 private:
  const BrokerId self_;
  std::vector<BrokerId> peers_;  // the lost ones that count, in ascending order
  MonoTime grown_at_;
};

// `isolation` must have lost peers.
Problem explain_isolation(BrokerId self, const BrokerIsolation& isolation);

}  // namespace quokka
