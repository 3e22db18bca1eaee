#include "broker/admin/serving_probe.h"

#include <gtest/gtest.h>

namespace quokka::serving_probe_test {
namespace {

constexpr BrokerId kSelf{1}, kLeader{2}, kDead{3};

class ServingProbeTest : public ::testing::Test {
 protected:
  ServingProbeTest() {
    partition_.index = PartitionIndex(0);
    partition_.leader = kLeader;
    partition_.replicas = {kSelf, kLeader, kDead};
    partition_.isr = {kLeader};
  }

  std::string ask(bool is_registered = true) {
    ViewHolder holder;
    holder.apply({kLeader,
                  ControllerEpoch(1),
                  {{kSelf, {}, {}}, {kLeader, {}, {}}},
                  {{"orders", TopicId(), {partition_}}}});
    const auto is_adding = [this](const TopicPartition&) { return is_adding_; };
    return probe_.obstacle(*holder.get(), kSelf, is_registered, is_adding, now_).value_or("passes");
  }

  PartitionView partition_;
  MonoTime now_{1};
  bool is_adding_ = false;
  ServingProbe probe_;
};

TEST_F(ServingProbeTest, WaitsOnceForItsOwnReplicasAndIgnoresLaterFaults) {
  EXPECT_EQ(ask(), "replicas out of sync: 1, such as orders-0");
  partition_.isr = {kLeader, kSelf};
  EXPECT_EQ(ask(false), "not registered in ZooKeeper");
  EXPECT_EQ(ask(), "passes");
  partition_.isr = {kLeader};
  EXPECT_EQ(ask(false), "passes");
}

TEST_F(ServingProbeTest, DoesNotWaitForABrokerThatHasNotStarted) {
  partition_.leader = kDead;
  EXPECT_NE(ask(), "passes");
  now_ = now_ + Duration::seconds(15);
  EXPECT_EQ(ask(), "passes");
}

TEST_F(ServingProbeTest, AStuckReplicaHoldsARollingRestartButNotTheStartOfOtherBrokers) {
  EXPECT_NE(ask(), "passes");
  now_ = now_ + Duration::seconds(600);
  partition_.replicas = {kSelf, kLeader};
  EXPECT_NE(ask(), "passes");
  partition_.replicas.push_back(kDead);
  EXPECT_EQ(ask(), "passes");
}

TEST_F(ServingProbeTest, MetadataWithoutTopicsMayBeIncomplete) {
  partition_.leader = kLeaderDuringDelete;
  EXPECT_EQ(ask(), "no topics are known yet");
  now_ = now_ + Duration::seconds(15);
  EXPECT_EQ(ask(), "passes");
}

TEST_F(ServingProbeTest, DoesNotWaitForAFailedDisk) {
  partition_.offline_replicas = {kSelf};
  EXPECT_EQ(ask(), "passes");
}

TEST_F(ServingProbeTest, DoesNotWaitForAReassignment) {
  is_adding_ = true;
  EXPECT_EQ(ask(), "passes");
}

}  // namespace
}  // namespace quokka::serving_probe_test
