#include "broker/replica/lagging_followers.h"

#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"

namespace quokka {
namespace {

using testing::kOne;
using testing::kThree;
using testing::kTwo;

TEST(LaggingFollowersTest, E5ACopyBelowThePurgedRecordsMustComeFromOneGeneration) {
  LaggingFollowers followers;
  const auto continues_at = [&](int64_t end, uint64_t generation) {
    return followers.on_fetch(kTwo, Offset(0), Offset(end), {Offset(100), generation}, {});
  };
  EXPECT_FALSE(continues_at(99, 1));
  EXPECT_TRUE(continues_at(0, 1));
  EXPECT_TRUE(continues_at(50, 1));
  EXPECT_FALSE(continues_at(60, 2));
  EXPECT_TRUE(continues_at(100, 2));
  EXPECT_FALSE(continues_at(90, 2)) << "the follower has lost its tail";
}

TEST(LaggingFollowersTest, ALateFirstFetchDoesNotHideAMissedPurge) {
  LaggingFollowers followers;
  const auto continues_at = [&](int64_t end, uint64_t generation, int64_t sent_after) {
    return followers.on_fetch(kTwo, Offset(0), Offset(end), {Offset(100), generation}, {},
                              MonoTime{sent_after});
  };
  EXPECT_TRUE(continues_at(0, 1, 2));
  EXPECT_TRUE(continues_at(50, 1, 3));
  continues_at(0, 2, 1);
  EXPECT_FALSE(continues_at(60, 2, 4));
  EXPECT_TRUE(continues_at(0, 2, 5));
  EXPECT_TRUE(continues_at(50, 2, 6));
}

TEST(LaggingFollowersTest, OnlyAFollowerThatMakesProgressHoldsPurgesBack) {
  LaggingFollowers followers;
  const LaggingFollowers::Purges purges{Offset(100), 1};
  MonoTime now;
  followers.on_fetch(kTwo, Offset(0), Offset(0), purges, now);
  EXPECT_EQ(followers.purge_limit(now), Offset(0));
  followers.on_fetch(kTwo, Offset(0), Offset(120), purges, now);
  EXPECT_EQ(followers.purge_limit(now), Offset(120));
  now = now + LaggingFollowers::kStallMax + Duration::seconds(1);
  followers.on_fetch(kTwo, Offset(0), Offset(120), purges, now);
  EXPECT_EQ(followers.purge_limit(now), PurgedRecords::kNoLimit);
}

TEST(LaggingFollowersTest, E6ANewLeaderKnowsWhatItsOwnLeaderHadPurged) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()
                  ->follower()
                  .append_fetched(LeaderEpoch(0), testing::leader_batches(0, 10, 0), Offset(10),
                                  Offset(0), Offset(6))
                  .ok());
  broker.restart(false);
  ASSERT_EQ(broker.become(kOne, 1, {kOne}), ErrorCode::NONE);
  EXPECT_FALSE(broker.fetch_as(kTwo, 6)->diverging);
  const auto response = broker.fetch_as(kThree, 5);
  ASSERT_TRUE(response->diverging);
  EXPECT_EQ(response->diverging->end_offset, Offset(0));

  EXPECT_FALSE(broker.fetch_as(kThree, 6, BrokerEpoch(2))->diverging);
  ASSERT_TRUE(broker.fetch_as(kThree, 0, BrokerEpoch(1)).ok());
  EXPECT_TRUE(broker.fetch_as(kThree, 5, BrokerEpoch(2))->diverging)
      << "a late fetch from before a restart begins no new copy";
}

TEST(LaggingFollowersTest, TheOutdatedLogStaysUntilTheReplicaIsInSync) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo, kOne}), ErrorCode::NONE);
  PartitionFollower& follower = broker.partition()->follower();
  ASSERT_TRUE(
      follower
          .append_fetched(LeaderEpoch(0), testing::leader_batches(0, 10, 0), Offset(10), Offset(0))
          .ok());
  ASSERT_TRUE(follower.copy_again(LeaderEpoch(0)).ok());
  EXPECT_EQ(broker.log_end(), Offset(0));
  EXPECT_EQ(broker.partition()->log()->integrity, LogIntegrity::recreated);
  EXPECT_EQ(broker.strays(), 1u);
  ASSERT_EQ(broker.become(kTwo, 1, {kTwo, kOne}), ErrorCode::NONE);
  EXPECT_EQ(broker.strays(), 0u);
}

