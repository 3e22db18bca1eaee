// Checks the rules that every plan obeys on random clusters.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "coord/balance/planner/testing/model_cluster.h"

namespace quokka::planning {
namespace invariants_test {
namespace {

constexpr PlanGoals kAllGoals{.repair_racks = true, .relieve_disks = true, .even_out = true};

ModelCluster random_cluster(uint32_t seed, bool has_faults) {
  std::mt19937 random(seed);
  const auto below = [&](int end) {
    return static_cast<int>(random() % static_cast<unsigned>(end));
  };
  const auto is_rare = [&] { return has_faults && below(8) == 0; };
  const int brokers = 3 + below(6);
  ModelCluster cluster(brokers, below(4));
  std::vector<int> ids(3 + below(brokers - 2));
  std::iota(ids.begin(), ids.end(), 0);
  for (int topic = 0; topic < 4; ++topic) {
    cluster.add_topic().is_excluded = below(8) == 0;
    if (below(6) == 0) cluster.topics.back().wanted_replication_factor = 1 + below(4);
    for (int left = 1 + below(12), factor = 1 + below(3); left > 0; --left) {
      std::shuffle(ids.begin(), ids.end(), random);
      PartitionLoad& partition =
          cluster.add_partition({ids.begin(), ids.begin() + factor}, below(4) * below(30) * kMiB);
      partition.bytes_in = below(3) * below(200'000);
      partition.bytes_out = below(3) * partition.bytes_in;
      if (is_rare()) partition.hold = static_cast<PartitionHold>(1 + below(4));
      if (is_rare()) partition.recently_left = {BrokerId(below(brokers))};
      if (is_rare() && factor > 1) partition.replicas.back().is_in_sync = false;
    }
  }
  for (BrokerLoad& broker : cluster.brokers) {
    broker.is_decommissioned = below(10) == 0;
    if (has_faults) broker.dirs = {{"/a", 1000 * kMiB, below(700) * kMiB}};
    if (is_rare()) cluster.stop(broker.id.value, below(2) == 0);
  }
  for (TopicLoad& topic : cluster.topics) topic.is_tiered = below(3) == 0;
  for (BrokerLoad& broker : cluster.brokers) broker.can_use_store = broker.is_live && !is_rare();
  if (is_rare()) cluster.brokers.back().rack.reset();
  return cluster;
}

int rack_collisions(const ModelCluster& cluster, const std::vector<BrokerId>& brokers) {
  std::map<std::string, int> held;
  int collisions = 0;
  for (const BrokerId broker : brokers)
    if (const auto& rack = cluster.brokers[broker.value].rack) collisions += held[*rack]++;
  return collisions;
}

void check_safety(ModelCluster& cluster, const PlannedMove& move) {
  const PartitionLoad& partition = cluster.find(move.partition);
  for (const BrokerId id : move.to) {
    if (!cluster.topics[partition.topic].is_tiered || cluster.brokers[id.value].can_use_store)
      continue;
    EXPECT_EQ(std::ranges::count(move.from, id), 1);
    EXPECT_TRUE(id != move.to.front() || id == partition.leader);
  }
  if (move.reason == MoveReason::repair ||
      rack_collisions(cluster, move.to) <= rack_collisions(cluster, move.from))
    return;
  // Replicas get crowded only if they use every rack that the operator has kept.
  for (const BrokerLoad& broker : cluster.brokers) {
    const auto is_in_rack = [&](BrokerId id) {
      return cluster.brokers[id.value].rack == broker.rack;
    };
    EXPECT_TRUE(broker.is_decommissioned || broker.has_lost_replicas ||
                std::ranges::any_of(move.to, is_in_rack));
  }
}

void check_move(ModelCluster& cluster, const PlannedMove& move, std::vector<int64_t>& arriving) {
  SCOPED_TRACE(move.partition.str());
  check_safety(cluster, move);
  const PartitionLoad& partition = cluster.find(move.partition);
  const TopicLoad& topic = cluster.topics[partition.topic];
  const bool is_optional = move.reason > MoveReason::replication_factor;
  const std::set<BrokerId> target(move.to.begin(), move.to.end());
  EXPECT_EQ(target.size(), move.to.size());
  EXPECT_TRUE(target.size() == move.from.size() ||
              std::ssize(target) == topic.wanted_replication_factor);
  EXPECT_NE(partition.leader, BrokerId());
  EXPECT_LE(partition.hold, is_optional ? PartitionHold::none : PartitionHold::own_move);
  EXPECT_FALSE(topic.is_excluded && (is_optional || move.reason == MoveReason::repair));
  for (const ReplicaLoad& replica : partition.replicas) {
    EXPECT_FALSE(replica.is_offline && target.contains(replica.broker));
    EXPECT_TRUE(replica.is_in_sync || !is_optional);
  }
  int64_t bytes = 0;
  for (const BrokerId id : move.to) {
    if (std::count(move.from.begin(), move.from.end(), id) > 0) continue;
    EXPECT_TRUE(cluster.brokers[id.value].is_live && !cluster.brokers[id.value].is_decommissioned);
    EXPECT_FALSE(is_optional && partition.recently_left == std::vector{id});
    arriving[id.value] += partition.bytes;
    bytes += partition.bytes;
  }
  EXPECT_EQ(move.bytes, bytes);
  EXPECT_FALSE(is_optional &&
               rack_collisions(cluster, move.to) > rack_collisions(cluster, move.from));
}

TEST(InvariantsTest, EveryPlanObeysTheRules) {
  for (uint32_t seed = 0; seed < 1000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ModelCluster cluster = random_cluster(seed, true);
    const BalancePlan plan = plan_moves(cluster, seed % 4 == 0 ? PlanGoals() : kAllGoals);
    std::set<TopicPartition> moved, blocked;
    std::vector<int64_t> arriving(cluster.brokers.size());
    for (const PlannedMove& move : plan.moves) {
      EXPECT_TRUE(moved.insert(move.partition).second);
      check_move(cluster, move, arriving);
    }
    EXPECT_TRUE(std::is_sorted(plan.moves.begin(), plan.moves.end(),
                               [](const auto& a, const auto& b) { return a.reason < b.reason; }));
    for (size_t i = 0; i < arriving.size(); ++i)
      EXPECT_LE(arriving[i],
                std::max<int64_t>(cluster.brokers[i].dirs[0].free_bytes - 50 * kMiB, 0));
    for (const BlockedMove& each : plan.blocked) blocked.insert(each.partition);
    cluster.apply(plan);
    for (const PartitionLoad& partition : cluster.partitions)
      for (const ReplicaLoad& replica : partition.replicas)
        EXPECT_TRUE(!cluster.brokers[replica.broker.value].is_decommissioned ||
                    partition.hold == PartitionHold::deleting ||
                    blocked.contains({cluster.topics[partition.topic].name, partition.index}));
  }
}

TEST(InvariantsTest, PlanningAgainComesToRest) {
  for (uint32_t seed = 0; seed < 100; ++seed) {
    ModelCluster cluster = random_cluster(seed, false);
    cluster.apply(plan_moves(cluster, kAllGoals));
    EXPECT_EQ(plan_moves(cluster, kAllGoals).moves.size(), 0U) << "seed " << seed;
  }
}

}  // namespace
}  // namespace invariants_test
}  // namespace quokka::planning
