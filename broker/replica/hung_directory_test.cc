// What replicas do while their log directory is known to hang.
#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"

namespace quokka::testing {
namespace {

class HungDirectoryTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(broker_.become(kTwo, 0, {kTwo}, true), ErrorCode::NONE);
    health_ = broker_.partition()->log()->health();
    health_->activity().condition = DiskCondition::hanging;
    broker_.disk.forget_operations();
  }
  void recover() {
    for (const DirectoryHealthPtr& each : broker_.directories->directories())
      each->activity().condition = DiskCondition::responsive;
    broker_.table->on_disk_recovered();
  }
  bool has_log() { return broker_.directories->logs().find(kPartition) != nullptr; }

  ReplicasOnMemory broker_{{}, {"/a", "/b"}};
  DirectoryHealthPtr health_;
};

TEST_F(HungDirectoryTest, AFollowerNeitherFetchesNorTruncatesUntilTheDiskRecovers) {
  PartitionFollower& follower = broker_.partition()->follower();
  bool is_woken = false;
  EXPECT_FALSE(follower.fetch_from());
  EXPECT_TRUE(follower.await_sync([&](ErrorCode) { is_woken = true; }));
  EXPECT_EQ(follower.truncate_without_epochs(LeaderEpoch(0)).code(),
            ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(is_woken);
  recover();
  EXPECT_TRUE(is_woken);
  EXPECT_TRUE(follower.fetch_from());
}

TEST_F(HungDirectoryTest, TheRecordOfALogIsNotWrittenDuringTheHang) {
  ASSERT_EQ(broker_.become(kTwo, 1, {kTwo, kOne}), ErrorCode::NONE);
  broker_.run();
  for (const auto& operation : broker_.disk.operations())
    EXPECT_FALSE(operation.path.starts_with(health_->path())) << operation.path;
}

TEST_F(HungDirectoryTest, NewLogsGoElsewhereOrAreCreatedWhenTheRoleIsRepeated) {
  for (const int32_t index : {1, 2, 3}) {
    ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
    EXPECT_NE(broker_.partition(index)->log()->health(), health_);
  }
  broker_.partition(1)->log()->health()->activity().condition = DiskCondition::hanging;
  EXPECT_EQ(broker_.become(kOne, 0, {kOne}, true, 4), ErrorCode::KAFKA_STORAGE_ERROR);
  recover();
  EXPECT_EQ(broker_.become(kOne, 0, {kOne}, false, 4), ErrorCode::NONE);
}

TEST_F(HungDirectoryTest, ARemovalStopsTheReplicaAtOnceAndDeletesTheLogLater) {
  EXPECT_EQ(broker_.table->stop(kPartition, LeaderEpoch(1), true), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(broker_.partition(), nullptr);
  EXPECT_TRUE(broker_.disk.operations().empty());
  EXPECT_TRUE(has_log());
  recover();
  EXPECT_FALSE(has_log());
}

TEST_F(HungDirectoryTest, ARoleThatFailsDoesNotCancelThePostponedRemoval) {
  EXPECT_EQ(broker_.table->stop(kPartition, LeaderEpoch(1), true), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(broker_.become(kTwo, 2, {kTwo}), ErrorCode::KAFKA_STORAGE_ERROR);
  recover();
  EXPECT_FALSE(has_log());
  EXPECT_EQ(broker_.become(kTwo, 2, {kTwo}), ErrorCode::NONE);
}

TEST_F(HungDirectoryTest, ThePostponedRemovalPrecedesTheRoleOfARecreatedTopic) {
  EXPECT_EQ(broker_.table->stop(kPartition, LeaderEpoch(-2), true), ErrorCode::KAFKA_STORAGE_ERROR);
  health_->activity().condition = DiskCondition::responsive;
  broker_.topic_id = TopicId{3, 4};
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  recover();
  EXPECT_TRUE(has_log());
  const auto entries = broker_.disk.list(health_->path());
  for (const auto& entry : *entries) EXPECT_FALSE(entry.name.ends_with("-stray")) << entry.name;
}

TEST_F(HungDirectoryTest, NewLogsGoToASlowDirectoryOnlyIfAllAreSlow) {
  health_->activity().condition = DiskCondition::slow;
  for (const int32_t index : {1, 2, 3}) {
    ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true, index), ErrorCode::NONE);
    EXPECT_NE(broker_.partition(index)->log()->health(), health_);
  }
  broker_.partition(1)->log()->health()->activity().condition = DiskCondition::slow;
  EXPECT_EQ(broker_.become(kOne, 0, {kOne}, true, 4), ErrorCode::NONE);
}

TEST_F(HungDirectoryTest, AcksOneWaitsForReplication) {
  ASSERT_EQ(broker_.become(kOne, 1, {kOne, kTwo}), ErrorCode::NONE);
  const auto on_done = [this](ErrorCode error) { broker_.acks.push_back(error); };
  const auto appended =
      append_one(*broker_.partition(), {to_append(batch_of({})),
                                        LeaderEpoch(1),
                                        AppendOrigin::CLIENT,
                                        on_done,
                                        {Partition::kNever, Partition::AckWhen::synced}});
  ASSERT_TRUE(appended);
  EXPECT_TRUE(appended->waits);
  ASSERT_TRUE(broker_.fetch_as(kTwo, 1));
  EXPECT_EQ(broker_.acks, std::vector{ErrorCode::NONE});
}

}  // namespace
}  // namespace quokka::testing