TEST(LaggingFollowersTest, AReplicaThatIsElectedAfterItsNewCopyDeletesTheOutdatedLog) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 0, {kTwo}), ErrorCode::NONE);
  PartitionFollower& follower = broker.partition()->follower();
  const auto fetch = [&] {
    return follower.append_fetched(LeaderEpoch(0), testing::leader_batches(0, 10, 0), Offset(10),
                                   Offset(0));
  };
  ASSERT_TRUE(fetch().ok());
  ASSERT_TRUE(follower.copy_again(LeaderEpoch(0)).ok());
  ASSERT_TRUE(fetch().ok());
  EXPECT_EQ(broker.strays(), 1u);
  ASSERT_EQ(broker.become(kOne, 1, {kTwo, kOne}), ErrorCode::NONE);
  EXPECT_EQ(broker.strays(), 0u);
}

TEST(LaggingFollowersTest, TheOutdatedLogStaysIfTheLeaderFailsDuringTheCopy) {
  for (const auto& [leader, epoch] : {std::pair(kOne, 1), std::pair(kThree, 102)}) {
    testing::ReplicasOnMemory broker;
    ASSERT_EQ(broker.become(kTwo, 0, {kTwo, kOne}), ErrorCode::NONE);
    PartitionFollower& follower = broker.partition()->follower();
    ASSERT_TRUE(follower
                    .append_fetched(LeaderEpoch(0), testing::leader_batches(0, 10, 0), Offset(10),
                                    Offset(0))
                    .ok());
    ASSERT_TRUE(follower.copy_again(LeaderEpoch(0)).ok());
    ReplicaTable::RoleChange change{testing::kPartition, broker.topic_id, broker.registration,
                                    broker.role(leader, epoch, {kOne, kThree})};
    if (leader != kOne) change.role.outage_epoch = LeaderEpoch(epoch);
    ASSERT_EQ(broker.table->become({change}).front(), ErrorCode::NONE);
    EXPECT_EQ(broker.strays(), 1u) << "leader " << leader.value;
  }
}

TEST(LaggingFollowersTest, AnInSyncReplicaForgetsPurgesBeyondItsLog) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 1, {kTwo}), ErrorCode::NONE);
  PartitionFollower& follower = broker.partition()->follower();
  ASSERT_TRUE(follower
                  .append_fetched(LeaderEpoch(1), testing::leader_batches(0, 10, 0), Offset(10),
                                  Offset(0), Offset(1000))
                  .ok());
  ASSERT_EQ(broker.become(kThree, 2, {kThree, kOne}), ErrorCode::NONE);
  ASSERT_TRUE(
      follower
          .append_fetched(LeaderEpoch(2), testing::leader_batches(10, 5, 2), Offset(10), Offset(0))
          .ok());
  ASSERT_TRUE(follower.truncate_diverging(LeaderEpoch(2), {LeaderEpoch(2), Offset(12)}).ok());
  EXPECT_EQ(broker.log_end(), Offset(12));
}

TEST(LaggingFollowersTest, ATruncationIntoTheCompactedPartEmptiesTheLog) {
  testing::ReplicasOnMemory broker;
  ASSERT_EQ(broker.become(kTwo, 1, {kTwo}), ErrorCode::NONE);
  PartitionFollower& follower = broker.partition()->follower();
  ASSERT_TRUE(follower
                  .append_fetched(LeaderEpoch(1), testing::leader_batches(0, 10, 0), Offset(10),
                                  Offset(0), Offset(6))
                  .ok());
  ASSERT_TRUE(follower.truncate_diverging(LeaderEpoch(1), {LeaderEpoch(0), Offset(6)}).ok());
  EXPECT_EQ(broker.log_end(), Offset(6));
  ASSERT_TRUE(follower.truncate_diverging(LeaderEpoch(1), {LeaderEpoch(0), Offset(5)}).ok());
  EXPECT_EQ(broker.log_end(), Offset(0));
}

}  // namespace
}  // namespace quokka
