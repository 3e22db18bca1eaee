// Tests quokka-replicas and the notes of -stray directories, through the replicas that use them.
#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"
#include "protocol/base/crc32c.h"

namespace quokka::recorded_facts_test {
namespace {

using testing::kOne;
using testing::kPartition;
using testing::kTwo;

const std::string kTable = "/data/quokka-replicas", kMarker = "/data/.kafka_cleanshutdown";
const std::string kKafkasMarker = R"({"version":0,"brokerEpoch":-1})";

struct Broker : testing::ReplicasOnMemory {
  using ReplicasOnMemory::ReplicasOnMemory;

  PartitionLogPtr log() { return directories->logs().find(kPartition); }
  Offset purged_end() {
    const PartitionLogPtr found = log();
    StateLock lock(*found->mutex);
    return found->record().purged_end;
  }
  // Copies ten records from broker 2. By default, that is not enough to catch up.
  void follow(std::vector<BrokerId> isr, Offset leader_start = Offset(0),
              Offset high_watermark = Offset(11)) {
    ASSERT_EQ(become(kTwo, 1, std::move(isr)), ErrorCode::NONE);
    ASSERT_TRUE(partition()->follower().append_fetched(
        LeaderEpoch(1), testing::leader_batches(0, 10, 1), high_watermark, leader_start));
  }
  void write(const std::string& path, std::string_view text) {
    ASSERT_TRUE(disk.replace_file(path, bytes_of(text)));
  }
  std::vector<bool> store(const MetadataStamp& stamp) {
    std::vector<bool> results;
    directories->store_stamp(stamp, [&](const Status& status) { results.push_back(status.ok()); });
    run();
    return results;
  }
  // Starts as after a power failure, but loads no log.
  Result<LogDirectories::Identity> reopen(std::vector<std::string> paths = {"/data"}) {
    table.reset();
    directories.reset();
    disk.lose_power();
    LogDirectories::Settings settings;
    settings.log_dirs = std::move(paths);
    directories = std::make_unique<LogDirectories>(disk, pool, loop, random, settings);
    return directories->open();
  }
  // Fails all disk operations of `work` after the first `steps`. Returns true if there were any.
  bool crashes_in(int steps, const std::function<void()>& work) {
    disk.set_fault([&](const MemoryDisk::Operation&) { return --steps < 0; });
    work();
    run();
    disk.set_fault(nullptr);
    disk.lose_power_at_random(random);
    restart(true);
    return steps < 0;
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      run();
      loop.advance(Duration::seconds(1));
    }
    run();
  }
  int64_t table_writes() {
    return std::ranges::count(disk.operations(), kTable, &MemoryDisk::Operation::to);
  }
  std::multiset<StrayReason> stray_reasons() {
    std::multiset<StrayReason> reasons;
    const auto entries = disk.list("/data");
    for (const DirectoryEntry& entry : *entries)
      if (entry.name.ends_with("-stray"))
        reasons.insert(
            parse_stray_note(
                disk.read_file("/data/" + entry.name + "/quokka-set-aside")->value_or(""))
                .reason);
    return reasons;
  }
};

TEST(RecordedFacts, TheHighestStampSurvivesAndOneDirectoryIsEnough) {
  Broker broker({}, {"/a", "/b"});
  ASSERT_TRUE(broker.directories->bind_identity("cluster", kOne));
  const MetadataStamp stamp{
      7, 2, ControllerEpoch(3), 999, {kOne, kTwo}, kOne, {int64_t{3} << 32, 5}};
  EXPECT_EQ(broker.store({5, 2}), std::vector{true});
  broker.directories->directories()[0]->activity().condition = DiskCondition::hanging;
  broker.directories->stop();
  EXPECT_EQ(broker.store(stamp), std::vector{true});
  EXPECT_EQ(broker.store({6}), std::vector{true});
  broker.disk.set_room("/b", 0);
  EXPECT_EQ(broker.store({8}), std::vector{false});
  EXPECT_EQ(broker.reopen({"/a", "/b"})->stamp, stamp);
}

TEST(RecordedFacts, APromotionSurvivesAPowerFailure) {
  Broker broker;
  for (const Uuid id : {Uuid{3, 4}, Uuid{1, 2}})
    broker.directories->store_promoted_mirrors({id},
                                               [](const Status& status) { EXPECT_TRUE(status); });
  broker.run();
  EXPECT_EQ(broker.table_writes(), 1);
  broker.restart(true);
  EXPECT_EQ(broker.directories->promoted_mirrors(), (std::vector<Uuid>{{3, 4}, {1, 2}}));
}

using Mirrors = std::map<TopicId, std::string>;
constexpr TopicId kMirror{1, 2}, kOtherMirror{3, 4};

TEST(RecordedFacts, MirrorsAreLostOnlyInARestoreAndUntilTheyAreKnownOrForgotten) {
  const Mirrors both{{kMirror, "a"}, {kOtherMirror, "b"}};
  for (const int32_t generation : {0, 1}) {
    Broker broker;
    broker.store({1});
    for (int i = 0; i < 2; ++i) {
      broker.directories->store_mirrors(both, {kMirror, kOtherMirror});
      broker.run();
      EXPECT_EQ(broker.table_writes(), 2);
    }
    for (const int64_t count : {2, 3}) {
      ASSERT_TRUE(broker.reopen({"/new", "/data"}));
      broker.store({count, generation});
      broker.directories->store_mirrors({}, {});
      broker.run();
      EXPECT_EQ(broker.directories->lost_mirrors(), generation == 0 ? Mirrors() : both);
    }
    broker.store({4, 2});
    broker.directories->forget_lost_mirrors("a");
    EXPECT_EQ(std::ssize(broker.directories->lost_mirrors()), generation);
    broker.directories->store_mirrors({}, {kOtherMirror});
    broker.run();
    EXPECT_EQ(broker.directories->lost_mirrors(), Mirrors());
  }
}

TEST(RecordedFacts, ARunningBrokerMayReadTheLinksBeforeItRecognizesARestore) {
  using State = DeletionHold::State;
  for (const bool is_restored : {false, true}) {
    Broker broker;
    LogDirectories& directories = *broker.directories;
    directories.store_mirrors({{kMirror, "a"}, {kOtherMirror, "a"}}, {kMirror, kOtherMirror});
    directories.deletion_hold().set(State::checking);
    directories.store_mirrors({{kOtherMirror, "a"}}, {kOtherMirror});
    EXPECT_EQ(directories.lost_mirrors(), Mirrors());
    directories.deletion_hold().set(State::released);
    broker.store({1, is_restored ? 1 : 0});
    directories.store_mirrors({}, {});
    broker.store({2, 2});
    EXPECT_EQ(directories.lost_mirrors(), (is_restored ? Mirrors{{kMirror, "a"}} : Mirrors()));
  }
}

TEST(RecordedFacts, ANewerVersionStopsTheStartAndDamageMakesEveryFactCautious) {
  LogConfig config;
  config.cleanup_compact = true;
  Broker broker(config);
  broker.follow({kOne, kTwo});
  broker.directories->close();
  std::string text = **broker.disk.read_file(kTable);
  broker.write(kTable, std::string(text).replace(0, 9, "version 3"));
  EXPECT_TRUE(broker.reopen());
  const std::string newer = "version 2\n";
  broker.write(kTable, newer + "crc " + std::to_string(crc32c(bytes_of(newer))) + "\n");
  EXPECT_EQ(broker.reopen().code(), ErrorCode::UNSUPPORTED_VERSION);
  broker.write(kTable, text.replace(text.find("stamp 0"), 7, "stamp 1"));
  EXPECT_EQ(broker.reopen()->stamp.count, 0);
  EXPECT_EQ(broker.store({1}), std::vector{true}) << "this write must not hide the damage";
  for (int starts = 0; starts < 2; ++starts) {
    broker.restart(true);
    EXPECT_EQ(broker.log()->integrity, LogIntegrity::recreated);
    EXPECT_EQ(broker.purged_end(), Offset(10));
  }
}

TEST(RecordedFacts, AWipedReplicaNeverHasALogWithoutItsRecord) {
  for (int steps = 0;; ++steps) {
    Broker broker;
    const bool crashed = broker.crashes_in(steps, [&] { (void)broker.become(kTwo, 1, {kTwo}); });
    if (crashed && !broker.log()) continue;
    ASSERT_EQ(broker.log()->integrity, LogIntegrity::recreated) << steps;
    if (!crashed) break;
  }
}

TEST(RecordedFacts, AllPartitionsOfARequestShareOneWrite) {
  for (const int32_t count : {10, 100}) {
    Broker broker({}, {"/data", "/other"});
    const auto become = [&](int32_t epoch, const std::vector<BrokerId>& isr) {
      std::vector<ReplicaTable::RoleChange> changes;
      for (int32_t i = 0; i < count; ++i)
        changes.push_back({{"t", PartitionIndex(i)},
                           broker.topic_id,
                           broker.registration,
                           Broker::role(kTwo, epoch, isr)});
      (void)broker.table->become(changes);
      broker.run();
    };
    become(1, {kTwo});
    EXPECT_EQ(broker.table_writes(), 1);
    become(2, {kTwo, kOne});
    EXPECT_EQ(broker.table_writes(), 2);
    EXPECT_TRUE(decode_replica_records(**broker.disk.read_file(kTable))->replicas.empty());
  }
}

TEST(RecordedFacts, AClearingThatFailedIsRepeated) {
  Broker broker;
  broker.follow({kTwo});
  broker.disk.set_room("/data", 0);
  broker.partition()->follower().on_in_sync();
  broker.run();
  broker.disk.set_room("/data", -1);
  broker.loop.advance(Duration::seconds(2));
  broker.run();
  broker.restart(true);
  EXPECT_EQ(broker.log()->integrity, LogIntegrity::unverified);
}

TEST(RecordedFacts, AClearingIsDurableWhenTheRequestEnds) {
  Broker broker;
  broker.follow({kTwo});
  (void)broker.table->become(
      {{kPartition, broker.topic_id, broker.registration, Broker::role(kTwo, 2, {kOne, kTwo})}});
  EXPECT_TRUE(decode_replica_records(**broker.disk.read_file(kTable))->replicas.empty());
  broker.run();
}

TEST(RecordedFacts, ALogThatCanJoinTheIsrIsNotRecreatedAfterACrash) {
  for (const int64_t high_watermark : {10, 11}) {
    Broker broker({}, {"/a", "/b"});
    // Each directory gets one log, and stores the records of both.
    const PartitionRole role = Broker::role(kTwo, 1, {kTwo});
    (void)broker.table->become(
        {{kPartition, broker.topic_id, broker.registration, role},
         {{kPartition.topic, PartitionIndex(1)}, broker.topic_id, broker.registration, role}});
    ASSERT_TRUE(broker.partition()->follower().append_fetched(
        LeaderEpoch(1), testing::leader_batches(0, 10, 1), Offset(high_watermark), Offset(0)));
    broker.crashes_in(0, [] {});
    EXPECT_EQ(broker.log()->integrity,
              high_watermark == 10 ? LogIntegrity::unverified : LogIntegrity::recreated);
  }
}

TEST(RecordedFacts, AFollowerAppendsNothingUntilItsClearingIsDurable) {
  for (const bool has_joined : {false, true}) {
    Broker broker;
    broker.follow({kTwo});
    PartitionFollower& follower = broker.partition()->follower();
    broker.disk.set_fault([](const MemoryDisk::Operation& each) { return each.to == kTable; });
    if (has_joined) follower.on_in_sync();
    EXPECT_FALSE(follower.append_fetched(LeaderEpoch(1), testing::leader_batches(10, 1, 1),
                                         Offset(10), Offset(0)));
    EXPECT_EQ(broker.log_end(), Offset(10));
    broker.run();
  }
}

TEST(RecordedFacts, ALogInAnOfflineDirectoryIsNotRecordedAsRecreated) {
  Broker broker({}, {"/data", "/failed"});
  broker.directories->directories()[1]->fail("I/O error");
  EXPECT_EQ(broker.become(kTwo, 1, {kTwo}), ErrorCode::KAFKA_STORAGE_ERROR);
  broker.store({1});
  EXPECT_TRUE(decode_replica_records(**broker.disk.read_file(kTable))->replicas.empty());
}

TEST(RecordedFacts, TheLoaderLeavesTheTemporaryFileOfAWriteInProgress) {
  Broker broker;
  broker.write(kTable + ".tmp", std::string(1000, 'x'));
  broker.restart(false);
  EXPECT_TRUE(*broker.disk.exists(kTable + ".tmp"));
  broker.store({3});
  EXPECT_EQ(broker.reopen()->stamp.count, 3);
}

TEST(RecordedFacts, ALogThatDivergesBelowItsStartIsCopiedFromTheLeadersStart) {
  for (const bool is_in_isr : {false, true}) {
    Broker broker;
    broker.follow({kOne, kTwo}, Offset(6), Offset(6));
    ASSERT_EQ(broker.become(testing::kThree, 2, {testing::kThree, is_in_isr ? kOne : kTwo}),
              ErrorCode::NONE);
    PartitionFollower& follower = broker.partition()->follower();
    ASSERT_TRUE(follower.truncate_diverging(LeaderEpoch(2), {LeaderEpoch(0), Offset(20)}));
    EXPECT_EQ(follower.fetch_from()->has_doubtful_start, !is_in_isr);
    ASSERT_TRUE(follower.truncate_out_of_range(LeaderEpoch(2), Offset(2), Offset(20)));
    EXPECT_EQ(broker.log_end(), Offset(is_in_isr ? 6 : 2));
    EXPECT_FALSE(follower.fetch_from()->has_doubtful_start);
  }
}

TEST(RecordedFacts, ALogIsSetAsideWholeIfTheLeadersRetentionHidesWhereItDiverges) {
  // The offsets 0 to 9 are committed, so they are in the copy if that is its reason.
  const auto reasons_of_copies = [](int64_t leader_start, LeaderEpoch outage_epoch) {
    Broker broker;
    broker.follow({kOne, kTwo}, Offset(0), Offset(10));
    EXPECT_TRUE(broker.partition()->follower().append_fetched(
        LeaderEpoch(1), testing::leader_batches(10, 5, 1), Offset(10), Offset(0)));
    PartitionRole role = Broker::role(testing::kThree, 200, {testing::kThree});
    role.outage_epoch = outage_epoch;
    broker.table->become({{kPartition, broker.topic_id, broker.registration, role}});
    EXPECT_TRUE(broker.partition()->follower().truncate_diverging(
        LeaderEpoch(200), {LeaderEpoch(1), Offset(10)}, Offset(leader_start)));
    EXPECT_EQ(broker.log_end(), Offset(10));
    return broker.stray_reasons();
  };
  using Reasons = std::multiset<StrayReason>;
  EXPECT_EQ(reasons_of_copies(10, LeaderEpoch(200)), Reasons{StrayReason::committed_truncated});
  EXPECT_EQ(reasons_of_copies(9, LeaderEpoch(200)), Reasons{StrayReason::tail_after_outage});
  EXPECT_EQ(reasons_of_copies(10, LeaderEpoch()), Reasons());
}

TEST(RecordedFacts, AHiddenDivergenceIsNotTruncatedWithoutRoomForTheWholeLog) {
  Broker broker;
  broker.follow({kOne, kTwo}, Offset(0), Offset(10));
  PartitionRole role = Broker::role(testing::kThree, 200, {testing::kThree});
  role.outage_epoch = role.leader_epoch;
  broker.table->become({{kPartition, broker.topic_id, broker.registration, role}});
  const auto truncate = [&] {
    return broker.partition()->follower().truncate_diverging(
        role.leader_epoch, {LeaderEpoch(1), Offset(9)}, Offset(9));
  };
  broker.disk.set_room("/data", 2 * broker.log()->log->local().size_bytes());
  const Status status = truncate();
  ASSERT_FALSE(status);
  EXPECT_NE(status.error().message.find("stays out of the ISR"), std::string::npos);
  EXPECT_EQ(broker.log_end(), Offset(10));
  broker.disk.set_room("/data", -1);
  EXPECT_TRUE(truncate());
  EXPECT_EQ(broker.stray_reasons().size(), 1u);
}

// A reassignment has added broker 1, and the leader needs it for min.insync.replicas.
class CancelledReplicaTest : public ::testing::Test {
 protected:
  CancelledReplicaTest() {
    broker_.follow({kTwo});
    role_.adding = {kOne};
    broker_.table->become({{kPartition, broker_.topic_id, broker_.registration, role_}});
  }
  ErrorCode cancel() {
    const PartitionView state{.leader = kTwo, .isr = role_.isr, .replicas = role_.replicas};
    return broker_.table->stop(kPartition, LeaderEpoch(3), true, {}, state);
  }

