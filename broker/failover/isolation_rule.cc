#include "broker/failover/isolation_rule.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

namespace quokka {
namespace {

bool leaves_minority(const std::vector<BrokerId>& lost, const BrokerViews& brokers) {
  if (lost.empty()) return false;
  std::set<std::optional<std::string>> racks, reached;
  for (const BrokerView& each : brokers) {
    racks.insert(each.rack);
    if (std::ranges::count(lost, each.id) == 0) reached.insert(each.rack);
  }
  return lost.size() * 2 >= brokers.size() || reached.size() * 2 < racks.size();
}

}  // namespace

BrokerIsolation IsolationRule::update(const Reachability::LostPeers& lost,
                                      const BrokerViews& brokers, Duration session_timeout,
                                      MonoTime now) {
  const bool is_minority = leaves_minority(lost.all, brokers);
  if (!is_minority && lost.silent.empty()) {
    since_.reset();
    return {};
  }
  since_ = since_.value_or(now);
  const bool is_recent = now - *since_ < session_timeout;
  if (!is_minority && !is_recent) return {};
  return {is_minority ? lost.all : lost.silent, is_recent, is_minority};
}

Problem explain_isolation(BrokerId self, const BrokerIsolation& isolation) {
  return {
      "broker-isolated",
      Severity::error,
      brokers_text({self}),
      std::nullopt,
      fmt::format("Broker {} is isolated: it reaches neither ZooKeeper nor {}, and may have been "
                  "replaced. It rejects writes to partitions that have an in-sync replica there.",
                  self.value, brokers_text(isolation.lost_peers)),
      "Check ZooKeeper and the network of this broker's rack. Its metadata may be stale, so run "
      "`quokka explain` against a broker in another rack too."};
}

}  // namespace quokka
