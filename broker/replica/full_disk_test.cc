// Replicas and their logs while a log directory runs out of space.
#include <gtest/gtest.h>

#include "broker/replica/replica_space.h"
#include "broker/replica/testing/partition_for_test.h"

namespace quokka {
namespace {

using testing::kOne;
using testing::kThree;
using testing::kTwo;

class FullDiskTest : public ::testing::Test {
 protected:
  static constexpr int64_t kReserve = 400'000;
  static constexpr size_t kValueBytes = 10'000;

  static LogConfig small_segments() {
    LogConfig config;
    config.segment_bytes = 50'000;
    config.retention_ms = -1;
    return config;
  }

  void lead(std::vector<BrokerId> isr, int32_t min_insync_replicas = 1) {
    LogConfig config = *broker_.config;
    config.min_insync_replicas = min_insync_replicas;
    broker_.set_config(config);
    ASSERT_EQ(broker_.become(kOne, ++epoch_, std::move(isr)), ErrorCode::NONE);
  }
  ErrorCode produce(size_t value_bytes = kValueBytes) {
    return append_one(*broker_.partition(),
                      {testing::to_append(testing::batch_of({.value_bytes = value_bytes})),
                       LeaderEpoch(epoch_)})
        .code();
  }
  void produce_many(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(produce(), ErrorCode::NONE);
  }
  ErrorCode write_marker() {
    return append_one(*broker_.partition(),
                      {testing::marker_to_append(ProducerId(7), ProducerEpoch(0), true),
                       LeaderEpoch(epoch_), AppendOrigin::COORDINATOR})
        .code();
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      broker_.loop.advance(Duration::seconds(1));
      broker_.run();
    }
  }
  void limit_retention(int64_t bytes) {
    LogConfig config = *broker_.config;
    config.retention_bytes = bytes;
    broker_.set_config(config);
  }
  DirectoryHealth& health() { return *broker_.directories->directories().front(); }
  int64_t free_bytes() { return broker_.disk.space("/data")->free_bytes; }
  Offset log_start() { return broker_.partition()->state().log_start; }
  std::vector<testing::ReadBatch> batches() {
    const PartitionLogPtr log = broker_.directories->logs().find(testing::kPartition);
    MutexLock lock(*log->mutex);
    return testing::read_all(*log->log, log->log->log_start(), log->log->log_end());
  }