  Broker broker_{LogConfig{.min_insync_replicas = 2}};
  PartitionRole role_ = Broker::role(kTwo, 2, {kTwo, kOne});
};

TEST_F(CancelledReplicaTest, ItIsKeptIfTheCancellationPrecedesItsMetadata) {
  EXPECT_EQ(cancel(), ErrorCode::NONE);
  EXPECT_EQ(broker_.strays(), 1u);
}

TEST_F(CancelledReplicaTest, ItIsKeptIfTheCancellationIsPostponedAndRepeated) {
  auto& condition = broker_.log()->health()->activity().condition;
  condition = DiskCondition::hanging;
  for (int request = 0; request < 2; ++request) EXPECT_EQ(cancel(), ErrorCode::KAFKA_STORAGE_ERROR);
  condition = DiskCondition::responsive;
  broker_.table->on_disk_recovered();
  EXPECT_EQ(broker_.strays(), 1u);
}

TEST(RecordedFacts, AnExpiredLogKeepsItsLeaderEpochAcrossRestarts) {
  Broker broker;
  broker.follow({kOne, kTwo}, Offset(10), Offset(10));
  for (const bool is_clean : {true, false, true}) {
    if (is_clean) broker.directories->close();
    broker.restart(false);
    const PartitionLogPtr log = broker.log();
    const StateLock lock(*log->mutex);
    EXPECT_EQ(log->log->epochs().entries(),
              (std::vector<EpochStart>{{LeaderEpoch(1), Offset(10)}}));
  }
}

TEST(RecordedFacts, ASnapshotFromBeforeTheTakeOverDoesNotCountAsClosedByKafka) {
  for (const int32_t earlier_starts : {0, 1}) {
    Broker broker;
    broker.follow({kOne, kTwo});
    broker.write(kMarker, kKafkasMarker);
    broker.start_count = earlier_starts;
    broker.restart(false);
    const LogDirectory& directory = broker.directories->logs().directory_of(broker.log()->health());
    EXPECT_EQ(directory.previous_run().was_closed_by_kafka(), earlier_starts == 0);
  }
}

TEST(RecordedFacts, ACompactedLogThatKafkaHasUsedMayLackPurgedRecords) {
  const auto purged_end_after = [](const std::function<void(Broker&)>& meanwhile) {
    LogConfig config;
    config.cleanup_compact = true;
    Broker broker(config);
    broker.follow({kOne, kTwo}, Offset(0), Offset(8));
    broker.directories->close();
    meanwhile(broker);
    broker.restart(false);
    return broker.purged_end().value;
  };
  EXPECT_EQ(purged_end_after([](Broker&) {}), 0);
  EXPECT_EQ(purged_end_after([](Broker& broker) { broker.write(kMarker, kKafkasMarker); }), 8);
  EXPECT_EQ(purged_end_after([](Broker& broker) { (void)broker.disk.remove(kMarker); }), 8)
      << "Kafka has crashed";
}

// The compacted log has the offsets 0 to 9 and 20 to 24, and its broker has crashed.
class GapAfterCrashTest : public ::testing::Test {
 protected:
  GapAfterCrashTest() {
    broker_.follow({kOne, kTwo}, Offset(0), Offset(8));
    EXPECT_TRUE(broker_.partition()->follower().append_fetched(
        LeaderEpoch(1), testing::leader_batches(20, 5, 1), Offset(8), Offset(0)));
  }
  // Writing the file directly would use the name of kRunWitness.
  void checkpoint(const std::string& name, int64_t offset) {
    broker_.write("/data/new", encode_offset_checkpoint({{kPartition, Offset(offset)}}));
    ASSERT_TRUE(broker_.disk.rename("/data/new", "/data/" + name + "-offset-checkpoint"));
  }
  int64_t purged_end_with(int64_t high_watermark, int64_t recovery_point) {
    checkpoint("replication", high_watermark);
    checkpoint("recovery-point", recovery_point);
    broker_.restart(false);
    return broker_.purged_end().value;
  }

