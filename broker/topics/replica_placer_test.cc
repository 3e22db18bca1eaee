#include "broker/topics/replica_placer.h"

#include <gtest/gtest.h>

namespace quokka::replica_placer_test {
namespace {

// Ties are always decided in the same way, so only the counts can spread the topics.
struct Constant final : Random {
  uint64_t next() override { return 4; }
};

class ReplicaPlacerTest : public testing::Test {
 protected:
  ReplicaPlacerTest() { publish({}); }

  // Brokers 1 to 3 are live. Each topic has one partition with one replica.
  void publish(const std::map<std::string, int32_t>& topics) {
    ClusterUpdate update;
    for (int32_t id = 1; id <= 3; ++id) update.brokers.push_back({BrokerId(id), {}, {}});
    for (const auto& [topic, broker] : topics) {
      PartitionView partition;
      partition.index = PartitionIndex(0);
      partition.replicas = {BrokerId(broker)};
      update.topics.push_back({topic, {}, {partition}});
    }
    view_.apply(update);
  }
  int32_t next_broker() { return placer_.place(*view_.get(), {}, 1, 1)->begin()->second[0].value; }
  void expect(const std::string& topic, int32_t broker) {
    placer_.expect(topic, {{PartitionIndex(0), {BrokerId(broker)}}});
  }
  void pass(Duration time) { now_ = now_ + time; }

  ViewHolder view_;
  std::set<BrokerId> decommissioned_;
  MonoTime now_;
  Constant random_;
  std::set<BrokerId> in_maintenance_;
  ReplicaPlacer placer_{[this] { return decommissioned_; }, [this] { return in_maintenance_; },
                        [this] { return now_; }, random_};
};

TEST_F(ReplicaPlacerTest, SpreadsABurstThatTheMetadataDoesNotShowYet) {
  std::map<int32_t, int> counts;
  for (int i = 0; i < 30; ++i) {
    const int32_t broker = next_broker();
    expect("topic-" + std::to_string(i), broker);
    ++counts[broker];
    if (i % 2 == 0) pass(Duration::seconds(1));
  }
  EXPECT_EQ(counts, (std::map<int32_t, int>{{1, 10}, {2, 10}, {3, 10}}));
}

TEST_F(ReplicaPlacerTest, CountsEachPartitionOnceAndForgetsFailedCreations) {
  publish({{"a", 1}, {"b", 1}, {"c", 2}, {"d", 2}});
  EXPECT_EQ(next_broker(), 3);
  for (int attempt = 0; attempt < 5; ++attempt) expect("retried", 3);
  EXPECT_EQ(next_broker(), 3);
  for (const char* topic : {"e", "f"}) expect(topic, 3);
  EXPECT_NE(next_broker(), 3);
  pass(ReplicaPlacer::kPendingTime);
  EXPECT_EQ(next_broker(), 3);
}

TEST_F(ReplicaPlacerTest, DoesNotCountTheMetadataForEachTopic) {
  publish({{"a", 1}, {"b", 2}});
  EXPECT_EQ(next_broker(), 3);
  publish({{"c", 3}, {"d", 3}});
  EXPECT_EQ(next_broker(), 3);
  pass(Duration::seconds(1));
  EXPECT_NE(next_broker(), 3);
}

TEST_F(ReplicaPlacerTest, ABrokerInMaintenanceGetsNoPartitionAlone) {
  publish({{"a", 1}, {"b", 2}});
  in_maintenance_ = {BrokerId(3)};
  EXPECT_NE(next_broker(), 3);
  EXPECT_TRUE(placer_.place(*view_.get(), {}, 1, 3).ok());
}

TEST_F(ReplicaPlacerTest, ASuspectGetsReplicasOnlyIfTheOthersAreTooFew) {
  publish({{"a", 1}, {"b", 2}});
  ClusterUpdate update;
  update.brokers = view_.get()->brokers();
  update.brokers[2].is_suspected = true;
  view_.apply(update);
  EXPECT_NE(next_broker(), 3);
  EXPECT_TRUE(placer_.place(*view_.get(), {}, 1, 3).ok());
}

TEST_F(ReplicaPlacerTest, AvoidsDecommissionedBrokers) {
  decommissioned_ = {BrokerId(1), BrokerId(3), BrokerId(9)};
  publish({{"a", 2}});
  EXPECT_EQ(placer_.available_brokers(*view_.get()), 1U);
  EXPECT_EQ(next_broker(), 2);
  EXPECT_EQ(placer_.place(*view_.get(), {}, 1, 2).error().message,
            "Replication factor: 2 larger than available brokers: 1. Decommissioned brokers get no "
            "new partitions: brokers 1 and 3. To use one again, run `quokka decommission --undo "
            "--broker 1 --execute`.");
}

}  // namespace
}  // namespace quokka::replica_placer_test
