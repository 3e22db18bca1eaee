// The replica's side of eligible leader replicas.
#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"
#include "coord/view/eligibility.h"

namespace quokka {
namespace {

using testing::kOne;
using testing::kTwo;

TEST(EligibilityTest, E2ALeaderCommitsNothingUntilTheControllerHasEndedTheEligibility) {
  LogConfig config;
  config.min_insync_replicas = 2;
  testing::ReplicasOnMemory broker(config);
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  PartitionRole role = broker.role(kOne, 1, {kOne});
  role.has_eligible = true;
  ASSERT_TRUE(broker.partition()->control().take_role(role).ok());
  EXPECT_TRUE(broker.proposals.all.empty());
  broker.set_config({});
  ASSERT_TRUE(broker.produce().ok());
  EXPECT_EQ(broker.high_watermark(), Offset(0));
  ASSERT_EQ(broker.proposals.all.size(), 1u);
  EXPECT_EQ(broker.proposals.all[0].min_insync_replicas, 1);
  broker.grant();
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>{ErrorCode::NONE});
}

TEST(EligibilityTest, ASoleLeaderSharesNoRecordUntilTheControllerKnowsOfIt) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  PartitionRole role = broker.role(kOne, 1, {kOne});
  role.shared_end = kSharedEndUnknown;
  ASSERT_TRUE(broker.partition()->control().take_role(role).ok());
  ASSERT_EQ(broker.proposals.all.size(), 1u);
  EXPECT_EQ(broker.proposals.all.back().shared_end, Offset(1));

  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  ASSERT_TRUE(broker.produce().ok());
  EXPECT_EQ(broker.high_watermark(), Offset(2)) << "the waiting follower delays no commit";
  broker.grant();
  EXPECT_EQ(broker.proposals.all.back().receivers, std::vector{kTwo});
  EXPECT_TRUE(broker.fetch_as(kTwo, 1)->is_withheld);
  broker.grant();
  EXPECT_TRUE(broker.fetch_as(testing::kThree, 1)->is_withheld);
  EXPECT_FALSE(broker.fetch_as(kTwo, 1)->is_withheld);
  broker.grant();

  broker.loop.advance(Duration::seconds(60));
  broker.partition()->control().on_tick();
  EXPECT_TRUE(broker.proposals.all.back().receivers.empty());
  EXPECT_TRUE(broker.fetch_as(kTwo, 1)->is_withheld)
      << "the controller may have stored that already";
}

TEST(EligibilityTest, ALeaderCommitsAloneOnlyAfterItHasNamedTheFollowersThatHaveFetched) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  ASSERT_TRUE(broker.fetch_as(kTwo, 1).ok());
  ASSERT_TRUE(broker.produce().ok());
  ASSERT_FALSE(broker.fetch_as(testing::kThree, 0)->is_withheld);
  PartitionRole role = broker.role(kOne, 1, {kOne});
  role.shared_end = kSharedEndUnknown;
  ASSERT_TRUE(broker.partition()->control().take_role(role).ok());
  EXPECT_EQ(broker.high_watermark(), Offset(1));
  ASSERT_EQ(broker.proposals.all.back().receivers, std::vector{testing::kThree});
  broker.grant();
  EXPECT_EQ(broker.high_watermark(), Offset(2));
}

TEST(EligibilityTest, ACleanShutdownDoesNotMakeUpForAnEarlierCrash) {
  testing::ReplicasOnMemory broker;
  const auto integrity_after_restart = [&](bool is_clean) {
    if (is_clean) broker.directories->close();
    broker.restart(!is_clean);
    EXPECT_EQ(broker.become(kNoLeader, 5, {kOne}), ErrorCode::NONE);
    return broker.partition()->log()->integrity.load();
  };
  EXPECT_EQ(integrity_after_restart(true), LogIntegrity::recreated);
  EXPECT_EQ(integrity_after_restart(false), LogIntegrity::recreated);
  EXPECT_EQ(integrity_after_restart(true), LogIntegrity::recreated);
  ASSERT_EQ(broker.become(kTwo, 6, {kTwo, kOne}), ErrorCode::NONE);
  EXPECT_EQ(integrity_after_restart(true), LogIntegrity::intact);
  EXPECT_EQ(integrity_after_restart(true), LogIntegrity::intact);
  EXPECT_EQ(integrity_after_restart(false), LogIntegrity::unverified);
  EXPECT_EQ(integrity_after_restart(true), LogIntegrity::unverified);
}

TEST(EligibilityTest, APowerFailureDoesNotMakeAReplicaInSyncLookRecreated) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kNoLeader, 5, {kOne}), ErrorCode::NONE);
  ASSERT_EQ(broker.become(kTwo, 6, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.directories->upkeep().flush(broker.partition()->log()));
  broker.partition()->follower().on_in_sync();
  broker.run();
  broker.restart(true);
  ASSERT_EQ(broker.become(kNoLeader, 7, {kOne}), ErrorCode::NONE);
  EXPECT_EQ(broker.partition()->log()->integrity, LogIntegrity::unverified);
}

TEST(EligibilityTest, ADiskFromASnapshotIsNotIntact) {
  testing::ReplicasOnMemory broker;
  broker.start_count = 0;
  broker.restart(false);
  ASSERT_EQ(broker.become(kOne, 1, {kOne}), ErrorCode::NONE);
  const auto integrity_after_runs_without_this_disk = [&](int32_t runs) {
    broker.directories->close();
    *broker.start_count += runs;
    broker.restart(false);
    return broker.directories->logs().find(testing::kPartition)->integrity.load();
  };
  EXPECT_EQ(integrity_after_runs_without_this_disk(0), LogIntegrity::intact);
  EXPECT_EQ(integrity_after_runs_without_this_disk(1), LogIntegrity::unverified);
}

TEST(EligibilityTest, AFormerLeaderKeepsTheRecordsThatItTookAlone) {
  LogConfig config;
  config.min_insync_replicas = 2;
  testing::ReplicasOnMemory broker(config);
  ASSERT_EQ(broker.become(kOne, 1, {kOne}), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce(false).ok());
  PartitionRole role = broker.role(kTwo, 3, {kTwo});
  role.outage_epoch = LeaderEpoch(2);
  ASSERT_EQ(
      broker.table->become({{testing::kPartition, broker.topic_id, broker.registration, role}})
          .front(),
      ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()
                  ->follower()
                  .truncate_diverging(LeaderEpoch(3), {LeaderEpoch(0), Offset(0)})
                  .ok());
  EXPECT_EQ(broker.log_end(), Offset(0));
  EXPECT_EQ(broker.strays(), 1u);
}

}  // namespace
}  // namespace quokka
