// Tests the operations of a link on a replica whose disk is in memory.
#include "broker/link/mirror_log.h"

#include <gtest/gtest.h>

#include "broker/link/fetch_budget.h"
#include "broker/remote/remote_truncation.h"
#include "broker/remote/testing/tiered_broker.h"
#include "protocol/records/producer_boundary.h"
#include "protocol/records/producer_era.h"

namespace quokka::links::mirror_log_test {
namespace {

using testing::batch_of;
using testing::kOne;
using testing::leader_batches;

MirrorLog lead_alone(testing::ReplicasOnMemory& on, int32_t epoch) {
  PartitionRole role = testing::ReplicasOnMemory::role(kOne, epoch, {kOne});
  role.replicas = {kOne};
  on.table->become({{testing::kPartition, on.topic_id, on.registration, role}});
  return {on.partition(), LeaderEpoch(epoch)};
}

testing::BatchSpec first_of(int64_t producer, bool is_transactional) {
  return {.producer_id = ProducerId(producer),
          .producer_epoch = ProducerEpoch(0),
          .base_sequence = 0,
          .transactional = is_transactional,
          .leader_epoch = LeaderEpoch(1)};
}

BatchToAppend commit_of(int64_t producer) {
  return testing::marker_to_append(ProducerId(producer), ProducerEpoch(0), false);
}

class MirrorLogTest : public ::testing::Test {
 protected:
  MirrorLog lead(int32_t epoch) { return lead_alone(replicas_, epoch); }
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

TEST_F(MirrorLogTest, M3AFencedTopicTakesOnlyMarkers) {
  lead(1);
  Partition& partition = *replicas_.partition();
  const auto end_transaction = [&] {
    return append_one(partition, {commit_of(1), LeaderEpoch(1), AppendOrigin::COORDINATOR}).code();
  };
  replicas_.table->mirrors().set({}, {{replicas_.topic_id, "east"}});
  EXPECT_NE(replicas_.produce().error().message.find("quokka link unfence"), std::string::npos);
  EXPECT_EQ(replicas_.append(LeaderEpoch(1)).code(), ErrorCode::POLICY_VIOLATION);
  EXPECT_EQ(partition.delete_records(Offset(0)).code(), ErrorCode::POLICY_VIOLATION);
  EXPECT_FALSE(partition.state().is_mirror);
  EXPECT_EQ(end_transaction(), ErrorCode::NONE);
  set_mirrored(true);
  EXPECT_EQ(end_transaction(), kTopicIsMirror);
}

TEST_F(MirrorLogTest, M2RecoveryKeepsAGapThatLooksLikeAFlippedBit) {
  const MirrorLog log = lead(1);
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 2, 1), now_).ok());
  ASSERT_TRUE(log.append(Offset(2), leader_batches(3, 1, 1), now_).ok());
  replicas_.restart(false);
  EXPECT_EQ(lead(2).read(Offset(2), 1).value(), leader_batches(3, 1, 1));
}

TEST_F(MirrorLogTest, AReadReturnsWholeBatchesFromTheLogStartOn) {
  const MirrorLog log = lead(1);
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  log.raise_start(Offset(1));
  EXPECT_EQ(log.read(Offset(0), 3 * testing::kBatchBytes - 1).value(), leader_batches(1, 2, 1));
  EXPECT_TRUE(log.read(Offset(9), 1000).value().empty());
}

TEST_F(MirrorLogTest, SkippedOffsetsGetNoRecords) {
  ASSERT_TRUE(lead(1).append(Offset(100), {}, now_).ok());
  replicas_.restart(false);
  const std::vector<uint8_t> batches = lead(2).read(Offset(0), 1000).value();
  EXPECT_EQ(facts().log_end, Offset(100));
  for (BatchCursor cursor(batches); const auto batch = cursor.next();)
    EXPECT_EQ(batch->records_count(), 0);
}

TEST_F(MirrorLogTest, ALogIsReplicatedOnceTheIsrHasFetchedAtItsEndInThisEpoch) {
  ASSERT_TRUE(lead(1).append(Offset(0), leader_batches(0, 3, 1), now_).ok());
  replicas_.become(kOne, 2, {kOne, testing::kTwo});
  ASSERT_TRUE(replicas_.fetch_as(testing::kTwo, 4, {}, 1)->diverging);
  EXPECT_FALSE(facts().has_checked_followers || facts().is_replicated);
  ASSERT_TRUE(replicas_.fetch_as(testing::kTwo, 2, {}, 1));
  EXPECT_TRUE(facts().has_checked_followers && !facts().is_replicated);
  ASSERT_TRUE(replicas_.fetch_as(testing::kTwo, 3, {}, 1));
  EXPECT_TRUE(facts().is_replicated);
  LogConfig config;
  config.min_insync_replicas = 3;
  replicas_.set_config(config);
  EXPECT_TRUE(facts().is_under_min_isr && !facts().is_replicated);
}