  Broker broker_{LogConfig{.cleanup_compact = true}};
};

TEST_F(GapAfterCrashTest, AKafkaRunBetweenTwoCrashesIsNoticedAndRemembered) {
  for (int crashes = 0; crashes < 2; ++crashes) EXPECT_EQ(purged_end_with(25, 25), 0);
  ASSERT_TRUE(broker_.disk.remove("/data/" + std::string(kRunWitness)));
  for (int crashes = 0; crashes < 2; ++crashes) EXPECT_EQ(purged_end_with(25, 25), 25);
}

TEST_F(GapAfterCrashTest, AGapAboveTheStoredHighWatermarkCountsAsAPurge) {
  EXPECT_EQ(purged_end_with(10, 25), 20);
  EXPECT_EQ(purged_end_with(25, 25), 20) << "the table has recorded it";
}

TEST_F(GapAfterCrashTest, AGapAboveTheStoredRecoveryPointCountsAsAPurge) {
  EXPECT_EQ(purged_end_with(25, 10), 20);
}

TEST(RecordedFacts, ARemovedReplicaIsSetAsideIfTooFewOthersHaveItsRecords) {
  const auto is_kept = [](PartitionView state, int32_t epoch = 2, int64_t high_watermark = 10) {
    LogConfig config;
    config.min_insync_replicas = 2;
    Broker broker(config);
    broker.follow({kTwo}, Offset(0), Offset(high_watermark));
    state.leader_epoch = LeaderEpoch(2);
    if (state.replicas.empty()) state.replicas = {kOne, kTwo, testing::kThree};
    EXPECT_EQ(broker.table->stop(kPartition, LeaderEpoch(epoch), true, {}, state), ErrorCode::NONE);
    return broker.strays() == 1;
  };
  const PartitionView alone{.leader = kTwo, .isr = {kTwo}};
  EXPECT_TRUE(is_kept(alone));
  EXPECT_TRUE(is_kept({.leader = kTwo, .isr = {kTwo, kOne}}));
  EXPECT_TRUE(is_kept({.isr = {kTwo}, .replicas = {kTwo}}));
  EXPECT_FALSE(is_kept(alone, -2)) << "the topic was deleted";
  EXPECT_FALSE(is_kept(alone, 3)) << "the metadata is outdated";
  EXPECT_TRUE(is_kept(alone, 2, 11)) << "after damage, a complete log counts as recreated too";
  PartitionView healthy{.leader = kTwo, .isr = {kTwo, testing::kThree}};
  EXPECT_FALSE(is_kept(healthy));
  healthy.eligibility.outage_epoch = LeaderEpoch(2);
  EXPECT_TRUE(is_kept(healthy)) << "no leader has compared the log since the outage";
  EXPECT_FALSE(is_kept({.leader = kTwo, .isr = {kTwo}, .replicas = {kTwo, kOne}}));
}

TEST(RecordedFacts, AnOfflineLogOfAnotherTopicMayBeTheOnlyCopyAfterARestore) {
  Broker broker;
  const std::string path = "/data/" + kPartition.str();
  ASSERT_TRUE(broker.disk.make_directories(path));
  broker.directories->logs().add_offline(
      {kPartition, {path}, "damaged", broker.config, PartitionMetadata{TopicId{8, 9}, -1}});
  broker.directories->deletion_hold().set(DeletionHold::State::unconfirmed);
  EXPECT_EQ(broker.become(kTwo, 1, {kTwo}), ErrorCode::NONE);
  EXPECT_EQ(broker.stray_reasons(), std::multiset{StrayReason::removed_after_restore});
}

TEST(RecordedFacts, TheRecordFollowsALogThatAnOperatorHasMoved) {
  for (const bool has_crashed : {false, true}) {
    Broker broker({}, {"/a", "/b"});
    broker.follow({kTwo});
    broker.directories->close();
    ASSERT_TRUE(broker.disk.rename("/a/" + kPartition.str(), "/b/" + kPartition.str()));
    ASSERT_TRUE(!has_crashed || broker.disk.remove("/b/.kafka_cleanshutdown"));
    broker.restart(false);
    EXPECT_EQ(broker.log()->integrity, LogIntegrity::recreated);
  }
}

TEST(RecordedFacts, DamageAlsoCountsForALogThatIsRepairedLater) {
  LogConfig config;
  config.cleanup_compact = true;
  Broker broker(config);
  broker.follow({kOne, kTwo});
  broker.directories->close();
  const std::string path = "/data/" + kPartition.str();
  ASSERT_TRUE(broker.disk.rename(path, "/data/away"));
  broker.write(path, "no directory");
  broker.write(kTable, "damaged");
  broker.restart(false);
  ASSERT_TRUE(broker.disk.remove(path));
  ASSERT_TRUE(broker.disk.rename("/data/away", path));
  broker.restart(false);
  EXPECT_EQ(broker.log()->integrity, LogIntegrity::recreated);
  EXPECT_EQ(broker.purged_end(), Offset(10));
}

TEST(RecordedFacts, TheStampHasTheLowestGeneration) {
  Broker broker({}, {"/a", "/b"});
  broker.store({5, 1});
  broker.disk.set_room("/a", 0);
  broker.store({7, 2});
  EXPECT_EQ(broker.reopen({"/a", "/b", "/new"})->stamp, (MetadataStamp{7, 1}));
}

TEST(RecordedFacts, AnotherProgramOrALostIdentityInvalidatesOnlyEarlierStamps) {
  for (const bool has_other_run : {false, true}) {
    Broker broker;
    ASSERT_TRUE(broker.directories->bind_identity("cluster", kOne));
    MetadataStamp stamp{.count = 7, .peers = {kOne, kTwo}};
    broker.store(stamp);
    broker.directories->close();
    broker.write(has_other_run ? kMarker : "/data/meta.properties", "");
    for (int starts = 0; starts < 2; ++starts) {
      const auto identity = broker.reopen();
      EXPECT_EQ(identity->stamp.count, 7);
      EXPECT_TRUE(identity->stamp.peers.empty());
      EXPECT_TRUE(!has_other_run || identity->stamp.foreign_count == MetadataStamp::kNextCount);
      ASSERT_TRUE(broker.directories->bind_identity("cluster", kOne));
    }
    stamp.foreign_count = ++stamp.count;
    broker.store(stamp);
    broker.directories->close();
    EXPECT_EQ(broker.reopen()->stamp, stamp);
  }
}

TEST(RecordedFacts, TheLeadersLogStartAppliesWhenTheHoldEnds) {
  Broker broker;
  broker.directories->deletion_hold().set(DeletionHold::State::checking);
  broker.follow({kTwo}, Offset(4));
  broker.table->on_tick();
  EXPECT_EQ(broker.partition()->follower().fetch_from()->log_start, Offset(0));
  broker.directories->deletion_hold().set(DeletionHold::State::released);
  broker.table->on_tick();
  EXPECT_EQ(broker.partition()->follower().fetch_from()->log_start, Offset(4));
}

TEST(RecordedFacts, ARunOfAnotherProgramOutdatesTheRecords) {
  const auto after = [](ReplicaRecord record, bool ends_cleanly) {
    Broker broker;
    broker.follow({kTwo});
    broker.directories->close();
    broker.write(kTable, encode_replica_records({{}, {{{kPartition, broker.topic_id}, record}}}));
    EXPECT_TRUE(broker.disk.remove(kMarker));
    if (ends_cleanly) broker.write(kMarker, kKafkasMarker);
    broker.restart(false);
    return broker.log()->integrity.load();
  };
  using enum LogIntegrity;
  for (const bool ends_cleanly : {false, true}) {
    EXPECT_EQ(after({intact, Offset(0), Offset(10)}, ends_cleanly), unverified);
    EXPECT_EQ(after({recreated, Offset(0), Offset(4)}, ends_cleanly), unverified);
    EXPECT_EQ(after({recreated, Offset(0), Offset(10)}, ends_cleanly), recreated);
    EXPECT_EQ(after({recreated}, ends_cleanly), ends_cleanly ? unverified : recreated);
  }
}

// Leaves an intact partition 0 and a recreated partition 1, as release 0.4.0 would.
std::map<std::string, std::string> stop_as_old_release(Broker& broker) {
  broker.follow({kOne, kTwo});
  EXPECT_EQ(broker.become(kTwo, 1, {kTwo}, false, 1), ErrorCode::NONE);
  broker.directories->close();
  EXPECT_TRUE(broker.disk.remove(kTable));
  const std::map<std::string, std::string> files{
      {kMarker, kKafkasMarker},
      {"/data/quokka-start-count", "4\n"},
      {"/data/quokka-intact-offset-checkpoint", "0\n1\n" + kPartition.topic + " 0 10\n"},
      {"/data/quokka-purged-offset-checkpoint", "0\n1\n" + kPartition.topic + " 0 3\n"},
      {"/data/quokka-promoted-mirrors", Uuid{5, 6}.str() + "\n"},
      {"/data/" + kPartition.topic + "-1/quokka-recreated", ""}};
  for (const auto& [path, text] : files) broker.write(path, text);
  broker.start_count = 4;
  return files;
}

TEST(RecordedFacts, TheMigrationSurvivesACrashAtAnyStep) {
  bool crashed = true;
  for (int steps = 0; crashed; ++steps) {
    SCOPED_TRACE(steps);
    Broker broker;
    const auto files = stop_as_old_release(broker);
    ASSERT_TRUE(broker.reopen());
    crashed = broker.crashes_in(steps, [&] {
      broker.directories->load([&](const std::string&) { return broker.config; }, nullptr,
                               [](const Result<LogDirectories::LoadReport>&) {});
    });
    EXPECT_EQ(broker.purged_end(), Offset(3));
    EXPECT_EQ(broker.directories->logs().all()->at(1)->integrity, LogIntegrity::recreated);
    EXPECT_EQ(broker.directories->promoted_mirrors(), (std::vector<Uuid>{{5, 6}}));
    for (const auto& [path, text] : files) EXPECT_FALSE(*broker.disk.exists(path)) << path;
  }
}

TEST(RecordedFacts, AFullDiskPostponesTheMigration) {
  Broker broker;
  stop_as_old_release(broker);
  broker.disk.set_room("/data", 0);
  broker.restart(false);
  EXPECT_EQ(broker.log()->integrity, LogIntegrity::intact);
  EXPECT_TRUE(*broker.disk.exists("/data/quokka-promoted-mirrors"));
}

TEST(RecordedFacts, AReplicaDeletesNothingDuringAnUnconfirmedRestore) {
  Broker broker;
  broker.directories->deletion_hold().set(DeletionHold::State::unconfirmed);
  broker.follow({kTwo}, Offset(4), Offset(5));
  PartitionFollower& follower = broker.partition()->follower();
  EXPECT_EQ(follower.fetch_from()->log_start, Offset(0));
  ASSERT_TRUE(follower.truncate_diverging(LeaderEpoch(1), {LeaderEpoch(1), Offset(8)}));
  ASSERT_TRUE(follower.truncate_out_of_range(LeaderEpoch(1), Offset(20), Offset(30)));
  ASSERT_TRUE(follower.append_fetched(LeaderEpoch(1), testing::leader_batches(20, 1, 1), Offset(21),
                                      Offset(20)));
  EXPECT_EQ(broker.table->stop(kPartition, LeaderEpoch(2), true), ErrorCode::NONE);
  using enum StrayReason;
  EXPECT_EQ(broker.stray_reasons(),
            (std::multiset{tail_after_restore, tail_after_restore, removed_after_restore}));
}

// Gives a follower an uncommitted tail, and truncates it and removes the replica during the check
// that follows a reconnection to ZooKeeper.
void discard_records_during_check(Broker& broker, Offset acknowledged_end = Offset(0)) {
  broker.follow({kTwo}, Offset(0), Offset(5));
  {
    const PartitionLogPtr log = broker.log();
    StateLock lock(*log->mutex);
    log->acks.end = acknowledged_end;
  }
  broker.directories->deletion_hold().set(DeletionHold::State::checking);
  PartitionFollower& follower = broker.partition()->follower();
  ASSERT_TRUE(follower.truncate_diverging(LeaderEpoch(1), {LeaderEpoch(1), Offset(8)}));
  ASSERT_EQ(broker.table->stop(kPartition, LeaderEpoch(2), true), ErrorCode::NONE);
  broker.pass_seconds(120);
  ASSERT_EQ(broker.stray_reasons().count(StrayReason::removed_after_restore), 1U)
      << "the check has not ended";
}

TEST(RecordedFacts, AnOrdinaryReconnectionLeavesNoStrayDirectory) {
  Broker broker;
  ASSERT_NO_FATAL_FAILURE(discard_records_during_check(broker));
  broker.directories->deletion_hold().set(DeletionHold::State::released);
  broker.pass_seconds(120);
  EXPECT_TRUE(broker.stray_reasons().empty());
}

TEST(RecordedFacts, AcknowledgedRecordsStayAfterAnOrdinaryReconnection) {
  Broker broker;
  ASSERT_NO_FATAL_FAILURE(discard_records_during_check(broker, Offset(10)));
  broker.directories->deletion_hold().set(DeletionHold::State::released);
  broker.pass_seconds(120);
  using enum StrayReason;
  EXPECT_EQ(broker.stray_reasons(), (std::multiset{acknowledged_tail, acknowledged_tail}));
}

TEST(RecordedFacts, RecordsStayIfARestoreShowsShortlyAfterTheCheckAndIsConfirmedAtOnce) {
  const std::vector<std::function<void(DeletionHold&)>> signs{
      [](DeletionHold& hold) { hold.set(DeletionHold::State::unconfirmed); },
      [](DeletionHold& hold) { hold.set_confirmed_generation(1); }};
  for (const auto& show_sign : signs) {
    Broker broker;
    ASSERT_NO_FATAL_FAILURE(discard_records_during_check(broker));
    broker.directories->deletion_hold().set(DeletionHold::State::released);
    broker.pass_seconds(5);
    show_sign(broker.directories->deletion_hold());
    broker.directories->deletion_hold().set(DeletionHold::State::released);
    broker.pass_seconds(120);
    using enum StrayReason;
    EXPECT_EQ(broker.stray_reasons(), (std::multiset{tail_after_restore, removed_after_restore}));
  }
}

}  // namespace
}  // namespace quokka::recorded_facts_test
