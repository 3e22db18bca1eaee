// ZooKeeper, manifests and log directories that have gone back in time, and a store that is full.
// The ids are rows of integration-tests/hazards.md.
#include <gmock/gmock.h>

#include "broker/remote/lost_config.h"
#include "broker/remote/testing/tiered_broker.h"
#include "coord/remote/manifest_edits.h"
#include "coord/session/testing/fake_zookeeper.h"

namespace quokka::testing {
namespace {

using ::testing::HasSubstr;

struct OldMetadataTest : ::testing::Test, TieredCluster {
  static constexpr Duration kGrace = TierSettings().grace;

  void offload(int batches) {
    produce(batches);
    a.settle();
    b.settle();
  }
  std::string stored_manifest() const { return store.objects().at(manifest_key); }
  static std::string conflict_of(TieredBroker& broker) {
    return broker.tiered().status().conflict.value_or(Error()).message;
  }
  static LogConfig config_at(int64_t changed_ms, int64_t retention_ms = -1) {
    LogConfig config = tiered_config(4);
    config.changed_ms = changed_ms;
    config.retention_ms = retention_ms;
    return config;
  }
  static void restart_with(TieredBroker& broker, const LogConfig& config, int epoch) {
    broker.on.config = std::make_shared<LogConfig>(config);
    broker.restart();
    broker.lead(epoch);
  }
  static void apply_all_retention(TieredBroker& broker) {
    broker.on.directories->upkeep().apply_retention(broker.on.loop.wall_now());
    (void)broker.work();
  }

