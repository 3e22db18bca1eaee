#include "broker/failover/isolation_rule.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quokka::isolation_rule_test {
namespace {

// Each letter of `racks` is a broker, counted from 0, and k runs Kafka. Returns for how long broker
// 0 is isolated.
std::string isolation(const std::string& racks, const std::vector<int>& lost_ids, bool is_refused) {
  BrokerViews brokers;
  for (const char rack : racks)
    brokers.push_back({BrokerId(static_cast<int>(brokers.size())), {}, std::string(1, rack)});
  Reachability::LostPeers lost;
  for (const int id : lost_ids) lost.all.emplace_back(id);
  if (!is_refused) lost.silent = lost.all;
  constexpr Duration kTimeout = Duration::seconds(18);
  for (const BrokerView& each : brokers)
    if (each.id.value > 0 && each.rack != "k" && !std::ranges::contains(lost.all, each.id))
      lost.reached.push_back(each.id);
  IsolationRule rule(BrokerId(0));
  const BrokerIsolation first = rule.update(lost, brokers, kTimeout, MonoTime());
  const BrokerIsolation later = rule.update(lost, brokers, kTimeout, MonoTime() + kTimeout);
  EXPECT_FALSE(later.is_recent);
  EXPECT_EQ(rule.update({}, brokers, kTimeout, MonoTime() + kTimeout), BrokerIsolation());
  EXPECT_EQ(rule.update(lost, brokers, kTimeout, MonoTime() + kTimeout), first);
  if (first.lost_peers.empty()) return "none";
  return later.lost_peers.empty() ? "limited" : "lasting";
}

TEST(IsolationRuleTest, AMinorityOfBrokersOrRacksStaysIsolated) {
  for (const bool is_refused : {false, true}) {
    EXPECT_EQ(isolation("aaaaa", {2, 3, 4}, is_refused), "lasting");
    EXPECT_EQ(isolation("aaabc", {3, 4}, is_refused), "lasting");
    EXPECT_EQ(isolation("aaakk", {1, 2}, is_refused), "lasting");
    EXPECT_EQ(isolation("aa", {1}, is_refused), is_refused ? "none" : "lasting");
  }
}

TEST(IsolationRuleTest, AMajorityAssumesThatZookeeperIsDown) {
  EXPECT_EQ(isolation("aabcc", {3, 4}, false), "limited");
  EXPECT_EQ(isolation("aabcc", {3, 4}, true), "none");
  EXPECT_EQ(isolation("aabcc", {}, false), "none");
}

TEST(IsolationRuleTest, EachFurtherLossRestartsTheSessionTimeout) {
  constexpr Duration kTimeout = Duration::seconds(18);
  const std::vector one{BrokerId(1)}, two{BrokerId(1), BrokerId(2)};
  IsolationRule rule(BrokerId(0));
  EXPECT_TRUE(rule.update({one, one, {BrokerId(2)}}, {}, kTimeout, MonoTime()).is_recent);
  EXPECT_TRUE(rule.update({two, two, {}}, {}, kTimeout, MonoTime() + kTimeout).is_recent);
}

}  // namespace
}  // namespace quokka::isolation_rule_test
