// Tests the operations of a link on a replica whose disk is in memory.
#include "broker/link/mirror_log.h"

#include <gtest/gtest.h>

#include "broker/link/fetch_budget.h"
#include "broker/replica/testing/partition_for_test.h"
#include "protocol/records/producer_boundary.h"

namespace quokka::links::mirror_log_test {
namespace {

using testing::batch_of;
using testing::kOne;
using testing::leader_batches;

class MirrorLogTest : public ::testing::Test {
 protected:
  MirrorLog lead(int32_t epoch) {
    PartitionRole role = testing::ReplicasOnMemory::role(kOne, epoch, {kOne});
    role.replicas = {kOne};
    replicas_.table->become(
        {{testing::kPartition, replicas_.topic_id, replicas_.registration, role}});
    return {replicas_.partition(), LeaderEpoch(epoch)};
  }
  void set_mirrored(bool is_mirrored) const {
    replicas_.table->mirrors().set(is_mirrored ? MirroredTopics::Links{{replicas_.topic_id, "east"}}
                                               : MirroredTopics::Links());
  }
  MirrorFacts facts() const { return facts_of(*replicas_.partition()); }

  testing::ReplicasOnMemory replicas_;
  const WallTime now_{1700000000000};
};

TEST_F(MirrorLogTest, OnlyTheLinkWritesToAMirror) {
  const MirrorLog log = lead(1);
  set_mirrored(true);
  const auto produced = replicas_.produce();
  ASSERT_EQ(produced.code(), kTopicIsMirror);
  EXPECT_NE(produced.error().message.find("link east"), std::string::npos);
  EXPECT_EQ(replicas_.append(LeaderEpoch(1)).code(), kTopicIsMirror) << "despite an earlier permit";
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 3, 1), now_).ok());
  EXPECT_EQ(replicas_.partition()->delete_records(Offset(1)).code(), kTopicIsMirror);
  EXPECT_EQ(log.raise_start(Offset(9)), Offset(3));
  lead(2);
  EXPECT_FALSE(log.append(Offset(3), leader_batches(3, 1, 1), now_).ok());
}

TEST_F(MirrorLogTest, RecoveryKeepsTheOffsetOfAFirstBatchThatLooksLikeAFlippedBit) {
  ASSERT_TRUE(lead(1).append(Offset(1024), leader_batches(1024, 1, 1), now_).ok());
  replicas_.restart(false);
  const auto print = lead(2).print_at(Offset(1024));
  ASSERT_TRUE(print.ok());
  EXPECT_EQ(print->value_or(BatchPrint()).base, Offset(1024));
}

TEST_F(MirrorLogTest, TheFirstRecordAboveOffsetZeroBeginsASegment) {
  ASSERT_TRUE(lead(1).append(Offset(100), leader_batches(100, 1, 1), now_).ok());
  EXPECT_EQ(replicas_.partition()->log()->log->local().active().base_offset(), Offset(100));
}

TEST_F(MirrorLogTest, RecordsWithoutTimestampsExpireByTheirSegmentsModificationTime) {
  testing::BatchSpec spec{.timestamp = kNoTimestamp};
  spec.base_offset = Offset(100);
  spec.leader_epoch = LeaderEpoch(1);
  ASSERT_TRUE(lead(1).append(Offset(100), batch_of(spec), now_).ok());
  EXPECT_EQ(facts().largest_timestamp, kNoTimestamp);
}

TEST_F(MirrorLogTest, AfterTheSealAProducerIdOfTheSourceIsNew) {
  const MirrorLog log = lead(1);
  testing::BatchSpec spec{.producer_id = ProducerId(5), .producer_epoch = ProducerEpoch(0)};
  spec.base_sequence = 0;
  spec.leader_epoch = LeaderEpoch(1);
  ASSERT_TRUE(log.append(Offset(0), batch_of(spec), now_).ok());
  testing::BatchSpec open = spec;
  open.producer_id = ProducerId(6);
  open.transactional = true;
  open.base_offset = Offset(1);
  ASSERT_TRUE(log.append(Offset(1), batch_of(open), now_).ok());
  const Result<Seal> seal = log.seal(now_, now_);
  ASSERT_TRUE(seal.ok());
  EXPECT_EQ(seal->at, Offset(2));
  EXPECT_EQ(seal->aborted, (std::vector<ForcedAbort>{{testing::kPartition.partition.value, 6, 1}}));
  EXPECT_FALSE(log.append(Offset(2), leader_batches(9, 1, 1), now_).ok()) << "a late fetch";
  replicas_.restart(false);
  lead(2);
  EXPECT_FALSE(facts().has_open_transactions);
  const auto produced =
      append_one(*replicas_.partition(), {testing::to_append(batch_of(spec)), LeaderEpoch(2)});
  ASSERT_TRUE(produced.ok());
  EXPECT_FALSE(produced->result.duplicate);
  EXPECT_EQ(produced->result.base_offset, seal->end);
}

