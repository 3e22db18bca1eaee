// AlterReplicaLogDirs as the replica sees it: it moves while it leads or follows, and is created
// where it was wanted. Disks that fail.
#include "broker/replica/testing/partition_for_test.h"

namespace quokka::testing {
namespace {

const std::vector<std::string> kTwoDirectories{"/a", "/b"};

std::string place_of(ReplicasOnMemory& broker) {
  return broker.partition()->log()->health()->path();
}

// The copy is filled, and does not take the place of the log.
void hold_back(ReplicasOnMemory& broker, bool held) {
  const PartitionLogPtr log = broker.partition()->log();
  MutexLock lock(*log->mutex);
  log->being_cleaned = held;
}

// Work of the pool goes on piece by piece, with a record between any two, until the replica has
// moved.
int lead_while_it_moves(ReplicasOnMemory& broker, const std::string& to) {
  int produced = 0;
  while (place_of(broker) != to && produced < 1000) {
    EXPECT_TRUE(broker.produce().ok());
    ++produced;
    if (!broker.pool.run_one()) broker.loop.run_ready();
  }
  return produced;
}

TEST(MovingReplica, ALeaderGoesOn) {
  ReplicasOnMemory broker({}, kTwoDirectories);
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}, true), ErrorCode::NONE);
  ASSERT_EQ(place_of(broker), "/a");
  const auto waiter = std::make_shared<CountedWaiter>();
  ASSERT_TRUE(
      broker.partition()->park(waiter, Isolation::read_uncommitted, Offset(0), LeaderEpoch(0)));
  ASSERT_EQ(broker.table->move(kPartition, "/b", true), ErrorCode::NONE);
  const int produced = lead_while_it_moves(broker, "/b");
  ASSERT_EQ(place_of(broker), "/b");
  EXPECT_TRUE(broker.acks.empty());
  EXPECT_EQ(waiter->wakes, 0);
  // A request that waited before the move completes after it.
  const auto fetched = broker.fetch_as(kTwo, produced);
  ASSERT_TRUE(fetched.ok());
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>(static_cast<size_t>(produced), ErrorCode::NONE));
  EXPECT_EQ(waiter->wakes, 1);
  ASSERT_TRUE(broker.produce().ok());
  EXPECT_EQ(broker.log_end(), Offset(produced + 1));
}