TEST_F(MirrorLogTest, ANewEraResetsTheProducersEvenIfTheirBatchesAreDeleted) {
  const MirrorLog log = lead(1);
  ASSERT_TRUE(log.append(Offset(0), batch_of(first_of(5, false)), now_).ok());
  log.raise_start(Offset(1));
  EXPECT_TRUE(log.seal(now_, now_, true)->needs_era);
  for (const int32_t epoch : {2, 3}) {
    EXPECT_FALSE(lead(kEpochsPerEra + epoch).seal(now_, now_, true)->needs_era);
    EXPECT_TRUE(replicas_.partition()->producers()->empty());
    EXPECT_EQ(facts().log_end, Offset(1));
    EXPECT_FALSE(facts().has_transactions);
    replicas_.restart(false);
  }
}

TEST_F(MirrorLogTest, TheLastEraEndsWithARecord) {
  const MirrorLog log = lead(kEraMax * kEpochsPerEra);
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 1, log.epoch().value), now_).ok());
  EXPECT_FALSE(log.seal(now_, now_, true)->needs_era);
  EXPECT_EQ(facts().log_end, Offset(2));
}

TEST_F(MirrorLogTest, M7ALateFetchSparesAPromotedLog) {
  const MirrorLog log = lead(1);
  EXPECT_FALSE(log.seal(now_, now_, true)->needs_era);
  EXPECT_FALSE(log.append(Offset(0), leader_batches(0, 1, 1), now_).ok());
  EXPECT_TRUE(
      MirrorLog(log.replica(), log.epoch()).append(Offset(0), leader_batches(0, 1, 1), now_).ok());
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
  const Result<Seal> seal = log.seal(now_, now_, false);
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

TEST_F(MirrorLogTest, NoTransactionStaysOpenAcrossSkippedOffsets) {
  const MirrorLog log = lead(1);
  for (const int64_t skipped : {1, 2, 9}) {
    for (const int64_t id : {0, 1}) {
      testing::BatchSpec open{.producer_id = ProducerId(id), .producer_epoch = ProducerEpoch(0)};
      open.base_sequence = 0;
      open.leader_epoch = LeaderEpoch(1);
      open.transactional = true;
      open.base_offset = facts().log_end;
      ASSERT_TRUE(log.append(open.base_offset, batch_of(open), now_).ok());
    }
    const Offset end = facts().log_end + skipped;
    ASSERT_TRUE(log.append(end, {}, now_).ok());
    EXPECT_EQ(facts().log_end, end);
    EXPECT_FALSE(facts().has_open_transactions);
  }
}

TEST_F(MirrorLogTest, M6ALaterLeaderReportsTheBoundaryThatAnEarlierOneBegan) {
  const MirrorLog log = lead(1);
  for (const int64_t id : {0, 1, 2}) {
    testing::BatchSpec open{.producer_id = ProducerId(id), .producer_epoch = ProducerEpoch(0)};
    open.base_sequence = 0;
    open.leader_epoch = LeaderEpoch(1);
    open.transactional = true;
    open.base_offset = Offset(id);
    ASSERT_TRUE(log.append(Offset(id), batch_of(open), now_).ok());
  }
  const auto append_abort = [&](int64_t id, int32_t coordinator_epoch) {
    const ProducerBoundary boundary = build_producer_boundary(
        {{ProducerId(id), ProducerEpoch(0), Offset(id), true, coordinator_epoch}}, facts().log_end,
        LeaderEpoch(1), now_.ms, false);
    return log.append(facts().log_end, boundary.batches, now_);
  };
  // The source has aborted one transaction, and one marker of the first boundary was replicated.
  ASSERT_TRUE(append_abort(0, 0).ok());
  ASSERT_TRUE(append_abort(1, -1).ok());
  const int32_t index = testing::kPartition.partition.value;
  for (const int32_t epoch : {2, 3, kEpochsPerEra + 4}) {
    replicas_.restart(false);
    const Result<Seal> seal = lead(epoch).seal(now_, WallTime{now_.ms + epoch}, true);
    ASSERT_TRUE(seal.ok());
    EXPECT_EQ(seal->needs_era, epoch < kEpochsPerEra);
    EXPECT_EQ(seal->end, Offset(6));
    EXPECT_TRUE(facts().has_transactions);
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
  EXPECT_TRUE(log.seal(now_, now_, false).ok());
}

Status remove_tail(const MirrorLog& log, Offset from, Offset end, LogDirectories& directories,
                   WallTime now) {
  const Result<TailCopy> copy = log.set_aside(from, end, directories);
  return copy ? log.truncate(*copy, directories, now) : copy.error();
}

TEST_F(MirrorLogTest, ATruncationKeepsTheRecordsAndEndsTheLeaderEpoch) {
  const MirrorLog log = lead(1);
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  ASSERT_TRUE(remove_tail(log, Offset(3), Offset(5), *replicas_.directories, now_).ok());
  EXPECT_EQ(replicas_.strays(), 1U);
  EXPECT_EQ(facts().log_end, Offset(3));
  EXPECT_FALSE(log.append(Offset(3), leader_batches(3, 1, 1), now_).ok());
  EXPECT_TRUE(lead(2).append(Offset(3), leader_batches(3, 1, 2), now_).ok());
  EXPECT_EQ(facts().high_watermark, Offset(4));
}

TEST_F(MirrorLogTest, ACopyIsDiscardedOnlyWhileTheLogStillHasItsRecords) {
  LogDirectories& directories = *replicas_.directories;
  const MirrorLog first = lead(1);
  ASSERT_TRUE(first.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  first.discard(first.set_aside(Offset(3), Offset(5), directories).value(), directories);
  EXPECT_EQ(replicas_.strays(), 0U);
  EXPECT_EQ(facts().log_end, Offset(5));

  const MirrorLog second = lead(2);
  const TailCopy copy = second.set_aside(Offset(3), Offset(5), directories).value();
  ASSERT_TRUE(second.truncate(copy, directories, now_).ok());
  second.discard(copy, directories);
  EXPECT_EQ(replicas_.strays(), 1U);
}

TEST_F(MirrorLogTest, M7AQueuedTruncationSparesAPromotedLog) {
  const MirrorLog log = lead(1);
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  ASSERT_TRUE(log.seal(now_, now_, true).ok());
  EXPECT_FALSE(remove_tail(log, Offset(3), Offset(5), *replicas_.directories, now_).ok());
  EXPECT_EQ(facts().log_end, Offset(5));
  EXPECT_TRUE(replicas_.produce().ok());
}

TEST_F(MirrorLogTest, ATruncationWaitsForAllReplicas) {
  replicas_.become(kOne, 1, {kOne});
  const MirrorLog log(replicas_.partition(), LeaderEpoch(1));
  ASSERT_TRUE(log.append(Offset(0), leader_batches(0, 5, 1), now_).ok());
  EXPECT_FALSE(remove_tail(log, Offset(3), Offset(5), *replicas_.directories, now_).ok());
  EXPECT_EQ(facts().log_end, Offset(5));
  EXPECT_EQ(facts().role.role, RoleState::Role::leader);
}

struct TieredMirror : testing::TieredCluster {
  // A new leader then compares its log with the remote one before it leads.
  TieredMirror() { a.configure(&LogConfig::quokka_remote_leader_wait_ms, 1000); }

  void mirror_on(testing::TieredBroker& broker, int32_t epoch) const {
    broker.on.table->mirrors().set({{a.on.topic_id, "east"}});
    broker.lead(epoch);
    broker.settle();
  }
  Status set_aside(int64_t offset) const {
    return remove_tail(mirror, Offset(offset), a.on.log_end(), *a.on.directories, testing::kNow);
  }

  const MirrorLog mirror = lead_alone(a.on, 1);
};
struct TieredMirrorTest : ::testing::Test, TieredMirror {};

TEST_F(TieredMirrorTest, M4UploadedRecordsStayInTheStoreButNotInTheLog) {
  for (const int64_t cut : {0, 6, 8, 13, 17}) {
    SCOPED_TRACE(cut);
    TieredMirror site;
    site.b.follow(1);
    site.a.configure(&LogConfig::local_retention_bytes, 6 * testing::kBatchBytes);
    site.produce(18);
    site.a.settle();
    site.b.settle();
    ASSERT_EQ(site.a.facts().local_start, Offset(12));
    const std::vector<std::string> uploaded = site.keys(".log");
    ASSERT_TRUE(site.set_aside(cut).ok());
    site.a.restart();
    site.mirror_on(site.a, 2);
    ASSERT_EQ(site.a.on.log_end(), Offset(cut));
    const MirrorLog next(site.a.on.partition(), LeaderEpoch(2));
    ASSERT_TRUE(next.append(Offset(cut), leader_batches(cut, 20, 2), testing::kNow).ok());
    site.a.settle();
    site.b.follow(2);
    site.b.replicate(site.a);
    site.mirror_on(site.b, 3);
    const auto batches = site.b.consume();
    EXPECT_EQ(std::ssize(batches), cut + 20);
    for (const auto& [offset, batch] : batches)
      EXPECT_EQ(BatchView(bytes_of(batch)).leader_epoch().value, offset < cut ? 1 : 2);
    EXPECT_EQ(site.manifest().superseded.size(), cut < 16 ? 1U : 0U);
    EXPECT_TRUE(std::ranges::includes(site.keys(".log"), uploaded));
  }
}

TEST_F(TieredMirrorTest, AnInterruptedTruncationLosesNothing) {
  for (const int64_t cut : {0, 6}) {
    TieredMirror site;
    site.a.produce(18);
    site.a.settle();
    site.disturb("", "manifest.json");
    EXPECT_FALSE(site.set_aside(cut).ok());
    EXPECT_EQ(site.a.facts().role, RoleState::Role::leader);
    site.heal();
    ASSERT_TRUE(truncate_remote_log(site.a.parts->context, *site.mirror.replica(), LeaderEpoch(1),
                                    Offset(cut), false));
    site.a.restart();
    site.mirror_on(site.a, 2);
    EXPECT_EQ(site.a.consume().size(), 18U);
  }
}

TEST_F(TieredMirrorTest, M4AnUnlistedUploadDoesNotBringTheRecordsBack) {
  a.produce(5);
  a.settle();
  a.produce(4);
  disturb("put_if", "manifest.json");
  ASSERT_FALSE(a.work().ok());
  heal();
  ASSERT_EQ(keys(".log").size(), 2U);
  ASSERT_TRUE(set_aside(6).ok());
  mirror_on(a, 2);
  EXPECT_EQ(a.on.log_end(), Offset(6));
}

TEST_F(TieredMirrorTest, M4AnUploadedTransactionThatIsOpenAtTheForkIsCopiedAgain) {
  a.produce(1);
  for (const int64_t id : {1, 2}) a.produce(1, first_of(id, true));
  a.produce(1);
  for (const int64_t id : {1, 2}) ASSERT_TRUE(a.append(commit_of(id)));
  a.settle();
  ASSERT_TRUE(set_aside(5).ok());
  mirror_on(a, 2);
  EXPECT_EQ(a.on.log_end(), Offset(2));
  EXPECT_EQ(a.facts().last_stable_offset, Offset(1));
}

TEST_F(TieredMirrorTest, M5AFailoverAfterTheLossOfTheLocalLogReportsAnIncompleteTransaction) {
  a.produce(1, first_of(7, true));
  a.produce(4);
  ASSERT_TRUE(a.append(commit_of(7)));
  a.settle();
  mirror_on(b, 2);
  EXPECT_EQ(b.facts().last_stable_offset, Offset(0));
  for (const int32_t epoch : {3, kEpochsPerEra + 4})
    EXPECT_EQ(lead_alone(b.on, epoch).seal(testing::kNow, testing::kNow, true)->aborted,
              (std::vector<ForcedAbort>{{0, 7, 0, true}}));
}

TEST_F(TieredMirrorTest, M5AnOpenTransactionIsFoundHoweverOldItsLastBatchIs) {
  for (const bool has_stable_offsets : {true, false}) {
    SCOPED_TRACE(has_stable_offsets);
    TieredMirror site;
    site.a.produce(9);
    site.a.produce(1, first_of(7, true));
    site.a.produce(83);
    ASSERT_TRUE(site.a.append(commit_of(7)));
    site.a.settle();
    Manifest manifest = site.manifest();
    ASSERT_EQ(manifest.segments[1].stable_offset, Offset(8));
    ASSERT_EQ(manifest.segments.back().stable_offset, Offset(9));
    if (has_stable_offsets) {
      site.disturb("get", remote_layout::name_text(manifest.segments[1].name) + ".log");
    } else {
      for (RemoteSegment& each : manifest.segments) each.stable_offset.reset();
      site.put(remote_layout::manifest_key(site.folder), encode_manifest(manifest));
    }
    site.mirror_on(site.b, 2);
    EXPECT_EQ(lead_alone(site.b.on, 3).seal(testing::kNow, testing::kNow, true)->aborted,
              (std::vector<ForcedAbort>{{0, 7, 9, true}}));
  }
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
