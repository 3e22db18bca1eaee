#include "coord/recovery/metadata_recovery.h"

#include <gtest/gtest.h>

#include "coord/recovery/generation.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/config.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/removed_replica.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

constexpr TopicId kOrdersId{7, 7};
constexpr PartitionIndex kFirst(0);

class MetadataRecoveryTest : public testing::Test {
 protected:
  Status recover(int32_t broker, TopicId id = kOrdersId, bool executes = true,
                 const std::string& cluster = "c1") {
    return run({cluster, BrokerId(broker), {{{"orders", id}, {{kFirst}}}}},
               {.executes = executes, .find_tiered = [this](const auto&) { return tiered_; }});
  }
  // A broker that has known the brokers 1 and 2 finds that it is ahead of ZooKeeper.
  Status start(int32_t broker, TopicId id = kOrdersId, const LocalLogs::Logs& logs = {{kFirst}}) {
    return run({"c1", BrokerId(broker), {{{"orders", id}, logs}}},
               {.stamp = stamp_, .common_zxid = common_zxid_});
  }
  Status run(const LocalLogs& logs, const MetadataRecovery::Settings& settings) {
    MetadataRecovery recovery(session_, logs, settings);
    return await([&](auto done) { recovery.run(done); });
  }
  template <class Start>
  Status await(Start start) {
    Status result = invalid_request("no response");
    start([&](const Status& status) { result = status; });
    loop_.run_ready();
    return result;
  }
  znodes::Generation generation() const {
    return *znodes::parse_generation(*zookeeper_.data(std::string(znodes::kGeneration)));
  }
  void restore_backup() {
    zookeeper_.put("/cluster/id", znodes::encode_cluster_id("c1"));
    zookeeper_.put("/controller_epoch", "3");
    zookeeper_.put("/controller", "{}");
  }
  znodes::Topic topic() const {
    return *znodes::parse_topic("orders", *zookeeper_.data(znodes::topic_path("orders")));
  }
  znodes::PartitionState state() const {
    return *znodes::parse_partition_state({"orders", kFirst}, *zookeeper_.data(state_path_));
  }
  znodes::ConfigMap configs() const {
    return *znodes::parse_config("", *zookeeper_.data("/config/topics/orders"));
  }

  ManualLoop loop_;
  FakeZookeeper zookeeper_{loop_};
  FakeSession session_{zookeeper_, loop_};
  MetadataStamp stamp_{9, 0, ControllerEpoch(7), int64_t{1} << 50, {BrokerId(1), BrokerId(2)}};
  int64_t common_zxid_ = -1;
  Result<std::optional<RemoteTopic>> tiered_ = std::optional<RemoteTopic>();
  const std::string state_path_ = znodes::partition_state_path("orders", kFirst);
  const std::vector<BrokerId> both_{BrokerId(1), BrokerId(2)};
};

TEST_F(MetadataRecoveryTest, EachBrokerAddsItselfOnceAndNobodyLeads) {
  ASSERT_TRUE(recover(1, kOrdersId, false));
  EXPECT_TRUE(zookeeper_.writes().empty());
  for (const int32_t broker : {1, 2, 1}) ASSERT_TRUE(recover(broker));
  EXPECT_EQ(topic().id, kOrdersId);
  EXPECT_EQ(topic().partitions.at(kFirst), both_);
  EXPECT_TRUE(state().eligibility.is_restored);
  EXPECT_EQ(generation().awaited(), both_);
  EXPECT_FALSE(zookeeper_.has("/controller_epoch"));
  EXPECT_EQ(state().leader, BrokerId(-1));
  EXPECT_EQ(state().leader_epoch, LeaderEpoch(1'000'000));
  EXPECT_EQ(configs().at("retention.ms"), "-1");
  EXPECT_GE(znodes::parse_producer_id_block(*zookeeper_.data(std::string(znodes::kProducerIdBlock)))
                ->last,
            int64_t{1} << 32);
}