// Producers wait for the local fsync, so the copy must be on disk before they get a response.
TEST(MovingReplica, ADurableLeaderAnswersAll) {
  LogConfig durable;
  durable.flush_messages = 1;
  ReplicasOnMemory broker(durable, kTwoDirectories);
  ASSERT_EQ(broker.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  ASSERT_EQ(broker.table->move(kPartition, "/b", true), ErrorCode::NONE);
  const int produced = lead_while_it_moves(broker, "/b");
  broker.run();
  ASSERT_EQ(place_of(broker), "/b");
  EXPECT_EQ(broker.acks, std::vector<ErrorCode>(static_cast<size_t>(produced), ErrorCode::NONE));
  broker.disk.lose_power();
  const auto size = broker.disk.read_file("/b/topic-0/00000000000000000000.log");
  ASSERT_TRUE(size.ok() && size->has_value());
  EXPECT_EQ((*size)->size(), static_cast<size_t>(produced) * batch_of({}).size());
}

TEST(MovingReplica, AFollowerThatTruncatesMeanwhileHasTheLeadersRecords) {
  ReplicasOnMemory broker({}, kTwoDirectories);
  ASSERT_EQ(broker.become(kTwo, 0, {kOne, kTwo}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()
                  ->follower()
                  .append_fetched(LeaderEpoch(0), leader_batches(0, 10, 0), Offset(5), Offset(0))
                  .ok());
  hold_back(broker, true);
  ASSERT_EQ(broker.table->move(kPartition, "/b", true), ErrorCode::NONE);
  broker.run();
  ASSERT_EQ(place_of(broker), "/a");
  ASSERT_EQ(broker.become(kThree, 1, {kOne, kThree}), ErrorCode::NONE);
  ASSERT_TRUE(broker.partition()
                  ->follower()
                  .truncate_diverging(LeaderEpoch(1), {LeaderEpoch(0), Offset(6)})
                  .ok());
  ASSERT_TRUE(broker.partition()
                  ->follower()
                  .append_fetched(LeaderEpoch(1), leader_batches(6, 8, 1), Offset(14), Offset(0))
                  .ok());
  hold_back(broker, false);
  broker.loop.advance(Duration::seconds(1));
  broker.run();
  ASSERT_EQ(place_of(broker), "/b");
  const auto log = broker.partition()->log();
  MutexLock lock(*log->mutex);
  const auto batches = read_all(*log->log, Offset(0), Offset(14));
  ASSERT_EQ(batches.size(), 14u);
  for (size_t i = 0; i < batches.size(); ++i)
    EXPECT_EQ(BatchView(bytes_of(batches[i].bytes)).leader_epoch(), LeaderEpoch(i < 6 ? 0 : 1))
        << i;
}

TEST(MovingReplica, AReplicaThatIsNotHereYetIsCreatedWhereItWasWanted) {
  ReplicasOnMemory broker({}, kTwoDirectories);
  EXPECT_EQ(broker.table->move(kPartition, "/b", true), ErrorCode::REPLICA_NOT_AVAILABLE);
  EXPECT_EQ(broker.table->move({"other", PartitionIndex(0)}, "/b", false),
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  ASSERT_EQ(broker.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  EXPECT_EQ(place_of(broker), "/b");
  ASSERT_EQ(broker.become(kOne, 0, {kOne}, true, 1), ErrorCode::NONE);
  EXPECT_EQ(broker.partition(1)->log()->health()->path(), "/a");
}

TEST(MovingReplica, WhatCannotBeIsRefused) {
  ReplicasOnMemory broker({}, {"/a", "/b", "/c"});
  ASSERT_EQ(broker.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  EXPECT_EQ(broker.table->move(kPartition, "/nowhere", true), ErrorCode::LOG_DIR_NOT_FOUND);
  EXPECT_EQ(broker.table->move({std::string(240, 'x'), PartitionIndex(0)}, "/b", true),
            ErrorCode::INVALID_TOPIC_EXCEPTION);
  broker.directories->directories()[1]->fail("the disk is gone");
  EXPECT_EQ(broker.table->move(kPartition, "/b", true), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(broker.table->move(kPartition, "/c", true), ErrorCode::KAFKA_STORAGE_ERROR)
      << "a copy may lie in /b";
  EXPECT_EQ(broker.table->move(kPartition, "/a", true), ErrorCode::NONE) << "it is there";
}

TEST(MovingReplica, AReplicaWhoseDiskFailedIsCreatedOnAnotherWhenItIsAssignedAnew) {
  ReplicasOnMemory broker({}, kTwoDirectories);
  ASSERT_EQ(broker.become(kOne, 0, {kOne, kTwo}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  broker.directories->directories()[0]->fail("the disk is gone");
  broker.directories->upkeep().report_failures();
  broker.run();
  ASSERT_TRUE(broker.table->is_offline(kPartition));
  EXPECT_EQ(broker.become(kTwo, 1, {kTwo}), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(broker.table->move(kPartition, "/b", true), ErrorCode::KAFKA_STORAGE_ERROR);
  // It is reassigned to another broker, and back.
  EXPECT_EQ(broker.table->stop(kPartition, LeaderEpoch(2), true), ErrorCode::KAFKA_STORAGE_ERROR);
  ASSERT_EQ(broker.become(kTwo, 3, {kTwo}, true), ErrorCode::NONE);
  EXPECT_EQ(place_of(broker), "/b");
  EXPECT_EQ(broker.log_end(), Offset(0));
}

TEST(MovingReplica, OneThatIsStoppedForGoodLeavesNothing) {
  ReplicasOnMemory broker({}, kTwoDirectories);
  ASSERT_EQ(broker.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker.produce().ok());
  ASSERT_EQ(broker.table->move(kPartition, "/b", true), ErrorCode::NONE);
  ASSERT_EQ(broker.table->stop(kPartition, LeaderEpoch(-2), true), ErrorCode::NONE);
  broker.run();
  broker.loop.advance(Duration::seconds(61));
  broker.run();
  for (const std::string& directory : kTwoDirectories) {
    const auto entries = broker.disk.list(directory);
    ASSERT_TRUE(entries.ok());
    for (const DirectoryEntry& entry : *entries)
      EXPECT_FALSE(entry.is_directory) << directory << "/" << entry.name;
  }
}

}  // namespace
}  // namespace quokka::testing