TEST_F(MirrorLogTest, ALaterLeaderReportsTheBoundaryThatAnEarlierOneBegan) {
  const MirrorLog log = lead(1);
  for (const int64_t id : {0, 1, 2}) {
    testing::BatchSpec open{.producer_id = ProducerId(id), .producer_epoch = ProducerEpoch(0)};
    open.base_sequence = 0;
    open.leader_epoch = LeaderEpoch(1);
    open.transactional = true;
    open.base_offset = Offset(id);
    ASSERT_TRUE(log.append(Offset(id), batch_of(open), now_).ok());
  }
  const auto append_abort = [&](int64_t id, int64_t timestamp_ms) {
    const ProducerBoundary boundary =
        build_producer_boundary({{ProducerId(id), ProducerEpoch(0), Offset(id)}}, facts().log_end,
                                LeaderEpoch(1), timestamp_ms);
    const size_t marker_bytes = BatchCursor(boundary.batches).next().value().size();
    return log.append(facts().log_end, Bytes(boundary.batches).first(marker_bytes), now_);
  };
  // The source has aborted one transaction, and one marker of the first boundary was replicated.
  ASSERT_TRUE(append_abort(0, now_.ms - 1).ok());
  ASSERT_TRUE(append_abort(1, now_.ms).ok());
  const int32_t index = testing::kPartition.partition.value;
  for (const int32_t epoch : {2, 3}) {
    replicas_.restart(false);
    const Result<Seal> seal = lead(epoch).seal(now_, WallTime{now_.ms + epoch});
    ASSERT_TRUE(seal.ok());
    EXPECT_EQ(seal->at, Offset(4));
    EXPECT_EQ(seal->aborted, (std::vector<ForcedAbort>{{index, 1, 1}, {index, 2, 2}}));
  }
}

TEST_F(MirrorLogTest, AFullDiskStopsTheCopyButNotThePromotion) {
  const MirrorLog log = lead(1);
  replicas_.disk.set_room("/data", 2'000'000);
  replicas_.directories->set_reserve(400'000);
  testing::BatchSpec spec{.value_bytes = 10'000};
  spec.leader_epoch = LeaderEpoch(1);
  replicas_.loop.advance(Duration::seconds(1));
  replicas_.run();
  Status appended;
  while (appended) {
    spec.base_offset = facts().log_end;
    appended = log.append(spec.base_offset, batch_of(spec), now_);
  }
  EXPECT_EQ(appended.code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_GT(replicas_.disk.space("/data")->free_bytes, 200'000);
  EXPECT_TRUE(log.seal(now_, now_).ok());
}

TEST_F(MirrorLogTest, ATruncationKeepsTheRecordsAndEndsTheLeaderEpoch) {
  const MirrorLog log = lead(1);
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  ASSERT_TRUE(log.set_aside(Offset(3), Offset(5), *replicas_.directories, now_).ok());
  EXPECT_EQ(replicas_.strays(), 1U);
  EXPECT_EQ(facts().log_end, Offset(3));
  EXPECT_FALSE(log.append(Offset(3), leader_batches(3, 1, 1), now_).ok());
  EXPECT_TRUE(lead(2).append(Offset(3), leader_batches(3, 1, 2), now_).ok());
  EXPECT_EQ(facts().high_watermark, Offset(4));
}

TEST_F(MirrorLogTest, AQueuedTruncationSparesAPromotedLog) {
  const MirrorLog log = lead(1);
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  ASSERT_TRUE(log.seal(now_, now_).ok());
  EXPECT_FALSE(log.set_aside(Offset(3), Offset(5), *replicas_.directories, now_).ok());
  EXPECT_EQ(facts().log_end, Offset(6));
  EXPECT_TRUE(replicas_.produce().ok());
}

TEST_F(MirrorLogTest, ATruncationWaitsForAllReplicas) {
  replicas_.become(kOne, 1, {kOne});
  const MirrorLog log(replicas_.partition(), LeaderEpoch(1));
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  EXPECT_FALSE(log.set_aside(Offset(3), Offset(5), *replicas_.directories, now_).ok());
  EXPECT_EQ(facts().log_end, Offset(5));
  EXPECT_EQ(facts().role.role, RoleState::Role::leader);
}

TEST(FetchBudget, HoldsTheThrottleAndSharesTheMemory) {
  FetchBudget budget;
  budget.set_lanes(16);
  EXPECT_EQ(budget.response_bytes(64 << 20), 16 << 20);
  budget.set_throttle(1'000'000);
  const MonoTime began = MonoTime() + Duration::seconds(100);
  MonoTime now = began;
  for (int i = 0; i < 110; ++i) {
    budget.on_fetched(100'000, now);
    now = std::max(now, budget.free_at());
  }
  EXPECT_EQ(now - began, Duration::seconds(10)) << "11 MB, of which the first second's are free";
}

}  // namespace
}  // namespace quokka::links::mirror_log_test