TEST_F(MetadataRecoveryTest, OnlyAForeignControllerMakesTheGenerationMixed) {
  restore_backup();
  zookeeper_.put(std::string(znodes::kControllerRun),
                 znodes::encode(znodes::ControllerRun{ControllerEpoch(1), ControllerEpoch(3)}));
  ASSERT_TRUE(start(1));
  EXPECT_FALSE(generation().is_mixed) << "the recovery itself has raised the epoch";
  zookeeper_.put("/controller_epoch", "8");
  ASSERT_TRUE(recover(2));
  EXPECT_TRUE(generation().is_mixed);
}

TEST_F(MetadataRecoveryTest, AReplicaThatMovedSinceTheBackupIsAddedButNotAsInSync) {
  ASSERT_TRUE(recover(1));
  const znodes::PartitionState backed_up{
      BrokerId(1), LeaderEpoch(4), ControllerEpoch(2), {BrokerId(1)}};
  zookeeper_.put(state_path_, znodes::encode(backed_up));
  zookeeper_.put("/config/topics/orders", znodes::encode_config({{"retention.ms", "5"}}));
  ASSERT_TRUE(recover(2));
  EXPECT_EQ(topic().partitions.at(kFirst), both_);
  EXPECT_EQ(state().isr, backed_up.isr);
  EXPECT_EQ(configs().at("retention.ms"), "5");
}

TEST_F(MetadataRecoveryTest, RecoverMetadataEmptiesTheIsrSoThatKafkaElectsNoLeader) {
  restore_backup();
  zookeeper_.put(znodes::topic_path("orders"),
                 znodes::encode(znodes::Topic{.id = kOrdersId, .partitions = {{kFirst, both_}}}));
  ASSERT_TRUE(recover(1));
  EXPECT_TRUE(state().eligibility.is_restored) << "the backup has no state";

  const std::string backed_up =
      R"({"controller_epoch":2,"leader":1,"version":1,"leader_epoch":4,"isr":[1,2]})";
  zookeeper_.put(state_path_, backed_up);
  std::string plan;
  ASSERT_TRUE(run({"c1", BrokerId(1), {{{"orders", kOrdersId}, {{kFirst}}}}},
                  {.executes = false, .report = [&](const std::string& line) { plan += line; }}));
  EXPECT_NE(plan.find("Take topic orders, partitions 0, offline"), std::string::npos) << plan;
  for (const int32_t broker : {1, 2}) ASSERT_TRUE(recover(broker));
  EXPECT_EQ(zookeeper_.data(state_path_),
            R"({"controller_epoch":2,"leader":-1,"version":1,"leader_epoch":1000004,"isr":[],)"
            R"("quokka_restored_isr":[1,2]})");

  mark_generation_applied(session_, 1);
  loop_.run_ready();
  zookeeper_.put(state_path_, backed_up);
  ASSERT_TRUE(recover(2));
  EXPECT_EQ(zookeeper_.data(state_path_), backed_up) << "an operator has elected this leader";
}

