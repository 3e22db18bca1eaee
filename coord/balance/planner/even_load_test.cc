// The figures that evening out must reach, over many seeds.
#include <gtest/gtest.h>

#include <algorithm>

#include "coord/balance/planner/testing/model_cluster.h"

namespace quokka::planning {
namespace even_load_test {
namespace {

constexpr PlanGoals kEvenOut{.even_out = true};

double mean_of(const std::vector<BrokerShare>& shares, int64_t BrokerShare::* field) {
  double total = 0;
  for (const BrokerShare& share : shares) total += static_cast<double>(share.*field);
  return total / static_cast<double>(shares.size());
}

void expect_even(const std::vector<BrokerShare>& shares, int64_t BrokerShare::* field) {
  const double mean = mean_of(shares, field);
  for (const BrokerShare& share : shares)
    EXPECT_NEAR(static_cast<double>(share.*field), mean, std::max(mean / 10, 1.0));
}

// Applies one plan, which must leave the cluster even and at rest.
BalancePlan even_out(ModelCluster& cluster) {
  BalancePlan plan = plan_moves(cluster, kEvenOut);
  cluster.apply(plan);
  EXPECT_EQ(plan.shares_after, current_shares(cluster));
  expect_even(plan.shares_after, &BrokerShare::bytes);
  expect_even(plan.shares_after, &BrokerShare::replicas);
  expect_even(plan.shares_after, &BrokerShare::leaders);
  EXPECT_EQ(plan_moves(cluster, kEvenOut).moves.size(), 0U);
  return plan;
}

// The seed also chooses the skew, the empty partitions and whether there is traffic.
ModelCluster filled_cluster(int brokers, int factor, uint32_t seed) {
  std::mt19937 random(seed);
  ModelCluster cluster(brokers);
  for (int topic = 0; topic < 4; ++topic)
    cluster.add_spread_topic(18, factor, brokers, (50 + 50 * topic) * kMiB, seed % 3 * 0.5, random);
  if (seed % 2 == 0)
    cluster.add_spread_topic(50, seed % 4 == 0 ? 1 : factor, brokers, 0, 0, random);
  if (seed % 5 < 2)
    for (PartitionLoad& partition : cluster.partitions)
      partition.bytes_in = partition.bytes_out = partition.bytes / 600;
  return cluster;
}

TEST(EvenLoadTest, AFourthBrokerCostsLittleMoreThanTheLeastPossible) {
  for (const int factor : {1, 3})
    for (uint32_t seed = 0; seed < 30; ++seed) {
      SCOPED_TRACE(testing::Message() << "factor " << factor << ", seed " << seed);
      ModelCluster cluster = filled_cluster(3, factor, seed);
      cluster.add_brokers(1);
      const std::vector<BrokerShare> before = current_shares(cluster);
      const double mean = mean_of(before, &BrokerShare::bytes);
      double must_arrive = 0, must_leave = 0;
      for (const BrokerShare& share : before) {
        must_arrive += std::max(0.9 * mean - static_cast<double>(share.bytes), 0.0);
        must_leave += std::max(static_cast<double>(share.bytes) - 1.1 * mean, 0.0);
      }
      // The lower bound ignores replica counts and that partitions cannot be split. The planner
      // misses 1.2 times that bound for a few very unequal partitions with one replica.
      const double ratio_max = factor == 1 && seed % 3 == 2 ? 1.5 : 1.2;
      EXPECT_LE(static_cast<double>(copied_bytes(even_out(cluster))),
                ratio_max * std::max(must_arrive, must_leave));
    }
}

TEST(EvenLoadTest, GrowsFromOneBrokerToThreeToFive) {
  for (uint32_t seed = 0; seed < 10; ++seed) {
    SCOPED_TRACE(seed);
    ModelCluster cluster = filled_cluster(1, 1, seed);
    cluster.add_brokers(2);
    even_out(cluster);
    for (TopicLoad& topic : cluster.topics) topic.wanted_replication_factor = 3;
    even_out(cluster);
    cluster.add_brokers(2);
    even_out(cluster);
  }
}

TEST(EvenLoadTest, SmallDifferencesCauseNoMove) {
  ModelCluster cluster(2);
  for (int i = 0; i < 4; ++i) cluster.add_partition({0}, 100'000).bytes_in = 2000;
  for (int i = 0; i < 4; ++i) cluster.add_partition({1});
  EXPECT_TRUE(plan_moves(cluster, kEvenOut).moves.empty());
}

TEST(EvenLoadTest, SwapsHotPartitionsForColdOnes) {
  ModelCluster cluster(3);
  for (int i = 0; i < 18; ++i)
    cluster.add_partition({i % 3}, 10 * kMiB).bytes_in = i % 3 ? 0 : kMiB;
  expect_even(even_out(cluster).shares_after, &BrokerShare::traffic);
}

TEST(EvenLoadTest, EvensLeadersAndTheirReadsByReordering) {
  ModelCluster cluster(3);
  for (int i = 0; i < 18; ++i) cluster.add_partition({0, 1, 2}, kMiB).bytes_out = i < 6 ? kMiB : 0;
  const BalancePlan plan = even_out(cluster);
  expect_even(plan.shares_after, &BrokerShare::traffic);
  for (const PlannedMove& move : plan.moves) EXPECT_EQ(move.reason, MoveReason::leader);
}

TEST(EvenLoadTest, ElectsAPreferredLeaderThatDoesNotLead) {
  ModelCluster cluster(2);
  cluster.add_partition({0, 1});
  cluster.add_partition({1, 0}).leader = BrokerId(0);
  const BalancePlan plan = plan_moves(cluster, kEvenOut);
  ASSERT_EQ(plan.moves.size(), 1U);
  EXPECT_EQ(plan.moves[0].from, plan.moves[0].to);
}

TEST(EvenLoadTest, AcceptsTheSharesThatRacksForce) {
  std::mt19937 random(1);
  ModelCluster cluster(4, 3);
  cluster.add_spread_topic(60, 3, 3, 10 * kMiB, 0, random);
  cluster.apply(plan_moves(cluster, kEvenOut));
  const std::vector<BrokerShare> shares = current_shares(cluster);
  expect_even({shares[0], shares[3]}, &BrokerShare::bytes);
  EXPECT_EQ(shares[1].replicas, 60);
  EXPECT_TRUE(plan_moves(cluster, kEvenOut).moves.empty());
}

TEST(EvenLoadTest, FillsABrokerOnASharedVolumeAboveTheLimit) {
  ModelCluster cluster = filled_cluster(3, 3, 1);
  cluster.add_brokers(1);
  for (BrokerLoad& broker : cluster.brokers) broker.dirs = {{"/a", 200'000 * kMiB, 30'000 * kMiB}};
  even_out(cluster);
}

TEST(EvenLoadTest, EvensLogDirectoriesByCapacity) {
  ModelCluster cluster(1);
  cluster.brokers[0].can_move_between_dirs = true;
  cluster.brokers[0].dirs = {{"/a", 3000 * kMiB, 2600 * kMiB}, {"/b", 1000 * kMiB, 1000 * kMiB}};
  for (int i = 0; i < 8; ++i) cluster.add_partition({0}, 50 * kMiB).replicas[0].dir = 0;
  EXPECT_EQ(even_out(cluster).dir_moves.size(), 2U);
  EXPECT_TRUE(plan_moves(cluster, kEvenOut).dir_moves.empty());
}

}  // namespace
}  // namespace even_load_test
}  // namespace quokka::planning
