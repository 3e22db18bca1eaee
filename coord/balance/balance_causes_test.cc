#include "coord/balance/balance_causes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quokka::balance_causes_test {
namespace {

using Share = BrokerShareFacts::Share;

std::vector<BrokerShareFacts> shares(int64_t Share::* value, const std::vector<int64_t>& now,
                                     const std::vector<int64_t>& after) {
  std::vector<BrokerShareFacts> brokers(now.size());
  for (size_t i = 0; i < now.size(); ++i) {
    brokers[i].id = BrokerId(static_cast<int32_t>(i) + 1);
    brokers[i].now.*value = now[i];
    brokers[i].after.*value = after[i];
  }
  return brokers;
}

TEST(BalanceCauses, AnEmptyBrokerMakesAClusterLopsided) {
  const auto found = find_lopsidedness(shares(&Share::replicas, {40, 40, 40, 0}, {30, 30, 30, 30}));
  ASSERT_TRUE(found);
  EXPECT_THAT(found->cause, testing::HasSubstr("Broker 4 has 0 replicas, and the mean is 30."));
  EXPECT_THAT(found->advice, testing::HasSubstr("quokka balance"));
}

TEST(BalanceCauses, SmallOrIncurableDifferencesAreNotReported) {
  EXPECT_FALSE(find_lopsidedness({}));
  EXPECT_FALSE(find_lopsidedness(shares(&Share::replicas, {6, 0}, {3, 3})));
  EXPECT_FALSE(find_lopsidedness(shares(&Share::bytes, {90'000'000, 0}, {45'000'000, 45'000'000})));
  EXPECT_FALSE(find_lopsidedness(shares(&Share::replicas, {120, 80}, {100, 100})));
  EXPECT_FALSE(find_lopsidedness(shares(&Share::replicas, {90, 10}, {80, 20})));
}

TEST(BalanceCauses, ABrokerInMaintenanceIsExpectedToLeadNothing) {
  auto brokers = shares(&Share::leaders, {30, 30, 0}, {20, 20, 20});
  EXPECT_TRUE(find_lopsidedness(brokers));
  brokers[2].is_in_maintenance = true;
  EXPECT_FALSE(find_lopsidedness(brokers));
}

TEST(BalanceCauses, WorkThatNeedsAnOperatorIsReported) {
  BalancerFacts facts{.is_paused = true};
  EXPECT_THAT(explain(facts), testing::IsEmpty());
  facts.moves_left = 2;
  facts.stalled = facts.blocked = {{{"orders", PartitionIndex(3)}, "Broker 2 is down."}};
  facts.repair_stop = "Automatic repair has stopped.";
  std::string found;
  for (const Problem& each : explain(facts)) found += each.kind + " " + each.subject + ", ";
  EXPECT_EQ(found,
            "move-stalled orders-3, move-blocked orders-3, balancer-paused cluster, "
            "repair-stopped cluster, ");
}

}  // namespace
}  // namespace quokka::balance_causes_test
