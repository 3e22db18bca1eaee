// The ways in which other balancers have failed (B6 to B18), and the rules of required moves.
#include <gtest/gtest.h>

#include <algorithm>

#include "coord/balance/planner/testing/model_cluster.h"

namespace quokka::planning {
namespace failure_modes_test {
namespace {

constexpr PlanGoals kAllGoals{.repair_racks = true, .relieve_disks = true, .even_out = true};

// The sorted ids of the target, such as "012".
std::string target_of(const PlannedMove& move) {
  std::string ids;
  for (const BrokerId broker : move.to) ids += std::to_string(broker.value);
  std::sort(ids.begin(), ids.end());
  return ids;
}

// For example "0:012 1:no-leader": the moves and then the obstacles, by partition index.
std::string summary(const BalancePlan& plan) {
  std::string text;
  const auto add = [&](const TopicPartition& partition, std::string_view outcome) {
    if (!text.empty()) text += ' ';
    text.append(std::to_string(partition.partition.value)).append(":").append(outcome);
  };
  for (const PlannedMove& move : plan.moves) add(move.partition, target_of(move));
  for (const BlockedMove& blocked : plan.blocked) add(blocked.partition, name(blocked.obstacle));
  return text;
}

void set_usage(ModelCluster& cluster, int broker, int64_t percent) {
  cluster.brokers[broker].dirs = {{"/a", 100 * kMiB, (100 - percent) * kMiB}};
}

TEST(FailureModesTest, B6TooFewRacksStillSpreadsAndReportsTheRest) {
  ModelCluster cluster(5, 2);
  cluster.add_partition({0, 2, 4});
  const BalancePlan plan = plan_moves(cluster, {.repair_racks = true});
  EXPECT_EQ(summary(plan), "0:124 0:too-few-racks");
}

TEST(FailureModesTest, B7AFailedDiskWithoutASpareBrokerBlocksOnlyItsPartition) {
  ModelCluster cluster(3);
  cluster.brokers[2].has_lost_replicas = true;
  cluster.add_partition({0, 1, 2}).replicas[2].is_offline = true;
  cluster.add_partition({0, 2}).replicas[1].is_offline = true;
  const BalancePlan plan = plan_moves(cluster, {});
  ASSERT_EQ(summary(plan), "1:01 0:too-few-brokers");
  EXPECT_NE(plan.blocked[0].message.find("log.dirs"), std::string::npos);
}

TEST(FailureModesTest, B8RepairsWithoutSizesAndTheFewestInSyncFirst) {
  ModelCluster cluster(4);
  cluster.add_partition({0, 1, 2});
  cluster.add_partition({0, 1, 2}).replicas[2].is_in_sync = false;
  cluster.stop(0, true);
  EXPECT_EQ(summary(plan_moves(cluster, kAllGoals)), "1:123 0:123");
}

TEST(FailureModesTest, B9CountsPlannedMovesAndThoseInProgress) {
  ModelCluster cluster(2);
  set_usage(cluster, 0, 90);
  set_usage(cluster, 1, 0);
  for (int i = 0; i < 9; ++i) cluster.add_partition({0}, 10 * kMiB);
  EXPECT_EQ(plan_moves(cluster, {.relieve_disks = true}).moves.size(), 2U);
  PartitionLoad& moving = cluster.partitions[0];
  moving.hold = PartitionHold::own_move;
  moving.replicas = {{.broker = BrokerId(1), .is_in_sync = false, .is_adding = true},
                     {.broker = BrokerId(0), .is_removing = true}};
  EXPECT_EQ(summary(plan_moves(cluster, {.relieve_disks = true})), "");
}

TEST(FailureModesTest, B11EveningOutDoesNotWorkAgainstADecommission) {
  std::mt19937 random(1);
  ModelCluster cluster(5);
  cluster.add_spread_topic(40, 2, 5, 10 * kMiB, 0, random);
  cluster.brokers[4].is_decommissioned = true;
  const BalancePlan plan = plan_moves(cluster, kAllGoals);
  EXPECT_EQ(plan.shares_after[4], BrokerShare());
  EXPECT_EQ(copied_bytes(plan), current_shares(cluster)[4].bytes);
}

TEST(FailureModesTest, B12ADecommissionRespectsTheSpaceAndHealthOfDestinations) {
  ModelCluster cluster(4);
  for (int i = 0; i < 4; ++i) cluster.add_partition({0}, 10 * kMiB);
  cluster.brokers[0].is_decommissioned = true;
  cluster.stop(1, false);
  set_usage(cluster, 2, 90);
  set_usage(cluster, 3, 60);
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:3 1:3 2:3 3:no-space");
}

TEST(FailureModesTest, B15ReportsThatTheOnlyReplicaIsOffline) {
  ModelCluster cluster(2);
  cluster.add_partition({0});
  cluster.stop(0, false);
  cluster.brokers[0].is_decommissioned = true;
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:no-leader");
}

TEST(FailureModesTest, B16LeavesHeldPartitionsAndExcludedTopicsAlone) {
  ModelCluster cluster(2);
  cluster.add_topic().is_excluded = true;
  for (int i = 0; i < 2; ++i) cluster.add_partition({0});
  cluster.add_topic();
  for (const auto hold :
       {PartitionHold::manual_move, PartitionHold::cancelled, PartitionHold::deleting})
    cluster.add_partition({0}).hold = hold;
  EXPECT_EQ(summary(plan_moves(cluster, kAllGoals)), "");
  cluster.brokers[0].is_decommissioned = true;
  EXPECT_EQ(summary(plan_moves(cluster, kAllGoals)), "0:1 1:1 0:manual-move 1:cancelled");
}

TEST(FailureModesTest, B18OfflinePartitionsDoNotStopADecommission) {
  ModelCluster cluster(4);
  cluster.add_partition({0, 1});
  cluster.add_partition({0, 2});
  cluster.add_partition({1});
  cluster.stop(1, false);
  cluster.brokers[0].is_decommissioned = true;
  EXPECT_EQ(summary(plan_moves(cluster, {})), "1:23 0:replica-offline");
}

TEST(FailureModesTest, RetargetsItsOwnMoveWhenTheDestinationMustLeave) {
  ModelCluster cluster(4);
  PartitionLoad& partition = cluster.add_partition({0, 1, 2}, kMiB);
  partition.hold = PartitionHold::own_move;
  partition.replicas[1].is_adding = partition.replicas[2].is_removing = true;
  cluster.brokers[1].is_decommissioned = cluster.brokers[2].is_decommissioned = true;
  const BalancePlan plan = plan_moves(cluster, kAllGoals);
  ASSERT_EQ(summary(plan), "0:03");
  EXPECT_EQ(plan.moves[0].from, (std::vector{BrokerId(0), BrokerId(1)}));
  EXPECT_EQ(plan.moves[0].bytes, kMiB);
}

TEST(FailureModesTest, ChangesTheFactorOnlyWithinItsLimits) {
  ModelCluster cluster(3);
  cluster.add_partition({0, 1, 2}).replicas[1].is_in_sync = false;
  cluster.topics[0].min_insync_replicas = 2;
  const auto with_factor = [&](int32_t factor) {
    cluster.topics[0].wanted_replication_factor = factor;
    return summary(plan_moves(cluster, {}));
  };
  EXPECT_EQ(with_factor(1), "0:min-insync-replicas");
  EXPECT_EQ(with_factor(2), "0:02");
  EXPECT_EQ(with_factor(4), "0:too-few-brokers");
}

TEST(FailureModesTest, ATieredPartitionAvoidsABrokerWithoutTheStore) {
  ModelCluster cluster(3);
  cluster.add_topic().is_tiered = true;
  cluster.add_partition({0});
  cluster.brokers[0].is_decommissioned = true;
  cluster.brokers[1].can_use_store = false;
  EXPECT_EQ(summary(plan_moves(cluster, kAllGoals)), "0:2");
  cluster.brokers[2].can_use_store = false;
  const BalancePlan plan = plan_moves(cluster, kAllGoals);
  ASSERT_EQ(summary(plan), "0:too-few-brokers");
  EXPECT_NE(plan.blocked[0].message.find("object store"), std::string::npos);
}

TEST(FailureModesTest, ADecommissionGivesUpARackOnlyWithAllItsBrokers) {
  ModelCluster cluster(4, 2);
  cluster.add_partition({0, 1}, 10 * kMiB);
  cluster.brokers[1].is_decommissioned = true;
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:03");
  set_usage(cluster, 3, 94);
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:too-few-racks");
  cluster.stop(3, false);
  const BalancePlan plan = plan_moves(cluster, {});
  ASSERT_EQ(summary(plan), "0:too-few-racks");
  EXPECT_NE(plan.blocked[0].message.find("broker 3 is offline"), std::string::npos);
  cluster.brokers[3].is_decommissioned = true;
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:02 0:too-few-racks");
}

TEST(FailureModesTest, ARebuildDoesNotWaitForABetterRack) {
  ModelCluster cluster(4, 2);
  cluster.add_partition({0, 1});
  cluster.stop(1, true);
  cluster.stop(3, false);
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:02 0:too-few-racks");
}

TEST(FailureModesTest, ANewFactorWaitsForTheOnlyBrokerOfARack) {
  ModelCluster cluster(3, 2);
  cluster.add_topic().wanted_replication_factor = 2;
  cluster.add_partition({0});
  cluster.add_partition({0, 1, 2}).replicas[1].is_in_sync = false;
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:01 1:too-few-racks");
  cluster.stop(1, false);
  EXPECT_EQ(summary(plan_moves(cluster, {})), "0:too-few-racks 1:too-few-racks");
}

TEST(FailureModesTest, RelievesADiskWithinItsBrokerOrReportsItOnce) {
  ModelCluster cluster(1);
  cluster.brokers[0].dirs = {{"/a", 100 * kMiB, 10 * kMiB}, {"/b", 100 * kMiB, 100 * kMiB}};
  for (const int size : {15, 60, 15}) cluster.add_partition({0}, size * kMiB).replicas[0].dir = 0;
  EXPECT_EQ(summary(plan_moves(cluster, {.relieve_disks = true})), "1:no-space");
  cluster.brokers[0].can_move_between_dirs = true;
  const BalancePlan plan = plan_moves(cluster, {.relieve_disks = true});
  ASSERT_EQ(plan.dir_moves.size(), 1U);
  EXPECT_EQ(plan.dir_moves[0].bytes, 15 * kMiB);
}

}  // namespace
}  // namespace failure_modes_test
}  // namespace quokka::planning
