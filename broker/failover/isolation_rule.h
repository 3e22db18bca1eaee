// Decides whether a broker without ZooKeeper counts as isolated. PURE.
#pragma once

#include <optional>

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
  BrokerIsolation update(const Reachability::LostPeers& lost, const BrokerViews& brokers,
                         Duration session_timeout, MonoTime now);

 private:
  std::optional<MonoTime> since_;
};

// `isolation` must have lost peers.
Problem explain_isolation(BrokerId self, const BrokerIsolation& isolation);

}  // namespace quokka