  testing::ReplicasOnMemory broker_{small_segments()};
  int32_t epoch_ = 0;
};

TEST_F(FullDiskTest, S1RecordsStopAtTheReserveAndMarkersGoOn) {
  broker_.disk.set_room("/data", 2'000'000);
  broker_.directories->set_reserve(kReserve);
  lead({kOne});
  pass_seconds(1);
  while (produce() == ErrorCode::NONE) continue;
  EXPECT_EQ(produce(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_LT(free_bytes(), kReserve);
  EXPECT_GT(free_bytes(), kReserve * 3 / 4) << "no timer has run, so the appends must measure";
  EXPECT_EQ(write_marker(), ErrorCode::NONE);
  EXPECT_EQ(broker_.high_watermark(), broker_.log_end());

  broker_.disk.set_room("/data", kReserve + 50'000);
  pass_seconds(1);
  EXPECT_EQ(produce(), ErrorCode::KAFKA_STORAGE_ERROR) << "so little space would flap";
  limit_retention(100'000);
  pass_seconds(1);
  EXPECT_EQ(produce(), ErrorCode::NONE);
  EXPECT_TRUE(broker_.failed_directories.empty());
}

TEST_F(FullDiskTest, FewFreeInodesCountAsFull) {
  lead({kOne});
  for (int i = 0; i < 200; ++i)
    ASSERT_TRUE(broker_.disk.open("/data/" + std::to_string(i), Disk::Open::create).ok());
  broker_.disk.set_room("/data", 100'000'000, 10);
  pass_seconds(1);
  EXPECT_EQ(produce(), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST_F(FullDiskTest, S2AWriteThatFillsTheDiskLeavesNoBatchBehind) {
  broker_.directories->set_reserve(0);
  lead({kOne});
  produce_many(1);
  pass_seconds(1);
  broker_.disk.set_room("/data", kValueBytes * 3 / 2);
  std::vector<Partition::Append> appends;
  for (int i = 0; i < 2; ++i)
    appends.push_back(
        {testing::to_append(testing::batch_of({.value_bytes = kValueBytes})), LeaderEpoch(epoch_)});
  broker_.partition()->append_together(std::array{&appends.front(), &appends.back()});
  for (const Partition::Append& each : appends)
    EXPECT_EQ(each.result.code(), ErrorCode::KAFKA_STORAGE_ERROR);
  pass_seconds(2);
  EXPECT_FALSE(health().offline());
  EXPECT_EQ(health().space().level(), SpaceLevel::critical);
  broker_.restart(/*lose_power=*/false);
  EXPECT_EQ(batches().size(), 1u);
}

TEST_F(FullDiskTest, WritesResumeOnlyWhenAWriteSucceedsAgain) {
  broker_.directories->set_reserve(0);
  lead({kOne});
  broker_.disk.set_room("/data", 0);
  EXPECT_EQ(produce(), ErrorCode::KAFKA_STORAGE_ERROR);
  const size_t files = broker_.disk.list("/data")->size();
  pass_seconds(20);
  EXPECT_EQ(health().space().level(), SpaceLevel::critical);
  EXPECT_EQ(broker_.disk.list("/data")->size(), files) << "failed checkpoints leave no files";
  broker_.disk.set_room("/data", 1'000'000);
  pass_seconds(2);
  produce_many(3);
  pass_seconds(2);
  broker_.restart(/*lose_power=*/true);
  EXPECT_EQ(batches().size(), 3u);
}

TEST_F(FullDiskTest, WritesThatFailAgainAtOnceResumeLater) {
  broker_.directories->set_reserve(0);
  const auto seconds_until_resumed = [&] {
    health().space().on_failed_write({kOutOfSpace, "Disk quota exceeded"});
    int seconds = 0;
    for (; health().space().level() != SpaceLevel::ample; ++seconds) pass_seconds(1);
    return seconds;
  };
  const int first = seconds_until_resumed();
  EXPECT_GT(seconds_until_resumed(), first);
  pass_seconds(60);
  EXPECT_EQ(seconds_until_resumed(), first);
}

TEST_F(FullDiskTest, ADurableTopicDoesNotRepeatAFailedFlushAtOnce) {
  LogConfig config = *broker_.config;
  config.flush_messages = 1;
  broker_.set_config(config);
  lead({kOne});
  ASSERT_TRUE(broker_.produce().ok());
  broker_.disk.set_room("/data", 0);
  for (int turn = 0; turn < 20; ++turn) broker_.pool.run_one();
  EXPECT_EQ(broker_.pool.waiting(), 0u);
  EXPECT_TRUE(broker_.acks.empty());
  broker_.disk.set_room("/data", 100'000'000);
  pass_seconds(2);
  EXPECT_EQ(broker_.acks, std::vector{ErrorCode::NONE});
}

TEST_F(FullDiskTest, S3AppendsWaitUntilATruncationIsDurable) {
  lead({kOne, kTwo});
  produce_many(3);
  pass_seconds(1);
  ASSERT_EQ(broker_.become(kTwo, 2, {kTwo}), ErrorCode::NONE);
  PartitionFollower& follower = broker_.partition()->follower();
  const auto append = [&] {
    return follower.append_fetched(LeaderEpoch(2), testing::leader_batches(1, 1, 2), Offset(0),
                                   Offset(0));
  };
  broker_.disk.set_room("/data", 1'000'000, 0);
  EXPECT_FALSE(follower.truncate_diverging(LeaderEpoch(2), {LeaderEpoch(1), Offset(1)}).ok());
  EXPECT_EQ(append().code(), ErrorCode::KAFKA_STORAGE_ERROR);
  broker_.disk.set_room("/data", 100'000'000);
  pass_seconds(1);
  EXPECT_TRUE(append().ok());
}

TEST_F(FullDiskTest, AStartWithoutAFreeByteOrInodeAppliesALowerRetention) {
  lead({kOne});
  produce_many(100);
  pass_seconds(6);
  limit_retention(100'000);
  broker_.disk.set_room("/data", 0, 0);
  broker_.restart(/*lose_power=*/false);
  lead({kOne});
  EXPECT_EQ(produce(), ErrorCode::KAFKA_STORAGE_ERROR);
  pass_seconds(2);
  EXPECT_EQ(log_start(), Offset(88));
  EXPECT_EQ(produce(), ErrorCode::NONE);
}

TEST_F(FullDiskTest, DeleteRecordsFreesTheOnlySegmentWithoutAFreeInode) {
  lead({kOne});
  produce_many(4);
  pass_seconds(1);
  broker_.disk.set_room("/data", 0, 0);
  ASSERT_TRUE(broker_.partition()->delete_records(Offset(-1)).ok());
  pass_seconds(1);
  EXPECT_GT(free_bytes(), 39'000);
  broker_.restart(/*lose_power=*/true);
  lead({kOne});
  EXPECT_EQ(broker_.log_end(), Offset(4));
}

TEST_F(FullDiskTest, S4RetentionWithoutACheckpointLeavesNoGapAfterAPowerFailure) {
  lead({kOne});
  produce_many(40);
  pass_seconds(6);
  limit_retention(100'000);
  broker_.disk.set_room("/data", 0, 0);
  broker_.disk.forget_operations();
  pass_seconds(1);
  ASSERT_EQ(log_start(), Offset(28));
  // No other file may go until the removal of a segment's batches is durable.
  bool is_synced = true;
  for (const MemoryDisk::Operation& each : broker_.disk.operations()) {
    if (!each.path.starts_with("/data/topic-0")) continue;
    if (each.name == "sync_directory") is_synced = true;
    if (each.name != "remove" && each.name != "rename") continue;
    ASSERT_TRUE(is_synced) << each.name << " " << each.path;
    is_synced = each.name != "remove" || !each.path.ends_with(".log");
  }
}

TEST_F(FullDiskTest, ADeletedTopicIsRemovedWithoutTheDelay) {
  lead({kOne});
  produce_many(20);
  ASSERT_EQ(broker_.table->stop(testing::kPartition, LeaderEpoch(-2), true), ErrorCode::NONE);
  broker_.disk.set_room("/data", 0, 0);
  pass_seconds(1);
  EXPECT_GT(free_bytes(), 200'000);
}

TEST_F(FullDiskTest, AReplicaThatCouldNotBeCreatedIsCreatedLater) {
  broker_.disk.set_room("/data", 0, 2);
  EXPECT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(*broker_.disk.exists("/data/topic-0"));
  broker_.disk.set_room("/data", 100'000'000);
  pass_seconds(1);
  lead({kOne});
  EXPECT_EQ(produce(), ErrorCode::NONE);
}

TEST_F(FullDiskTest, AReplicaThatCouldNotBeCreatedDoesNotBlockItsDeletion) {
  broker_.disk.set_room("/data", 0, 2);
  EXPECT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(broker_.table->stop(testing::kPartition, LeaderEpoch(-2), true), ErrorCode::NONE);
}

TEST_F(FullDiskTest, AFullFollowerLeavesTheIsrWithTheFirstRecordThatItLacks) {
  lead({kOne, kTwo, kThree}, 2);
  broker_.partition()->control().on_full_replicas({{kThree}});
  EXPECT_TRUE(broker_.proposals.all.empty()) << "an idle partition stays in sync";
  produce_many(1);
  ASSERT_EQ(broker_.proposals.all.size(), 1u);
  EXPECT_EQ(broker_.proposals.all.back().isr, (std::vector{kOne, kTwo}));
  broker_.grant();
  ASSERT_TRUE(broker_.fetch_as(kThree, 1).ok());
  EXPECT_EQ(broker_.proposals.all.size(), 1u) << "it stays out while it is full";
  broker_.partition()->control().on_full_replicas({});
  ASSERT_TRUE(broker_.fetch_as(kThree, 1).ok());
  EXPECT_EQ(broker_.proposals.all.back().isr, (std::vector{kOne, kTwo, kThree}));
}

TEST_F(FullDiskTest, FullFollowersThatTheMinimumNeedsStayInSyncForMarkersOnly) {
  lead({kOne, kTwo, kThree}, 2);
  broker_.partition()->control().on_full_replicas({{kTwo}, {kThree}});
  EXPECT_EQ(produce(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(write_marker(), ErrorCode::NONE);
  EXPECT_TRUE(broker_.proposals.all.empty());
  broker_.partition()->control().on_full_replicas({{kThree}});
  EXPECT_EQ(produce(), ErrorCode::NONE);
}

TEST(ReplicaSpaceTest, AFollowerUsesTheReserveOnlyWhileThePartitionNeedsIt) {
  PartitionView partition;
  partition.leader = kOne;
  partition.isr = {kOne, kTwo};
  EXPECT_TRUE(may_replicate(kTwo, SpaceLevel::low, &partition, 2));
  EXPECT_FALSE(may_replicate(kTwo, SpaceLevel::critical, &partition, 2));
  EXPECT_FALSE(may_replicate(kThree, SpaceLevel::low, &partition, 2));
  EXPECT_TRUE(may_replicate(kThree, SpaceLevel::low, &partition, 3));
  partition.full_replicas = {{kOne}};
  EXPECT_TRUE(may_replicate(kThree, SpaceLevel::low, &partition, 2));
  partition.full_replicas = {{kTwo, SpaceLevel::critical}, {kThree, SpaceLevel::critical}};
  EXPECT_TRUE(may_replicate(kTwo, SpaceLevel::critical, &partition, 2)) << "the leader knows";
  EXPECT_FALSE(may_replicate(kThree, SpaceLevel::critical, &partition, 3));
  EXPECT_EQ(replica_level({"__consumer_offsets", {}}, SpaceLevel::low), SpaceLevel::ample);
  EXPECT_EQ(replica_level({"orders", {}}, SpaceLevel::low), SpaceLevel::low);
}

}  // namespace
}  // namespace quokka