  const std::string manifest_key = remote_layout::manifest_key(folder);
};

TEST_F(OldMetadataTest, T25AConfigFromBeforeTieringDropsNothing) {
  LogConfig untiered = config_at(100, 1);
  untiered.remote_storage_enable = false;
  a.on.set_config(config_at(200));
  offload(21);
  const auto written = a.consume();
  restart_with(a, untiered, 1);
  a.on.loop.advance(Duration::seconds(60));
  apply_all_retention(a);
  EXPECT_EQ(a.consume(), written);
  EXPECT_THAT(
      conflict_of(a),
      HasSubstr("--add-config remote.storage.enable=true,cleanup.policy=delete,retention.ms=-1,"));
  a.on.set_config(config_at(300));
  a.settle();
  EXPECT_EQ(conflict_of(a), "");
  EXPECT_EQ(a.consume(), written);
}

TEST_F(OldMetadataTest, T25ALogOfAnUnknownTopicTakesTheConfigOfTheRestoredOne) {
  a.on.set_config(config_at(200));
  offload(21);
  a.on.config = std::make_shared<LogConfig>();
  a.restart();
  a.on.config = std::make_shared<LogConfig>(config_at(300));
  a.lead(1);
  a.settle();
  EXPECT_EQ(conflict_of(a), "");
  EXPECT_EQ(a.consume().size(), 21U);
}

TEST_F(OldMetadataTest, T25AnOlderRetentionWaitsForAConfirmation) {
  a.on.directories->deletion_hold().set_confirmed_generation(3);
  a.on.set_config(config_at(200));
  offload(21);
  // The second replica learns of the newer config only from the manifest.
  for (TieredBroker* broker : {&a, &b}) {
    restart_with(*broker, config_at(100, 1000), broker == &a ? 1 : 2);
    RetentionRecord missed;
    broker->parts->context.look_for_config =
        [&](const std::string&, const RetentionRecord& record) { missed = record; };
    broker->settle();
    EXPECT_EQ(missed, (RetentionRecord{200, -1, -1, 3}));
    broker->on.loop.advance(Duration::seconds(60));
    broker->on.set_config(config_at(LogConfig::kUnreadable));
    broker->settle();
    broker->on.set_config(config_at(100, 1000));
    apply_all_retention(*broker);
    EXPECT_EQ(broker->consume().size(), 21U);
    broker->parts->context.look_for_config = nullptr;
  }
  DeletionHold& hold = b.on.directories->deletion_hold();
  hold.set(DeletionHold::State::unconfirmed);
  b.settle();
  EXPECT_EQ(conflict_of(b), "");
  EXPECT_GT(b.tiered().held_records().bytes, 0);
  EXPECT_EQ(manifest().retention.ms, -1);
  hold.set_confirmed_generation(4);
  hold.set(DeletionHold::State::released);
  b.lead(3);
  b.settle();
  EXPECT_TRUE(keys(".log").empty());
  EXPECT_EQ(manifest().retention, (RetentionRecord{100, 1000, -1, 4}));
}

TEST_F(OldMetadataTest, AConfirmationDoesNotCoverALogWithAnUntieredConfig) {
  LogConfig untiered = config_at(100, 1000);
  untiered.remote_storage_enable = false;
  a.on.set_config(config_at(200));
  offload(21);
  restart_with(a, untiered, 1);
  a.on.directories->deletion_hold().set_confirmed_generation(1);
  a.settle();
  EXPECT_EQ(a.facts().conflict, ConfigConflict::untiered);
  a.on.set_config(config_at(300, 1000));
  EXPECT_EQ(a.facts().conflict, ConfigConflict::shorter_retention);
}

TEST_F(OldMetadataTest, OnlyAConfigThatZookeeperHasLostActivatesTheHold) {
  FakeZookeeper zookeeper{a.on.loop};
  FakeSession session{zookeeper, a.on.loop, 600'000};
  Scope scope{a.on.loop};
  const auto is_lost = [&](const std::string& topic, int64_t changed_ms, int32_t generation = 0) {
    DeletionHold hold;
    hold.set_confirmed_generation(generation);
    report_if_config_is_lost(session, scope, hold, topic, {changed_ms});
    a.on.loop.advance(Duration::seconds(1));
    return hold.is_active();
  };
  a.on.loop.advance(Duration::seconds(1));
  const int64_t written_ms = a.on.loop.wall_now().ms;
  for (const char* path : {"/config", "/config/brokers", "/config/topics", "/config/topics/t"})
    zookeeper.put(path, "");
  zookeeper.put("/config/topics/own", R"({"version":1,"config":{"retention.ms":"1"}})");
  EXPECT_FALSE(is_lost("t", written_ms)) << "the broker's notification lags";
  EXPECT_FALSE(is_lost("deleted", written_ms));
  EXPECT_TRUE(is_lost("t", written_ms + 1));
  EXPECT_FALSE(is_lost("t", written_ms + 1, 1)) << "the restore is confirmed";
  zookeeper.put("/config/brokers/<default>", "");
  EXPECT_FALSE(is_lost("t", written_ms + 1));
  EXPECT_TRUE(is_lost("own", written_ms + 1)) << "the defaults do not apply";
}

TEST_F(OldMetadataTest, AMarkWithoutAGenerationIsIntact) {
  TierMark mark = a.on.partition()->log()->log->tiering().mark();
  EXPECT_TRUE(mark.load("0\n200 -1 -1\n20 5\n7\n"));
  EXPECT_EQ(mark.encode(), "0\n200 -1 -1\n20 5\n7\n0\n");
}

TEST_F(OldMetadataTest, AFollowerLeavesTheTotalRetentionToItsLeader) {
  offload(21);
  b.on.set_config(config_at(300, 1000));
  b.on.loop.advance(Duration::seconds(60));
  apply_all_retention(b);
  EXPECT_EQ(b.consume().size(), 21U);
}

TEST_F(OldMetadataTest, T25AnOldRequestToPurgeIsNotServedAgain) {
  LogConfig purging = config_at(100);
  purging.remote_storage_enable = false;
  purging.remote_log_delete_on_disable = true;
  a.on.set_config(config_at(200));
  offload(21);
  restart_with(a, purging, 1);
  a.settle();
  EXPECT_EQ(a.consume().size(), 21U);
}

TEST_F(OldMetadataTest, TheLastStepOfARecallWaitsForTheRecords) {
  offload(21);
  LogConfig last_step = config_at(100);
  last_step.remote_storage_enable = false;
  last_step.remote_log_delete_on_disable = last_step.quokka_remote_recall = true;
  a.on.set_config(last_step);
  a.settle();
  EXPECT_TRUE(keys(".log").empty());
  EXPECT_EQ(a.consume().size(), 21U);
}

TEST_F(OldMetadataTest, ARecallDeletesOnlyTheRecordsThatItHasDownloaded) {
  produce(10);
  a.produce(11);
  a.settle();
  b.lead(1);
  b.produce(15);
  b.settle();
  Manifest with_gap = manifest();
  with_gap.segments[0] = gap_segment(Offset(0), Offset(4));
  put(manifest_key, encode_manifest(with_gap));
  const std::string late = keys(".log").front(), content = store.objects().at(late);
  remove(late);
  b.configure(&LogConfig::quokka_remote_recall, true);
  b.settle();
  put(late, content);
  b.configure(&LogConfig::remote_log_delete_on_disable, true);
  b.configure(&LogConfig::remote_storage_enable, false);
  b.settle();
  ASSERT_TRUE(manifest().empty());
  std::vector<int64_t> kept;
  for (const std::string& key : keys(".log")) {
    const RemoteName name = *remote_layout::parse_name(key);
    if (name.leader_epoch.value == 0) kept.push_back(name.base.value);
  }
  EXPECT_THAT(kept, ::testing::ElementsAre(0, 8, 12, 16));
  EXPECT_EQ(keys(".superseded.json").size(), 1U);
}

TEST_F(OldMetadataTest, T29TheLeaderCompletesAnOldOrMissingManifest) {
  a.settle();
  const std::string empty = stored_manifest();
  offload(9);
  const std::string old = stored_manifest();
  offload(12);
  auto written = a.consume();
  int epoch = 0;
  for (const std::string& content : {old, empty, std::string()}) {
    content.empty() ? remove(manifest_key) : put(manifest_key, content);
    TieredBroker& leader = ++epoch % 2 == 0 ? a : b;
    leader.lead(epoch);
    leader.settle();
    leader.on.loop.advance(kGrace);
    leader.settle();
    EXPECT_EQ(leader.consume(), written);
  }
}

TEST_F(OldMetadataTest, T29ALiveLeaderNoticesThatItsManifestWasReplaced) {
  offload(9);
  const std::string old = stored_manifest();
  offload(12);
  put(manifest_key, old);
  produce(4);
  EXPECT_FALSE(a.work());
  a.settle();
  EXPECT_EQ(a.consume().size(), 25U);
}

TEST_F(OldMetadataTest, AHoleBelowTheLocalLogStopsTieringUntilItIsFilled) {
  offload(9);
  const std::string old = stored_manifest();
  offload(12);
  const std::string lost = keys(".log").at(3), content = store.objects().at(lost);
  put(manifest_key, old);
  remove(lost);
  const auto before = keys(".log");
  a.lead(1);
  EXPECT_FALSE(a.work());
  EXPECT_EQ(a.consume().size(), 12U);
  EXPECT_THAT(conflict_of(a), HasSubstr("no intact segment with offset 12"));
  EXPECT_THAT(conflict_of(a), HasSubstr("--accept-gaps --end-offset 20 --execute"));
  EXPECT_EQ(keys(".log"), before);
  put(lost, content);
  a.settle();
  EXPECT_EQ(a.consume().size(), 21U);
}

TEST_F(OldMetadataTest, ALeaderDoesNotAcceptTheLossOfTheFirstSegmentByItself) {
  offload(21);
  remove(manifest_key);
  remove(keys(".log").front());
  a.lead(1);
  for (int attempt = 0; attempt < 2; ++attempt) EXPECT_EQ(a.work().code(), kTieringConflict);
}

TEST_F(OldMetadataTest, TheLeaderTakesAnAcceptedGapThatHidesALeaderChange) {
  offload(9);
  const std::string old = stored_manifest();
  const std::vector<std::string> kept = keys("");
  a.lead(1);
  a.produce(12);
  a.settle();
  for (const std::string& key : keys(""))
    if (!std::ranges::contains(kept, key)) remove(key);
  put(manifest_key, old);
  a.lead(2);
  EXPECT_EQ(a.work().code(), kTieringConflict);
  Manifest repaired = manifest();
  EXPECT_TRUE(manifest_edits::append(repaired, gap_segment(Offset(8), Offset(20)), {}));
  put(manifest_key, encode_manifest(repaired));
  a.settle();
  EXPECT_EQ(a.consume().size(), 9U);
  EXPECT_TRUE(manifest().superseded.empty());
}

TEST_F(OldMetadataTest, AManifestIsNoLongerACopyOnceALeaderHasWrittenIt) {
  offload(9);
  Manifest copy = manifest();
  copy.copied_from = "another store";
  put(manifest_key, encode_manifest(copy));
  a.lead(1);
  a.settle();
  EXPECT_EQ(manifest().copied_from, "");
}

TEST(ManifestAppendTest, TheFirstSegmentMustNotLeaveAHole) {
  Manifest empty;
  empty.start = empty.end = Offset(8);
  EXPECT_FALSE(manifest_edits::append(empty, gap_segment(Offset(9), Offset(20)), {}));
  EXPECT_TRUE(empty.segments.empty());
}

TEST_F(OldMetadataTest, ALogThatEndsInsideTheLastGapLeadsFromThere) {
  offload(10);
  Manifest restored = manifest();
  EXPECT_TRUE(manifest_edits::append(restored, gap_segment(Offset(8), Offset(20)), {}));
  put(manifest_key, encode_manifest(restored));
  b.configure(&LogConfig::quokka_remote_leader_wait_ms, 3000);
  b.restart();
  b.lead(1);
  b.settle();
  EXPECT_EQ(b.consume().size(), 10U);
}

TEST_F(OldMetadataTest, AShortLogWaitsForTheRepairOfADamagedManifest) {
  produce(6);
  b.settle();
  a.produce(15);
  a.settle();
  put(manifest_key, "damaged");
  b.configure(&LogConfig::quokka_remote_leader_wait_ms, 3000);
  b.restart();
  b.lead(1);
  EXPECT_FALSE(b.work());
  b.on.loop.advance(Duration::seconds(3));
  PartitionTier(*b.on.partition()).lead_if_overdue();
  EXPECT_FALSE(b.on.produce());
  EXPECT_THAT(conflict_of(b), HasSubstr("quokka remote repair"));
}

TEST_F(OldMetadataTest, T27AnUnlistedUploadStaysForTheGracePeriod) {
  a.settle();
  produce(5);
  disturb("put_if", "manifest.json");
  EXPECT_FALSE(a.work());
  heal();
  b.lead(1);
  b.settle();
  b.on.loop.advance(Duration::millis(kGrace.to_millis() - 1000));
  b.produce(2);
  b.settle();
  const size_t listed = manifest().segments.size();
  EXPECT_EQ(keys(".log").size(), listed + 1);
  b.on.loop.advance(Duration::seconds(1));
  b.settle();
  EXPECT_EQ(keys(".log").size(), listed);
  EXPECT_TRUE(manifest().unlisted.empty());
}

TEST_F(OldMetadataTest, T27AnUnlistedUploadOutlastsTheLogStartOffset) {
  a.settle();
  produce(5);
  disturb("put_if", "manifest.json");
  EXPECT_FALSE(a.work());
  heal();
  const std::vector<std::string> unlisted = keys(".log");
  ASSERT_EQ(unlisted.size(), 1U);
  b.lead(1);
  b.settle();
  ASSERT_TRUE(b.on.partition()->delete_records(Offset(5)));
  b.settle();
  EXPECT_EQ(keys(".log"), unlisted);
}

TEST_F(OldMetadataTest, T26SupersededRecordsOutlastRetentionForTheGracePeriod) {
  produce(10);
  a.produce(11);
  a.settle();
  b.lead(1);
  b.produce(15);
  b.settle();
  EXPECT_EQ(b.tiered().status().set_aside.value().start, Offset(10));
  ASSERT_TRUE(b.on.partition()->delete_records(Offset(25)));
  b.settle();
  const auto first_history = [this] {
    return std::ranges::count_if(keys(".log"), [](const std::string& key) {
      return remote_layout::parse_name(key)->leader_epoch.value == 0;
    });
  };
  EXPECT_EQ(first_history(), 3);
  b.on.loop.advance(kGrace);
  b.settle();
  EXPECT_TRUE(keys(".log").empty());
  EXPECT_FALSE(b.tiered().status().set_aside);
}

TEST_F(OldMetadataTest, T26ALogStartOffsetWithoutARequestDeletesNothingAtOnce) {
  offload(21);
  const std::vector<std::string> before = keys(".log");
  // A replica without the mark has run as an untiered one.
  ASSERT_TRUE(a.on.disk.remove(a.on.partition()->log()->log->files().path_of(TierMark::kFile)));
  ASSERT_TRUE(a.on.disk.sync_directory(a.on.partition()->log()->log->files().directory()));
  restart_with(a, LogConfig(), 1);
  a.on.set_config(config_at(100));
  a.settle();
  EXPECT_THAT(keys(".log"), ::testing::IsSupersetOf(before));
  EXPECT_EQ(a.tiered().status().set_aside.value().end, Offset(20));
}

TEST_F(OldMetadataTest, AShortLogContinuesAfterTheRemoteOne) {
  produce(6);
  b.settle();
  a.produce(15);
  a.settle();
  auto written = a.consume();
  written.erase(20);
  remove(manifest_key);
  b.configure(&LogConfig::quokka_remote_leader_wait_ms, 3000);
  b.restart();
  b.lead(1);
  EXPECT_FALSE(b.on.produce());
  b.settle();
  const auto read = b.consume();
  EXPECT_TRUE(std::ranges::includes(read, written));
  EXPECT_GE(b.on.produce()->result.base_offset, Offset(20));
}

TEST_F(OldMetadataTest, ALeaderWithRecordsWaitsOnlyBrieflyForTheStore) {
  produce(6);
  b.settle();
  b.configure(&LogConfig::quokka_remote_leader_wait_ms, 3000);
  b.restart();
  b.lead(1);
  disturb("", "");
  EXPECT_FALSE(b.work());
  PartitionTier(*b.on.partition()).lead_if_overdue();
  EXPECT_FALSE(b.on.produce());
  b.on.loop.advance(Duration::seconds(3));
  PartitionTier(*b.on.partition()).lead_if_overdue();
  EXPECT_TRUE(b.on.produce());
}

TEST_F(OldMetadataTest, T28ALeaderEpochThatIsUsedTwiceDoesNotPassForAnUpload) {
  produce(6);
  a.lead(1);
  a.produce(15);
  a.settle();
  b.lead(1);
  b.produce(15, {.timestamp = kNow.ms + 1});
  const auto written = b.consume();
  b.settle();
  EXPECT_EQ(b.facts().local_start, Offset(18));
  EXPECT_EQ(b.consume(), written);
}

TEST_F(OldMetadataTest, T30NoReplicaDeletesRecordsWhoseObjectsAreMissing) {
  a.configure(&LogConfig::local_retention_bytes, -1);
  produce(21);
  const auto written = a.consume();
  a.settle();
  remove(keys(".log").at(2));
  EXPECT_FALSE(b.work());
  EXPECT_THAT(conflict_of(b), HasSubstr("lists offset 8"));
  EXPECT_EQ(b.facts().local_start, Offset(6));
  a.configure(&LogConfig::local_retention_bytes, 0);
  a.settle();
  b.settle();
  EXPECT_EQ(b.facts().local_start, Offset(18));
  EXPECT_EQ(a.consume(), written);
  EXPECT_EQ(b.consume(), written);
}

// The first history has expired beyond the end of the second one's log.
struct TwoHistoriesTest : OldMetadataTest {
  TwoHistoriesTest() {
    produce(2);
    b.settle();
    a.produce(39);
    a.settle();
    EXPECT_TRUE(a.on.partition()->delete_records(Offset(24)));
    a.settle();
    b.lead(1);
    b.produce(15, {.timestamp = kNow.ms + 1});
  }
};

TEST_F(TwoHistoriesTest, TheStartOffsetOfTheOtherOneDeletesNothing) {
  const std::string old = stored_manifest();
  b.produce(30, {.timestamp = kNow.ms + 1});
  b.settle();
  put(manifest_key, old);
  b.lead(2);
  b.settle();
  EXPECT_EQ(b.consume().size(), 47U);
}

TEST_F(TwoHistoriesTest, ALeaderDoesNotDiscardItsLaterRecordsForTheOtherOne) {
  ASSERT_TRUE(b.on.directories->upkeep().flush(b.on.partition()->log()));
  b.configure(&LogConfig::quokka_remote_leader_wait_ms, 3000);
  b.restart();
  b.lead(2);
  b.settle();
  EXPECT_EQ(b.facts().log_start, Offset(0));
  EXPECT_EQ(b.consume().size(), 17U);
}

TEST_F(OldMetadataTest, AMissingObjectIsNotTakenFromASupersededManifestAgain) {
  b.configure(&LogConfig::local_retention_bytes, -1);
  produce(10);
  a.produce(11);
  a.settle();
  remove(keys(".log").at(1));
  b.lead(1);
  b.produce(15);
  b.settle();
  b.configure(&LogConfig::local_retention_bytes, 0);
  b.settle();
  EXPECT_EQ(b.facts().local_start, Offset(24));
  EXPECT_EQ(b.consume().size(), 25U);
}

TEST_F(OldMetadataTest, AnInterruptedPurgeKeepsTheLocalRecords) {
  a.configure(&LogConfig::local_retention_bytes, -1);
  offload(21);
  a.configure(&LogConfig::remote_log_delete_on_disable, true);
  a.configure(&LogConfig::remote_storage_enable, false);
  disturb("remove", "");
  EXPECT_FALSE(a.work());
  heal();
  store.set_full(true);
  a.configure(&LogConfig::remote_storage_enable, true);
  EXPECT_FALSE(a.work());
  EXPECT_EQ(a.consume().size(), 21U);
}

TEST_F(OldMetadataTest, ConsumersSkipAGapUntilItIsFilled) {
  offload(21);
  const Manifest whole = manifest();
  Manifest with_gap = whole;
  with_gap.segments[1] = gap_segment(Offset(4), Offset(8));
  put(manifest_key, encode_manifest(with_gap));
  b.restart();
  b.lead(1);
  EXPECT_EQ(b.consume().size(), 17U);
  put(manifest_key, encode_manifest(whole));
  b.on.loop.advance(Duration::seconds(5));
  EXPECT_EQ(b.consume().size(), 21U);
}

TEST_F(OldMetadataTest, RetentionEmptiesAFullStore) {
  offload(21);
  store.set_full(true);
  a.configure(&LogConfig::retention_bytes, 9 * kBatchBytes);
  a.restart();
  a.lead(1);
  EXPECT_EQ(a.work().code(), kStoreFull);
  EXPECT_EQ(keys(".log").size(), 2U);
  EXPECT_EQ(a.consume().size(), 9U);
  store.set_full(false);
  a.settle();
  EXPECT_EQ(manifest().start, Offset(12));
}

TEST_F(OldMetadataTest, ExpiredRecordsLeaveTheDiskWithoutTheStore) {
  a.configure(&LogConfig::retention_ms, 1'000'000);
  offload(9);
  disturb("", "");
  produce(12);
  a.restart();
  a.lead(1);
  a.on.loop.advance(Duration::seconds(2000));
  apply_all_retention(a);
  EXPECT_EQ(a.facts().local_bytes, 0);
  heal();
  a.settle();
  EXPECT_TRUE(keys(".log").empty());
}

}  // namespace
}  // namespace quokka::testing
