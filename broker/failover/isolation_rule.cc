#include "broker/failover/isolation_rule.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

namespace quokka {
namespace {

bool is_in_minority(BrokerId self, const Reachability::LostPeers& lost,
                    const BrokerViews& brokers) {
  if (lost.all.empty()) return false;
  std::set<std::optional<std::string>> racks, reached_racks;
  for (const BrokerView& each : brokers) {
    const bool is_reached = each.id == self || std::ranges::contains(lost.reached, each.id);
    if (is_reached) reached_racks.insert(each.rack);
    if (is_reached || std::ranges::contains(lost.all, each.id)) racks.insert(each.rack);
  }
  const size_t reached = lost.reached.size() + 1;
  return lost.all.size() > reached || lost.silent.size() >= reached ||
         reached_racks.size() * 2 < racks.size();
}

}  // namespace

BrokerIsolation IsolationRule::update(const Reachability::LostPeers& lost,
                                      const BrokerViews& brokers, Duration session_timeout,
                                      MonoTime now) {
  const bool is_minority = is_in_minority(self_, lost, brokers);
  const std::vector<BrokerId>& peers = is_minority ? lost.all : lost.silent;
  if (!std::ranges::includes(peers_, peers)) grown_at_ = now;
  peers_ = peers;
  const bool is_recent = now - grown_at_ < session_timeout;
  if (peers.empty() || !(is_minority || is_recent)) return {};
  return {peers, is_recent, is_minority};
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
