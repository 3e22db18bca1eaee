// The rules of quokka.balance.mode=auto: which brokers count as lost or as new, and when automatic
// repair must stop. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/balance/broker_history.h"
#include "coord/balance/settings.h"
#include "coord/balance/stored_state.h"

namespace quokka {

struct AutomaticVerdict {
  // More than a third of the brokers are offline. That looks like an outage of a network or a site,
  // and the remaining brokers may not have room for everything.
  bool is_stopped = false;
  std::set<BrokerId> failed;  // their offline replicas are to be rebuilt
  // These brokers were not settled, and have been live for long enough to decide about them.
  std::set<BrokerId> newly_settled;
  std::vector<BrokerId> to_fill;  // of those, the ones with far fewer replicas than the others
  std::vector<std::string> notes;
};

// `replicas` is the result of count_replicas().
AutomaticVerdict judge_brokers(const std::map<BrokerId, size_t>& replicas,
                               const BrokerHistory& history, const BalanceIntentions& intentions,
                               const BalancerSettings& settings, MonoTime now);

}  // namespace quokka
