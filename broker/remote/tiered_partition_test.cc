// Uploads, retention and changes of the leader. The ids are rows of integration-tests/hazards.md.
#include "broker/log/log_names.h"
#include "broker/remote/manifest_rules.h"
#include "broker/remote/testing/tiered_broker.h"

namespace quokka::testing {
namespace {

struct TieringTest : ::testing::Test, TieredCluster {};

TEST_F(TieringTest, BothReplicasServeTheSameBatchesFromBothTiers) {
  produce(21);
  const auto written = a.consume();
  ASSERT_EQ(written.size(), 21U);
  a.settle();
  b.settle();
  EXPECT_EQ(a.facts().local_start, Offset(20));
  EXPECT_EQ(b.facts().local_start, Offset(18));
  EXPECT_EQ(a.consume(), written);
  EXPECT_EQ(b.consume(), written);
}

TEST_F(TieringTest, AnIdlePartitionSendsNoRequests) {
  produce(13);
  a.settle();
  b.settle();
  disturb("", "");
  a.settle();
  b.settle();
}

// docs/guides/tiered-storage.md computes the cost from these numbers.
TEST_F(TieringTest, ASegmentCostsTheLeaderFourWritesAndThreeReads) {
  a.settle();
  const auto writes = [this] { return store.calls("put") + store.calls("put_if"); };
  const size_t writes_before = writes(), reads_before = store.calls("get");
  produce(5);
  a.settle();
  EXPECT_EQ(writes() - writes_before, 4U);
  EXPECT_EQ(store.calls("get") - reads_before, 3U);
}

TEST_F(TieringTest, T1ANewLeaderCountsUploadedRecordsOnce) {
  produce(21);
  a.settle();
  b.configure(&LogConfig::retention_bytes, 21 * kBatchBytes);
  b.lead(1);
  b.on.directories->upkeep().apply_retention(kNow);
  b.settle();
  EXPECT_EQ(b.consume().size(), 21U);
}

TEST_F(TieringTest, T2FailedUploadsDoNotCountAndAreRemoved) {
  a.configure(&LogConfig::retention_bytes, 13 * kBatchBytes);
  produce(9);
  a.settle();
  produce(4);
  disturb("put", ".timeindex");
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(a.work());
  EXPECT_EQ(a.facts().local_start, Offset(8));
  heal();
  a.settle();
  EXPECT_EQ(a.consume().size(), 13U);
  EXPECT_EQ(keys(".log").size(), 3U);
}

TEST_F(TieringTest, T3AnUncleanLeaderCutsTheRemoteLogAndOverwritesNothing) {
  produce(10);
  a.produce(11);
  a.settle();
  b.settle();
  const auto before = store.objects();
  b.lead(1);
  b.produce(15, {.timestamp = kNow.ms});
  const auto written = b.consume();
  ASSERT_EQ(written.size(), 25U);
  b.settle();
  a.follow(1);
  a.replicate(b);
  EXPECT_EQ(b.consume(), written);
  EXPECT_EQ(a.consume(), written);
  for (const auto& [key, content] : before)
    EXPECT_TRUE(key.ends_with("/manifest.json") || store.objects()[key] == content) << key;
}

TEST_F(TieringTest, T3ASecondUncleanElectionBringsTheFirstHistoryBack) {
  produce(10);
  a.produce(11);
  const auto written = a.consume();
  a.settle();
  b.lead(1);
  b.produce(15, {.timestamp = kNow.ms});
  b.settle();
  a.lead(2);
  a.settle();
  EXPECT_EQ(a.consume(), written);
}

TEST_F(TieringTest, T4TheLogStartOffsetSurvivesARestart) {
  produce(21);
  a.settle();
  a.restart();
  a.lead(1);
  EXPECT_EQ(a.consume().size(), 21U);
  ASSERT_TRUE(a.on.partition()->delete_records(Offset(6)));
  a.on.directories->upkeep().write_checkpoints(Checkpoint::log_start);
  a.restart();
  a.lead(2);
  EXPECT_EQ(a.facts().log_start, Offset(6));
  EXPECT_EQ(a.facts().local_start, Offset(20));
}

TEST_F(TieringTest, T5ANewLeaderLearnsTheStartOffsetAndFinishesTheDeletion) {
  produce(21);
  a.settle();
  a.configure(&LogConfig::retention_bytes, 9 * kBatchBytes);
  disturb("put_if", "manifest.json");
  EXPECT_FALSE(a.work());
  EXPECT_EQ(keys(".log").size(), 5U) << "nothing is deleted before the manifest is written";
  disturb("remove", "");
  EXPECT_FALSE(a.work());
  heal();
  b.lead(1);
  b.settle();
  EXPECT_EQ(b.facts().log_start, Offset(12));
  EXPECT_EQ(keys(".log").size(), 2U);
}

TEST_F(TieringTest, T6AndT7EachRecordIsStoredAndCountedOnce) {
  for (int epoch = 1; epoch <= 20; ++epoch) {
    TieredBroker &leader = epoch % 2 == 0 ? a : b, &follower = epoch % 2 == 0 ? b : a;
    leader.lead(epoch);
    follower.follow(epoch);
    leader.settle();
    leader.produce(1 + epoch % 3);
    follower.replicate(leader);
  }
  EXPECT_GT(manifest().end, Offset(30));
  EXPECT_EQ(manifest().bytes(), manifest().end.value * kBatchBytes);
  EXPECT_EQ(std::ssize(a.consume()), a.on.log_end().value);
  a.configure(&LogConfig::retention_ms, 1000);
  a.on.loop.advance(Duration::seconds(2));
  a.settle();
  EXPECT_EQ(a.facts().log_start, a.on.log_end());
  EXPECT_TRUE(keys(".log").empty());
}

TEST_F(TieringTest, T9ANewReplicaGetsTheProducerStateWithoutSnapshotsOrTheStore) {
  const BatchSpec idempotent{
      .producer_id = ProducerId(7), .producer_epoch = ProducerEpoch(0), .base_sequence = 0};
  a.produce(1, idempotent);
  a.produce(9);
  ASSERT_TRUE(a.on.directories->upkeep().flush(a.on.partition()->log()));
  for (const SegmentPtr& segment : a.on.partition()->log()->log->local().list())
    ASSERT_TRUE(a.on.disk.remove(segment->path(".snapshot")));
  a.settle();
  disturb("", "");
  b.replicate(a);
  EXPECT_EQ(b.facts().local_bytes, 2 * kBatchBytes);
  b.restart();
  b.lead(1);
  EXPECT_EQ(b.facts().log_start, Offset(0));
  EXPECT_EQ(b.facts().epochs.front(), (EpochStart{LeaderEpoch(0), Offset(0)}));
  EXPECT_TRUE(b.append(to_append(batch_of(idempotent)))->result.duplicate);
}

TEST_F(TieringTest, ANewReplicaAndAMovedLogRecognizeTheRetryOfARemoteBatch) {
  const auto spec = [](int32_t sequence) {
    return BatchSpec{.producer_id = ProducerId(7),
                     .producer_epoch = ProducerEpoch(0),
                     .base_sequence = sequence};
  };
  for (int32_t sequence = 0; sequence < 10; ++sequence) a.produce(1, spec(sequence));
  a.settle();
  b.replicate(a);
  const std::string target = a.tiered().status().log_directory == "/data" ? "/other" : "/data";
  ASSERT_EQ(a.on.table->move(kPartition, target, true), ErrorCode::NONE);
  a.run();
  // The truncation rebuilds the producer state from the files of the moved log.
  ASSERT_TRUE(a.on.partition()->log()->log->truncation().truncate_to(Offset(9), kNow));
  for (auto* broker : {&a, &b}) {
    broker->restart();
    broker->lead(1);
    ASSERT_EQ(broker->facts().local_start, Offset(8));
    for (const int32_t sequence : {0, 7}) {
      const auto appended = broker->append(to_append(batch_of(spec(sequence))));
      EXPECT_TRUE(appended && appended->result.duplicate) << sequence;
    }
  }
}

TEST_F(TieringTest, AFollowerWithoutRoomForTheProducerStateKeepsItsLog) {
  produce(2);
  a.produce(7);
  a.settle();
  RemotePrefix prefix = remote_prefix_of(*a.on.partition()->log()->log);
  for (int id = 0; id < 50'000; ++id) prefix.producers.emplace_back().producer_id = ProducerId(id);
  const std::string directory = b.tiered().status().log_directory;
  b.on.disk.set_room(directory, 1'500'000);
  EXPECT_FALSE(b.on.partition()->follower().restart_after(LeaderEpoch(0), prefix));
  EXPECT_FALSE(b.on.directories->any_offline());
  EXPECT_EQ(b.consume().size(), 2U);
  b.on.disk.set_room(directory, 1'000'000'000);
  EXPECT_TRUE(b.on.partition()->follower().restart_after(LeaderEpoch(0), prefix));
}

TEST_F(TieringTest, T11TheStatusNamesWhatBlocksUploads) {
  a.produce(1, {.producer_id = ProducerId(7),
                .producer_epoch = ProducerEpoch(0),
                .base_sequence = 0,
                .transactional = true});
  a.produce(8);
  a.settle();
  a.on.loop.advance(Duration::seconds(3));
  const PartitionTiering blocked = a.tiered().status();
  EXPECT_TRUE(blocked.waits_for_transaction);
  EXPECT_EQ(blocked.lag_bytes, 8 * kBatchBytes);
  EXPECT_EQ(blocked.lag_time.to_millis(), 3000);
  ASSERT_TRUE(a.append(marker_to_append(ProducerId(7), ProducerEpoch(0), false)));
  disturb("put", ".log");
  EXPECT_FALSE(a.work());
  EXPECT_TRUE(a.tiered().status().error);
  heal();
  a.settle();
  EXPECT_FALSE(a.tiered().status().error);
  EXPECT_EQ(a.tiered().status().lag_segments, 0);
}

TEST_F(TieringTest, T12APauseKeepsLocalSegmentsAndLeavesNoGap) {
  produce(9);
  a.settle();
  a.configure(&LogConfig::remote_log_copy_disable, true);
  produce(12);
  a.settle();
  b.settle();
  EXPECT_EQ(manifest().end, Offset(8));
  EXPECT_EQ(a.facts().local_start, Offset(8));
  EXPECT_EQ(b.facts().local_start, Offset(6));
  a.configure(&LogConfig::remote_log_copy_disable, false);
  a.settle();
  EXPECT_EQ(manifest().bytes(), 20 * kBatchBytes);
}

TEST_F(TieringTest, T13ALeaderThatCannotReadTheManifestChangesNothing) {
  produce(9);
  a.settle();
  b.settle();
  b.lead(1);
  b.produce(9);
  const auto expect_no_change = [this] {
    const auto before = store.objects();
    EXPECT_FALSE(b.work());
    EXPECT_EQ(store.objects(), before);
    EXPECT_EQ(b.facts().log_start, Offset(0));
    EXPECT_EQ(b.facts().local_start, Offset(6));
  };
  disturb("get", "manifest.json");
  expect_no_change();
  heal();
  put(remote_layout::manifest_key(folder), "{}");
  expect_no_change();
  remove(remote_layout::manifest_key(folder));
  for (const char* suffix : {".log", "index"})
    for (const std::string& key : keys(suffix)) remove(key);
  expect_no_change();
}

TEST_F(TieringTest, T14AManifestWriteWithAnUnknownResultLosesNothing) {
  for (const Fault fault : {Fault::fail, Fault::lose_response, Fault::delay}) {
    a.settle();
    const Offset local_start = a.facts().local_start;
    produce(8);
    disturb("put_if", "manifest.json", fault);
    EXPECT_FALSE(a.work());
    EXPECT_EQ(a.facts().local_start, local_start);
    heal();
    ASSERT_TRUE(a.tiered().keep_up(true).status);
    store.apply_delayed();
  }
  a.settle();
  EXPECT_EQ(keys(".log").size(), 5U);
  EXPECT_EQ(a.consume().size(), 24U);
}

TEST_F(TieringTest, T22AFormerLeaderDoesNotDeleteTheUploadsOfItsSuccessor) {
  produce(10);
  bool has_failed_over = false;
  store.set_fault([&](std::string_view operation, const std::string&) {
    const bool is_sweep = operation == "list" && !keys("manifest.json").empty();
    if (is_sweep && !std::exchange(has_failed_over, true)) {
      b.lead(1);
      b.settle();
    }
    return Fault::none;
  });
  EXPECT_FALSE(a.work());
  EXPECT_EQ(b.facts().local_start, Offset(9));
  EXPECT_EQ(b.consume().size(), 10U);
}

// The successor of an unclean election uploads below the start offset of the former leader.
TEST_F(TieringTest, T22ALateDeletionSparesTheUploadsOfALaterEpoch) {
  produce(2);
  a.produce(19);
  a.settle();
  ASSERT_TRUE(a.on.partition()->delete_records(Offset(16)));
  disturb("remove", "");
  EXPECT_FALSE(a.work());
  heal();
  b.lead(1);
  b.produce(12);
  b.settle();
  (void)a.work();
  EXPECT_EQ(b.consume().size(), 14U);
}

TEST_F(TieringTest, T23AFormerLeaderDoesNotWriteTheManifest) {
  produce(5);
  a.settle();
  b.lead(1);
  b.produce(9);
  b.settle();
  const Manifest before = manifest();
  a.produce(9);
  for (int attempt = 0; attempt < 2; ++attempt) EXPECT_FALSE(a.work());
  EXPECT_EQ(manifest(), before);
}

TEST_F(TieringTest, T24NothingIsUploadedOrDeletedWithoutTheRightMarker) {
  produce(9);
  a.settle();
  produce(4);
  a.configure(&LogConfig::retention_bytes, 1);
  for (const std::string& marker : {encode_store_marker({{9, 9}, "cluster"}),
                                    encode_store_marker({{3, 4}, "other"}), std::string()}) {
    marker.empty() ? remove(remote_layout::kMarkerKey) : put(remote_layout::kMarkerKey, marker);
    const auto before = store.objects();
    EXPECT_EQ(a.work().code(), ErrorCode::INVALID_CONFIG);
    EXPECT_EQ(b.work().code(), ErrorCode::INVALID_CONFIG);
    EXPECT_EQ(store.objects(), before);
    EXPECT_EQ(b.facts().local_start, Offset(0));
  }
}

TEST_F(TieringTest, ObjectsThatCannotBeDeletedDoNotStopUploads) {
  a.configure(&LogConfig::retention_bytes, int64_t{9} * kBatchBytes);
  disturb("remove", "");
  produce(21);
  EXPECT_FALSE(a.work());
  EXPECT_TRUE(a.tiered().status().error);
  EXPECT_EQ(a.facts().local_start, Offset(20));
  heal();
  a.settle();
  EXPECT_EQ(keys(".log").size(), 2U);
}

TEST_F(TieringTest, ADamagedSegmentIsNotUploaded) {
  produce(5);
  ASSERT_TRUE((*a.facts().segments->front()->file())->write_at(bytes_of("x"), kBatchBytes - 3));
  EXPECT_EQ(a.work().code(), ErrorCode::CORRUPT_MESSAGE);
  b.settle();
  EXPECT_EQ(b.facts().local_start, Offset(0));
}

TEST_F(TieringTest, ALeaderWithAnEmptyDiskContinuesAfterTheRemoteLog) {
  a.produce(9);
  a.settle();
  b.lead(1);
  EXPECT_EQ(b.on.produce().code(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_TRUE(b.tiered().status().awaits_manifest);
  b.settle();
  EXPECT_EQ(b.on.produce()->result.base_offset, Offset(8));
  EXPECT_EQ(b.consume().size(), 9U);
}

TEST_F(TieringTest, AnEmptyPartitionFailsOverWithoutTheStore) {
  b.replicate(a);
  b.lead(1);
  EXPECT_TRUE(b.on.produce());
}

TEST_F(TieringTest, TheActiveSegmentIsUploadedAfterItsTime) {
  a.parts->context.settings.segment_ms = 5000;
  a.settle();
  a.produce(1, {.timestamp = 1});
  a.on.loop.advance(Duration::seconds(4));
  a.settle();
  EXPECT_TRUE(manifest().empty());
  a.on.loop.advance(Duration::seconds(1));
  a.settle();
  EXPECT_EQ(manifest().end, Offset(1));
}

TEST_F(TieringTest, OldLocalTimestampsDoNotExpireNewerRemoteRecords) {
  a.configure(&LogConfig::retention_ms, 1'000'000);
  a.produce(4);
  a.produce(1, {.timestamp = 1});
  a.settle();
  a.on.directories->upkeep().apply_retention(kNow);
  EXPECT_EQ(a.consume().size(), 5U);
}

TEST_F(TieringTest, ARecallBringsAllRecordsHomeBeforeTheObjectsAreDeleted) {
  produce(21);
  const auto written = a.consume();
  for (TieredBroker* broker : {&a, &b}) {
    broker->settle();
    broker->configure(&LogConfig::quokka_remote_recall, true);
    broker->settle();
  }
  for (TieredBroker* broker : {&a, &b}) {
    broker->configure(&LogConfig::remote_log_delete_on_disable, true);
    broker->configure(&LogConfig::remote_storage_enable, false);
    broker->settle();
    EXPECT_TRUE(keys(".log").empty());
    broker->restart();
    broker->lead(1);
    EXPECT_EQ(broker->facts().local_bytes, 21 * kBatchBytes);
    EXPECT_EQ(broker->consume(), written);
  }
  b.on.set_config(tiered_config(3));
  b.settle();
  EXPECT_GE(b.facts().local_start, Offset(18));
  EXPECT_EQ(b.consume(), written);
}

TEST_F(TieringTest, DisablingWithoutARecallDropsTheRemoteRecordsOnlyOnRequest) {
  produce(9);
  a.settle();
  a.configure(&LogConfig::remote_storage_enable, false);
  a.settle();
  EXPECT_EQ(a.consume().size(), 9U);
  a.configure(&LogConfig::remote_log_delete_on_disable, true);
  a.settle();
  EXPECT_EQ(a.facts().log_start, Offset(8));
  EXPECT_TRUE(keys(".log").empty());
}

TEST_F(TieringTest, AHoldSuspendsRemoteRetentionButNotUploads) {
  a.on.directories->deletion_hold().set(DeletionHold::State::unconfirmed);
  a.configure(&LogConfig::retention_bytes, 0);
  produce(9);
  a.settle();
  EXPECT_EQ(a.facts().local_start, Offset(8));
  EXPECT_EQ(a.consume().size(), 9U);
  EXPECT_EQ(a.tiered().held_records().bytes, 8 * kBatchBytes);
  EXPECT_TRUE(a.tiered().has_counted_held_records());
  a.configure(&LogConfig::retention_ms, 123'456'789);
  EXPECT_FALSE(a.tiered().has_counted_held_records());
  a.on.directories->deletion_hold().set(DeletionHold::State::released);
  a.settle();
  EXPECT_TRUE(keys(".log").empty());
}

struct HeldPurgeTest : TieringTest, ::testing::WithParamInterface<int64_t> {};
INSTANTIATE_TEST_SUITE_P(LocalRetentionBytes, HeldPurgeTest, ::testing::Values(0, -1));

TEST_P(HeldPurgeTest, DisablingDeletesNothingUntilTheHoldEnds) {
  a.configure(&LogConfig::local_retention_bytes, GetParam());
  produce(9);
  a.settle();
  a.on.directories->deletion_hold().set(DeletionHold::State::unconfirmed);
  a.configure(&LogConfig::remote_log_delete_on_disable, true);
  a.configure(&LogConfig::remote_storage_enable, false);
  a.settle();
  EXPECT_EQ(a.consume().size(), 9U);
  EXPECT_EQ(keys(".log").size(), 2U);
  EXPECT_EQ(a.tiered().held_records().records, 8);
  a.on.directories->deletion_hold().set(DeletionHold::State::released);
  a.settle();
  EXPECT_TRUE(keys(".log").empty());
}

TEST_F(TieringTest, AMoveBetweenDisksCopiesOnlyTheLocalRecords) {
  produce(10);
  a.settle();
  const std::string target = a.tiered().status().log_directory == "/data" ? "/other" : "/data";
  ASSERT_EQ(a.on.table->move(kPartition, target, true), ErrorCode::NONE);
  a.run();
  ASSERT_EQ(a.tiered().status().log_directory, target);
  a.restart();
  a.lead(1);
  EXPECT_EQ(a.facts().local_start, Offset(8));
  EXPECT_EQ(a.consume().size(), 10U);
}

// The first segment of such a log begins above the log start offset.
TEST_F(TieringTest, AHugeGapAtTheStartOfAnUntieredLogIsNotRemote) {
  constexpr int64_t kFirst = int64_t{1} << 32;
  b.configure(&LogConfig::remote_storage_enable, false);
  ASSERT_TRUE(b.on.partition()->log()->log->append_as_follower(leader_batches(kFirst, 1, 0), kNow));
  b.lead(1);
  b.query.replica = kTwo;
  ASSERT_EQ(b.fetch(0).records.base_offset, Offset(kFirst));
  const std::string target = b.tiered().status().log_directory == "/data" ? "/other" : "/data";
  ASSERT_EQ(b.on.table->move(kPartition, target, true), ErrorCode::NONE);
  b.run();
  EXPECT_EQ(b.tiered().status().log_directory, target);
  b.configure(&LogConfig::retention_ms, 1);
  b.on.directories->upkeep().apply_retention(kNow);
  EXPECT_EQ(b.facts().local_bytes, 0);
}

TEST_F(TieringTest, PagesAreReadCutAndExpired) {
  a.configure(&LogConfig::segment_bytes, kBatchBytes);
  for (int i = 0; i < 30; ++i) {
    i < 20 ? produce(10) : a.produce(10);
    a.settle();
    b.settle();
  }
  ASSERT_EQ(manifest().pages.size(), 2U);
  EXPECT_EQ(a.consume().size(), 300U);
  ASSERT_TRUE(a.on.partition()->delete_records(Offset(130)));
  a.settle();
  EXPECT_EQ(manifest().bytes(), 169 * kBatchBytes);
  EXPECT_EQ(keys(".log").size(), 169U);
  EXPECT_EQ(keys(".page.json").size(), 1U);
  b.lead(1);
  b.settle();
  EXPECT_EQ(manifest().bytes(), 70 * kBatchBytes);
  EXPECT_EQ(b.consume().size(), 70U);
}

// Cuts the power at each disk operation of a deletion and of a recall.
TEST(TieringPowerLoss, TheLocalLogNeverHasAHole) {
  for (int operations = 0, left = -1; left < 0; ++operations) {
    TieredCluster cluster;
    TieredBroker& b = cluster.b;
    cluster.produce(13);
    b.settle();
    cluster.a.settle();
    left = operations;
    b.on.disk.set_fault([&left](const MemoryDisk::Operation&) { return --left < 0; });
    (void)b.work();
    b.configure(&LogConfig::quokka_remote_recall, true);
    (void)b.work();
    b.on.disk.set_fault(nullptr);
    SeededRandom random(static_cast<uint64_t>(operations));
    b.on.disk.lose_power_at_random(random);
    b.restart();
    b.lead(1);
    ASSERT_EQ(b.consume().size(), 13U) << "after " << operations << " operations";
  }
}

TEST(TieringPowerLoss, AFollowerNeverSkipsRecordsWithoutTheirEpochsAndProducers) {
  for (int operations = 0, left = -1; left < 0; ++operations) {
    TieredCluster cluster;
    TieredBroker &a = cluster.a, &b = cluster.b;
    cluster.produce(2);
    b.settle();
    a.lead(1);
    a.produce(
        1, {.producer_id = ProducerId(7), .producer_epoch = ProducerEpoch(0), .base_sequence = 0});
    a.produce(6);
    a.settle();
    b.follow(1);
    left = operations;
    b.on.disk.set_fault([&left](const MemoryDisk::Operation&) { return --left < 0; });
    (void)b.on.partition()->follower().restart_after(
        LeaderEpoch(1), remote_prefix_of(*a.on.partition()->log()->log));
    b.on.disk.set_fault(nullptr);
    SeededRandom random(static_cast<uint64_t>(operations));
    b.on.disk.lose_power_at_random(random);
    b.restart();
    b.follow(1);
    SCOPED_TRACE(operations);
    const bool has_skipped = b.on.log_end() == Offset(8);
    EXPECT_EQ(b.facts().log_start, Offset(0));
    EXPECT_EQ(b.facts().epochs == a.facts().epochs, has_skipped);
    EXPECT_EQ(b.on.partition()->producers()->size() == 1, has_skipped);
  }
}

}  // namespace
}  // namespace quokka::testing