TEST_F(MetadataRecoveryTest, TwoRestoresOfOneBackupContinueInDifferentEpochs) {
  const auto epoch_of_mark = [this](uint64_t random) {
    EXPECT_TRUE(
        run({"c1", BrokerId(1), {{{"orders", kOrdersId}, {{kFirst}}}}}, {.random = random}));
    return state().leader_epoch;
  };
  EXPECT_EQ(epoch_of_mark(11), LeaderEpoch(1'000'011)) << "the backup lacks the topic";
  std::set<LeaderEpoch> epochs;
  for (const uint64_t random : {11u, 5'000u}) {
    zookeeper_.put(state_path_, znodes::encode(znodes::PartitionState{
                                    BrokerId(1), LeaderEpoch(4), {}, {BrokerId(1)}}));
    epochs.insert(epoch_of_mark(random));
  }
  EXPECT_EQ(epochs.size(), 2u);
}

TEST_F(MetadataRecoveryTest, TheFirstBrokerBeginsAGenerationThatAwaitsItsPeers) {
  EXPECT_FALSE(start(1)) << "an empty ZooKeeper may be the wrong one";
  EXPECT_TRUE(zookeeper_.writes().empty());
  restore_backup();
  ASSERT_TRUE(start(1));
  EXPECT_EQ(generation().awaited(), std::vector{BrokerId(2)});
  EXPECT_EQ(zookeeper_.data("/controller_epoch"), "7");
  EXPECT_FALSE(zookeeper_.has("/controller"));
  EXPECT_GT(znodes::parse_producer_id_block(*zookeeper_.data("/latest_producer_id_block"))->last,
            stamp_.producer_id_max);
  EXPECT_FALSE(await([&](auto done) { check_all_topics_known(session_, done); }));

  mark_generation_applied(session_, 1);
  loop_.run_ready();
  session_.lose_writes(3, true);
  ASSERT_TRUE(start(2));
  EXPECT_EQ(generation().number, 1);
  EXPECT_TRUE(await([&](auto done) { check_all_topics_known(session_, done); }));
}

TEST_F(MetadataRecoveryTest, AKafkaBrokerIsReportedOnlyAfterTheToolHasScannedItsLogs) {
  const auto awaited_after_registration = [this] {
    report_scanned_broker(session_, BrokerId(2));
    loop_.run_ready();
    return generation().awaited();
  };
  restore_backup();
  ASSERT_TRUE(start(1));
  EXPECT_EQ(awaited_after_registration(), std::vector{BrokerId(2)});
  ASSERT_TRUE(recover(2));
  stamp_.generation = 5;  // The scan also counts in the generation that this start begins.
  ASSERT_TRUE(start(1));
  EXPECT_TRUE(awaited_after_registration().empty());
}

TEST_F(MetadataRecoveryTest, AnUnknownBrokerOrAnotherRestoreBeginsTheNextGeneration) {
  restore_backup();
  ASSERT_TRUE(start(1));
  mark_generation_applied(session_, 1);
  ASSERT_TRUE(await([&](auto done) { confirm_restore(session_, 1, done); }));
  ASSERT_TRUE(start(3));
  EXPECT_EQ(generation().number, 2);
  EXPECT_FALSE(generation().is_applied);
  stamp_.generation = 2;
  ASSERT_TRUE(start(2));
  EXPECT_EQ(generation().number, 3);
  EXPECT_FALSE(await([&](auto done) { confirm_restore(session_, 2, done); }));
  EXPECT_FALSE(generation().is_confirmed);
}

TEST_F(MetadataRecoveryTest, ATopicReplacesThatOfTheBackupOnlyIfItIsKnownToBeNewer) {
  ASSERT_TRUE(recover(1));
  const int64_t created = zookeeper_.stat(znodes::topic_path("orders")).czxid;
  const TopicId other{8, 8};
  EXPECT_EQ(start(2, other, {{kFirst}, created + 9}).code(), ErrorCode::INCONSISTENT_TOPIC_ID);
  common_zxid_ = created + 1;
  ASSERT_TRUE(start(2, other, {{kFirst}, created - 1}));
  EXPECT_EQ(topic().id, kOrdersId);
  ASSERT_TRUE(start(2, other, {{kFirst}, created + 9}));
  EXPECT_EQ(topic().id, other);
  EXPECT_EQ(topic().partitions.at(kFirst), std::vector{BrokerId(2)});
}

// A guard outlives the restore if the session that has removed it since the backup does.
TEST_F(MetadataRecoveryTest, AGuardInTheBackupDoesNotPreventTheReplacementOfItsTopic) {
  ASSERT_TRUE(recover(1));
  const int64_t created = zookeeper_.stat(znodes::topic_path("orders")).czxid;
  zookeeper_.put(znodes::partition_path("orders", kFirst) + "/quokka_update_1_1", std::nullopt);
  common_zxid_ = created + 1;
  ASSERT_TRUE(start(2, TopicId{8, 8}, {{kFirst}, created + 9}));
  EXPECT_EQ(topic().id, (TopicId{8, 8}));
}

TEST_F(MetadataRecoveryTest, AGuardInTheBackupIsNotTakenForThePartitions) {
  restore_backup();
  znodes::Topic stored;
  stored.id = kOrdersId;
  stored.partitions[kFirst] = {BrokerId(1)};
  zookeeper_.put(znodes::topic_path("orders"), znodes::encode(stored));
  zookeeper_.put(znodes::topic_path("orders") + "/quokka_update_1_1", std::nullopt);
  ASSERT_TRUE(recover(1));
  EXPECT_TRUE(state().eligibility.is_restored);
}

TEST_F(MetadataRecoveryTest, TheSlowerOfTwoBrokersDoesNotRemoveTheNewTopic) {
  restore_backup();
  LocalLogs::Logs many;
  for (int32_t index = 0; index < 600; ++index) many.partitions.emplace(index);
  for (const LocalLogs::Logs& earlier : {LocalLogs::Logs{{kFirst}}, many}) {
    ASSERT_TRUE(start(1, kOrdersId, earlier));
    const int64_t created = zookeeper_.stat(znodes::topic_path("orders")).czxid;
    const LocalLogs::Topic newer{"orders", TopicId{8, 8}};
    MetadataRecovery::Settings settings{.stamp = stamp_, .common_zxid = created + 1};
    FakeSession other(zookeeper_, loop_);
    MetadataRecovery quick(other, {"c1", BrokerId(1), {{newer, {{kFirst}, created + 9}}}},
                           settings);
    bool has_run = false;
    settings.report = [&](const std::string& change) {
      if (!change.starts_with("Remove") || std::exchange(has_run, true)) return;
      ASSERT_TRUE(await([&](auto done) { quick.run(done); }));
    };
    ASSERT_TRUE(run({"c1", BrokerId(2), {{newer, {{PartitionIndex(1)}, created + 9}}}}, settings));
    EXPECT_TRUE(has_run);
    EXPECT_EQ(topic().id, newer.id);
    EXPECT_EQ(topic().partitions.size(), 2u);
    zookeeper_.erase(znodes::topic_path("orders"));
  }
}

// The backup has a topic that was replaced by one whose only log is on broker 2.
class LateNewerTopicTest : public MetadataRecoveryTest {
 protected:
  void SetUp() override {
    restore_backup();
    zookeeper_.put(std::string(znodes::kControllerRun),
                   znodes::encode(znodes::ControllerRun{ControllerEpoch(1), ControllerEpoch(3)}));
    ASSERT_TRUE(start(1, kOrdersId, {{kFirst, kSecond}}));
    ASSERT_FALSE(generation().is_mixed);
    created_ = zookeeper_.stat(znodes::topic_path("orders")).czxid;
    common_zxid_ = created_ + 1;
    mark_generation_applied(session_, 1);
    ASSERT_TRUE(await([&](auto done) { confirm_restore(session_, 1, done); }));
  }
  void elect_second_partition() {
    zookeeper_.put(
        znodes::partition_state_path("orders", kSecond),
        znodes::encode(znodes::PartitionState{.leader = BrokerId(1), .isr = {BrokerId(1)}}));
  }
  Status start_late(int32_t broker) { return start(broker, kNewerId, {{kFirst}, created_ + 9}); }

  static constexpr PartitionIndex kSecond{1};
  static constexpr TopicId kNewerId{8, 8};
  int64_t created_ = -1;
};

TEST_F(LateNewerTopicTest, ItReplacesATopicThatHasHadNoLeader) {
  ASSERT_TRUE(start_late(2));
  EXPECT_EQ(topic().id, kNewerId);
}

// The partition is added and gets a leader between any two steps of the recovery.
TEST_F(LateNewerTopicTest, APartitionThatIsAddedMeanwhileIsNotRemoved) {
  const FakeZookeeper::Backup before = zookeeper_.backup();
  for (int steps = 0;; ++steps) {
    SCOPED_TRACE(steps);
    ManualLoop loop;
    FakeZookeeper server(loop);
    server.restore(before, FakeZookeeper::Zxids::continued);
    FakeSession session(server, loop);
    loop.run_ready();
    MetadataRecovery recovery(
        session, {"c1", BrokerId(2), {{{"orders", kNewerId}, {{kFirst}, created_ + 9}}}},
        {.stamp = stamp_, .common_zxid = common_zxid_});
    std::optional<Status> result;
    recovery.run([&](const Status& status) { result = status; });
    for (int i = 0; i < steps; ++i) ASSERT_TRUE(loop.run_one());
    if (!server.has(state_path_)) break;  // The topic is removed.
    znodes::Topic grown = topic();
    grown.partitions[PartitionIndex(2)] = {BrokerId(1)};
    server.put(znodes::topic_path("orders"), znodes::encode(grown));
    server.put(znodes::partition_state_path("orders", PartitionIndex(2)),
               znodes::encode(znodes::PartitionState{.leader = BrokerId(1), .isr = {BrokerId(1)}}));
    loop.run_ready();
    ASSERT_TRUE(result);
    EXPECT_EQ(result->code(), ErrorCode::INCONSISTENT_TOPIC_ID);
    EXPECT_TRUE(server.has(znodes::partition_state_path("orders", PartitionIndex(2))));
  }
}

TEST_F(LateNewerTopicTest, OnlyTheOperatorRemovesATopicThatHasHadALeader) {
  elect_second_partition();
  zookeeper_.put(znodes::removal_record_path(BrokerId(2), "orders"),
                 znodes::encode_removal_record(
                     {{kFirst, {kOrdersId, LeaderEpoch(5), znodes::Distrust::if_mixed}},
                      {kSecond, {kOrdersId, LeaderEpoch(5), znodes::Distrust::none}}}));
  EXPECT_EQ(start_late(2).code(), ErrorCode::INCONSISTENT_TOPIC_ID);
  EXPECT_EQ(topic().id, kOrdersId);

  zookeeper_.erase(znodes::topic_path("orders"));
  ASSERT_TRUE(start_late(2));
  ASSERT_TRUE(zookeeper_.has(znodes::topic_path("orders")));
  EXPECT_EQ(topic().id, kNewerId);
}

TEST_F(LateNewerTopicTest, AMarkProvesNothingInAMixedCluster) {
  ASSERT_TRUE(await([&](auto done) { mark_generation_mixed(session_, 1, done); }));
  EXPECT_EQ(start_late(2).code(), ErrorCode::INCONSISTENT_TOPIC_ID);
}

TEST_F(LateNewerTopicTest, ABrokerThatWasNotAwaitedRemovesNoTopic) {
  elect_second_partition();
  EXPECT_EQ(start_late(3).code(), ErrorCode::INCONSISTENT_TOPIC_ID);
  EXPECT_EQ(topic().id, kOrdersId);
}

TEST_F(MetadataRecoveryTest, TheConfirmationLeavesNoGapForThePartitionOfALostBroker) {
  restore_backup();
  ASSERT_TRUE(start(1, kOrdersId, {{PartitionIndex(1)}}));
  ASSERT_TRUE(await([&](auto done) { confirm_restore(session_, 1, done); }));
  EXPECT_EQ(topic().partitions[kFirst], std::vector{BrokerId(2)});
  EXPECT_TRUE(state().eligibility.is_restored);
}

TEST_F(MetadataRecoveryTest, OnlyAStoppedBrokerIsGivenUpAndItsLateScanWarns) {
  const auto confirm = [this] {
    return await([&](auto done) { confirm_restore(session_, 1, done); });
  };
  restore_backup();
  ASSERT_TRUE(start(1));
  mark_generation_applied(session_, 1);
  zookeeper_.put(znodes::broker_path(BrokerId(2)), "{}");
  EXPECT_EQ(confirm().code(), ErrorCode::INVALID_REQUEST);
  zookeeper_.erase(znodes::broker_path(BrokerId(2)));
  ASSERT_TRUE(confirm());

  zookeeper_.put(state_path_, znodes::encode(znodes::PartitionState{.leader = BrokerId(1),
                                                                    .isr = {BrokerId(1)}}));
  std::string plan;
  ASSERT_TRUE(run({"c1", BrokerId(2), {{{"orders", kOrdersId}, {{kFirst}}}}},
                  {.report = [&](const std::string& line) { plan += line; }}));
  EXPECT_NE(plan.find("elected without these logs"), std::string::npos) << plan;
  EXPECT_EQ(
      zookeeper_.data("/cluster/quokka_removed_replicas/2/orders"),
      R"({"version":2,"topic_ids":{")" + kOrdersId.str() + R"(":{"0":0}},"distrusted":{"0":1}})");

  // Unlike a removal, that record does not keep the broker from adding its other partitions.
  ASSERT_TRUE(run({"c1", BrokerId(2), {{{"orders", kOrdersId}, {{PartitionIndex(1)}}}}}, {}));
  EXPECT_EQ(topic().partitions.size(), 2u);

  znodes::Topic reassigned = topic();
  reassigned.partitions[kFirst] = {BrokerId(1)};
  zookeeper_.put(znodes::topic_path("orders"), znodes::encode(reassigned));
  ASSERT_TRUE(recover(2));
  EXPECT_EQ(topic(), reassigned);
}

TEST_F(MetadataRecoveryTest, TheStateOfAnUnassignedPartitionIsReplaced) {
  restore_backup();
  ASSERT_TRUE(start(1, kOrdersId, {{PartitionIndex(1)}}));
  zookeeper_.put(state_path_, "{}");
  ASSERT_TRUE(start(2));
  EXPECT_TRUE(state().eligibility.is_restored);
}

TEST_F(MetadataRecoveryTest, ALargeTopicTakesSeveralTransactions) {
  restore_backup();
  LocalLogs::Logs logs;
  for (int32_t index = 0; index < 1200; ++index) logs.partitions.emplace(index);
  ASSERT_TRUE(start(1, kOrdersId, logs));
  EXPECT_EQ(topic().partitions.size(), 1200u);
  EXPECT_EQ(zookeeper_.children(znodes::topic_partitions_path("orders")).size(), 1200u);
}

TEST_F(MetadataRecoveryTest, ATieredTopicStaysTieredOrIsNotCreated) {
  tiered_ = Error{ErrorCode::NETWORK_EXCEPTION, "the store is away"};
  EXPECT_FALSE(recover(1));
  EXPECT_FALSE(zookeeper_.has(znodes::topic_path("orders")));
  tiered_ = std::optional(RemoteTopic{
      "orders", kOrdersId, 1, 1, {{"remote.storage.enable", "true"}, {"retention.ms", "5"}}, {}});
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(configs().at("remote.storage.enable"), "true");
  EXPECT_EQ(configs().at("retention.ms"), "-1");
}

TEST_F(MetadataRecoveryTest, ARecalledTopicHasNoTieringConfigs) {
  tiered_ = std::optional(RemoteTopic{"orders",
                                      kOrdersId,
                                      1,
                                      1,
                                      {{"remote.storage.enable", "false"},
                                       {"remote.log.delete.on.disable", "true"},
                                       {"quokka.remote.recall", "true"},
                                       {"segment.ms", "9"}},
                                      {{"local.retention.ms", "5"}}});
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(configs(), (znodes::ConfigMap{{"cleanup.policy", "delete"},
                                          {"retention.bytes", "-1"},
                                          {"retention.ms", "-1"},
                                          {"segment.ms", "9"}}));
}

TEST_F(MetadataRecoveryTest, ARecallDoesNotContinue) {
  tiered_ = std::optional(
      RemoteTopic{"orders",
                  kOrdersId,
                  1,
                  1,
                  {{"remote.storage.enable", "true"}, {"quokka.remote.recall", "true"}},
                  {}});
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(configs().at("remote.storage.enable"), "true");
  EXPECT_FALSE(configs().contains("quokka.remote.recall"));
}

TEST_F(MetadataRecoveryTest, AnOldRequestDoesNotDeleteARecoveredTopic) {
  zookeeper_.put(znodes::delete_topic_path("orders"), "");
  ASSERT_TRUE(recover(1));
  EXPECT_FALSE(zookeeper_.has(znodes::delete_topic_path("orders")));
}

TEST_F(MetadataRecoveryTest, LogsOfAnotherTopicOrClusterAreNotAdded) {
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(recover(2, TopicId{8, 8}).code(), ErrorCode::INCONSISTENT_TOPIC_ID);
  EXPECT_EQ(recover(2, kOrdersId, true, "c2").code(), ErrorCode::INCONSISTENT_CLUSTER_ID);
  EXPECT_EQ(topic().partitions.at(kFirst).size(), 1u);
}

}  // namespace
}  // namespace quokka
