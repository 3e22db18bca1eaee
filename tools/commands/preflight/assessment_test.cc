#include "tools/commands/preflight/assessment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "tools/commands/preflight/recovery_wait.h"
#include "tools/commands/preflight/report.h"

namespace quokka::preflight_tool {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::vector<BrokerId> ids_of(const std::vector<int>& numbers) {
  std::vector<BrokerId> ids;
  for (const int number : numbers) ids.emplace_back(number);
  return ids;
}

// A healthy cluster of three Kafka 3.9 brokers with the partition orders-0. Broker 2 is the
// controller.
class PreflightTest : public testing::Test {
 protected:
  PreflightTest() {
    cluster().id = "abc";
    for (const BrokerId id : ids_of({1, 2, 3}))
      cluster().brokers.push_back({id, {"host-" + std::to_string(id.value), 9092}});
    run_all(BrokerKind::kafka, {3, 9}, {3, 9});
    place({1, 2, 3}, {1, 2, 3});
  }

  ClusterFacts& cluster() { return *facts_.cluster; }
  BrokerFacts& broker(size_t id) { return cluster().brokers.at(id - 1); }
  TopicFacts& topic() { return cluster().topics["orders"]; }

  void run_all(BrokerKind kind, KafkaRelease release, KafkaRelease protocol) {
    for (BrokerFacts& each : cluster().brokers) {
      each.kind = kind;
      each.release = release;
      each.protocol = protocol;
    }
  }

  void go_back(KafkaRelease protocol, std::optional<KafkaRelease> target) {
    run_all(BrokerKind::quokka, {3, 9}, protocol);
    intent_.is_back = true;
    intent_.target = target;
  }

  // The first replica in the ISR is the leader.
  void place(const std::vector<int>& replicas, const std::vector<int>& isr, int controller = 2) {
    ClusterUpdate update;
    update.controller = BrokerId(controller);
    for (const BrokerFacts& each : cluster().brokers) update.brokers.push_back({each.id, {}, {}});
    TopicView& orders = update.topics.emplace_back();
    orders.name = "orders";
    orders.partitions.push_back({});
    PartitionView& partition = orders.partitions.edit(orders.partitions.size() - 1);
    partition.index = PartitionIndex(0);
    partition.replicas = ids_of(replicas);
    partition.isr = ids_of(isr);
    partition.leader = isr.empty() ? kNoLeader : BrokerId(isr.front());
    ViewChanges changes;
    cluster().view = ClusterView().after(update, changes);
  }

  FileFacts& add_file() {
    FileFacts& file = facts_.file.emplace();
    file.path = "/etc/server.properties";
    file.broker_id = BrokerId(1);
    file.directories.push_back({"/data", "kafka", "kafka"});
    file.directories[0].meta = {{"version", "0"}, {"broker.id", "1"}, {"cluster.id", "abc"}};
    return file;
  }

  Assessment assessed() const { return assess(facts_, intent_); }
  std::string text() const { return text_report(facts_, intent_, assessed()); }

  // The errors and warnings, such as "error plugin: broker 1".
  std::vector<std::string> findings() const {
    std::vector<std::string> all;
    for (const Problem& each : assessed().problems)
      if (each.severity != Severity::notice)
        all.push_back(std::string(name(each.severity)) + " " + each.kind + ": " + each.subject);
    return all;
  }

  // The steps that have a command, such as "stop 1" and "check 123".
  std::string outline() const {
    constexpr std::pair<const char*, const char*> kWords[] = {{"server-stop", "stop"},
                                                              {"server-start", "start"},
                                                              {"--wait-for", "wait"},
                                                              {"election", "elect"},
                                                              {"printf", "pin"},
                                                              {"--config", "check"},
                                                              {"chown -R quokka /data", "chown"}};
    std::string words;
    for (const Step& step : assessed().steps) {
      for (const auto& [part, word] : kWords) {
        if (!step.command.contains(part)) continue;
        words +=
            (words.empty() ? "" : ", ") + std::string(word) + (step.brokers.empty() ? "" : " ");
        for (const BrokerId id : step.brokers) words += std::to_string(id.value);
      }
    }
    return words;
  }

  Facts facts_{ClusterFacts(), std::nullopt, {}};
  Intent intent_;
};

TEST_F(PreflightTest, TheWayBackWarnsOfBalancerStateThatKafkaIgnores) {
  go_back({3, 9}, KafkaRelease{3, 9});
  const auto warnings = [&] {
    std::string found;
    for (const Problem& each : assess(facts_, intent_).problems)
      if (each.severity == Severity::warning) found += each.kind + " " + each.subject + ", ";
    return found;
  };
  BalanceReport& status = cluster().balancer.emplace();
  status.brokers = {{.id = BrokerId(4), .is_live = false, .is_decommissioned = true}};
  EXPECT_EQ(warnings(), "");
  status.is_automatic = true;
  status.progress.moves_left = 1;
  status.brokers.push_back({.id = BrokerId(1), .is_decommissioned = true});
  status.brokers.push_back({.id = BrokerId(2), .is_in_maintenance = true});
  EXPECT_EQ(warnings(),
            "balancer-automatic cluster, balancer-unfinished cluster, "
            "broker-decommissioned broker 1, broker-in-maintenance broker 2, ");
}

TEST_F(PreflightTest, MirrorsBlockTheWayBackUntilTheyArePromoted) {
  go_back({3, 9}, KafkaRelease{3, 9});
  links::LinkReport& link = cluster().links.emplace_back();
  link.name = "east";
  link.mirrors = {{.topic = "done", .state = "promoted"}, {.topic = "orders"}};
  for (const char* state : {"creating", "reversing", "mirroring", "promoting"}) {
    link.mirrors[1].state = state;
    EXPECT_THAT(findings(), ElementsAre("error link-mirrors: link east")) << state;
    EXPECT_EQ(assessed().verdict, Verdict::blocked);
  }
  EXPECT_THAT(assessed().problems.front().cause, HasSubstr("not promoted: orders."));
  link.mirrors.resize(1001, {.topic = "t", .state = "mirroring"});
  EXPECT_THAT(assessed().problems.front().cause, HasSubstr(": orders, t, t, t, t, and 995 more."));

  link.mirrors.resize(1);
  EXPECT_THAT(findings(), ElementsAre("warning link-active: link east"));
  link.state = links::LinkState::ended;
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_EQ(assessed().verdict, Verdict::ready);
}

TEST_F(PreflightTest, FencedTopicsBlockTheWayBack) {
  go_back({3, 9}, KafkaRelease{3, 9});
  cluster().links.push_back(
      {.name = "east", .state = links::LinkState::ended, .fenced_topics = {"audit", "orders"}});
  ASSERT_THAT(findings(), ElementsAre("error link-fenced: link east"));
  EXPECT_THAT(assessed().problems.front().cause, HasSubstr("fenced topics: audit, orders."));
  EXPECT_EQ(assessed().verdict, Verdict::blocked);
}

TEST_F(PreflightTest, ReplacesTheControllerLast) {
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_EQ(assessed().verdict, Verdict::ready);
  EXPECT_EQ(outline(),
            "check 123, wait, stop 1, start 1, wait, elect, stop 3, start 3, wait, elect, "
            "stop 2, start 2, wait, elect");
}

TEST_F(PreflightTest, ContinuesATakeOverThatHasBegun) {
  broker(1).kind = broker(3).kind = BrokerKind::quokka;
  broker(2).static_configs["auto.leader.rebalance.enable"] = "false";
  EXPECT_EQ(outline(), "check 2, wait, stop 2, start 2, wait");
  broker(2).kind = BrokerKind::quokka;
  EXPECT_THAT(assessed().steps, IsEmpty());
  EXPECT_THAT(text(), HasSubstr("Verdict: ready. All brokers already run Quokka."));
}

TEST_F(PreflightTest, TheProtocolVersionDecidesTheWay) {
  run_all(BrokerKind::kafka, {2, 8}, {2, 8});
  EXPECT_EQ(assessed().route.way, Way::live);

  EXPECT_THAT(outline(), testing::StartsWith("check 123, wait, stop 1"));
  run_all(BrokerKind::kafka, {3, 4}, {2, 8});
  EXPECT_THAT(outline(), testing::StartsWith("pin 123, check 123, wait, stop 1, start 1"));

  run_all(BrokerKind::kafka, {2, 7}, {2, 7});
  EXPECT_THAT(findings(), ElementsAre("warning downtime: cluster"));
  EXPECT_EQ(outline(), "pin 123, check 123, wait, stop 1, stop 3, stop 2, start 123, wait");
  EXPECT_THAT(text(), HasSubstr(R"(printf '\ninter.broker.protocol.version=2.7\n' >> "$CONFIG")"));

  run_all(BrokerKind::kafka, {3, 4}, {2, 8});
  broker(3).protocol = {2, 6};
  EXPECT_EQ(assessed().route.way, Way::offline);
  EXPECT_THAT(text(), HasSubstr("To avoid the downtime, write inter.broker.protocol.version=3.4"));

  run_all(BrokerKind::kafka, {2, 8}, {1, 1});
  EXPECT_THAT(findings(), ElementsAre("error protocol-version: cluster"));
  run_all(BrokerKind::kafka, {1, 1}, {1, 1});
  EXPECT_THAT(findings(), Contains("error release: broker 1"));
}

TEST_F(PreflightTest, ASingleBrokerCannotLearnTheVersionFromAnother) {
  cluster().brokers.resize(1);
  place({1}, {1}, 1);
  EXPECT_EQ(outline(), "pin 1, check 1, wait, stop 1, start 1, wait, elect");
}

TEST_F(PreflightTest, KraftIsBlockedAndGetsNoCommands) {
  broker(1).kind = BrokerKind::kraft;
  EXPECT_THAT(findings(), ElementsAre("error kraft: broker 1"));
  EXPECT_EQ(assessed().verdict, Verdict::blocked);
  EXPECT_EQ(outline(), "");
}

TEST_F(PreflightTest, FindsPluginsAndMissingFeaturesOfEveryBroker) {
  broker(1).static_configs = {{"authorizer.class.name", " kafka.security.auth.SimpleAclAuthorizer"},
                              {"create.topic.policy.class.name", ""},
                              {"remote.log.storage.system.enable", "false"},
                              {"quota.producer.default", "1000"}};
  broker(2).static_configs = {{"zookeeper.metadata.migration.enable", "TRUE"},
                              {"remote.log.storage.system.enable", "true"}};
  broker(3).dynamic_configs = {{"listener.name.a.plain.sasl.server.callback.handler.class", "x.Y"},
                               {"metric.reporters", "x.Reporter"}};
  topic().own_configs["remote.storage.enable"] = "true";
  EXPECT_THAT(findings(),
              ElementsAre("error kraft-migration: broker 2", "error plugin: broker 3",
                          "error tiered-storage: broker 2", "error tiered-storage: topic orders",
                          "warning no-effect: broker 1", "warning no-effect: broker 3"));
  EXPECT_TRUE(std::ranges::any_of(assessed().problems, [](const Problem& each) {
    return each.advice.ends_with("grant it Read on all topics.");
  }));
}

TEST_F(PreflightTest, TieredStorageBlocksTheWayBackUntilItsKeysAreGone) {
  run_all(BrokerKind::quokka, {3, 9}, {3, 9});
  broker(1).static_configs = {{"remote.log.storage.system.enable", "true"}};
  topic().own_configs = {{"remote.storage.enable", "true"}};
  EXPECT_THAT(findings(), IsEmpty());
  go_back({3, 9}, KafkaRelease{3, 9});
  EXPECT_THAT(findings(),
              ElementsAre("error tiered-storage: broker 1", "error tiered-storage: topic orders"));
  broker(1).static_configs.clear();
  for (const char* key : {"quokka.remote.recall", "remote.log.delete.on.disable"}) {
    topic().own_configs = {{key, "true"}};
    EXPECT_THAT(findings(), ElementsAre("error tiered-storage: topic orders"));
  }
  topic().own_configs = {{"remote.storage.enable", "false"}, {"local.retention.ms", "1"}};
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(PreflightTest, OldRecordFormatsMatterOnlyWhereKafkaObeysThem) {
  topic().message_format = {0, 10};
  EXPECT_THAT(findings(), IsEmpty());
  run_all(BrokerKind::kafka, {2, 8}, {2, 8});
  EXPECT_THAT(findings(), ElementsAre("error record-format: topic orders"));
  run_all(BrokerKind::kafka, {2, 5}, {2, 5});
  EXPECT_THAT(findings(),
              ElementsAre("warning downtime: cluster", "warning record-format: topic orders"));
  topic().message_format = {0, 11};
  EXPECT_THAT(findings(), ElementsAre("warning downtime: cluster"));
}

TEST_F(PreflightTest, NamesThePartitionsThatAStopInterrupts) {
  place({3}, {3});
  EXPECT_THAT(findings(), ElementsAre("warning offline-during-stop: orders-0"));
  place({1, 2}, {1, 2});
  EXPECT_THAT(findings(), IsEmpty());
  topic().min_insync_replicas = 2;
  EXPECT_THAT(findings(), ElementsAre("warning under-min-isr-during-stop: orders-0"));
  EXPECT_EQ(assessed().verdict, Verdict::ready);
}

TEST_F(PreflightTest, BadHealthBlocksTheTakeOverButNotTheWayBack) {
  place({1, 4}, {}, -1);
  broker(1).offline_directories = {"/data"};
  EXPECT_THAT(findings(),
              ElementsAre("error broker-down: broker 4", "error log-directory-offline: broker 1",
                          "error no-controller: cluster", "error offline: orders-0"));
  go_back({3, 9}, std::nullopt);
  place({1, 2, 3, 4}, {1, 2});
  EXPECT_EQ(assessed().verdict, Verdict::ready);
  EXPECT_THAT(outline(), testing::StartsWith("check 1234, start 4, wait, stop 3, start 3, wait"));
}

TEST_F(PreflightTest, ARestoreOfZookeeperBlocksTheWayBackUntilItIsComplete) {
  go_back({3, 9}, KafkaRelease{3, 9});
  cluster().has_unconfirmed_restore = true;
  EXPECT_THAT(findings(), ElementsAre("error restore-unconfirmed: cluster"));
  cluster().has_unconfirmed_restore = false;
  place({1, 2}, {});
  EXPECT_THAT(findings(), ElementsAre("error restore-incomplete: orders-0"));
  EXPECT_EQ(assessed().verdict, Verdict::blocked);
}

TEST_F(PreflightTest, AGapIsNeverReady) {
  facts_.gaps.push_back({"topic orders", "Denied.", ""});
  EXPECT_EQ(assessed().verdict, Verdict::incomplete);
  EXPECT_THAT(text(), HasSubstr("1. Verify by other means"));
  broker(3).protocol.reset();
  EXPECT_EQ(outline(), "") << "the way depends on the version of every broker";
  broker(1).static_configs["security.providers"] = "x.Y";
  EXPECT_EQ(assessed().verdict, Verdict::blocked);
}

TEST_F(PreflightTest, TheWayBackEndsAtTheProtocolVersion) {
  go_back({2, 8}, std::nullopt);
  EXPECT_THAT(text(), HasSubstr("The way back to Kafka 2.8 will work, one broker at a time."));
  EXPECT_THAT(outline(), testing::StartsWith("check 123, stop 1, start 1, wait"));
  intent_.target = {3, 6};
  EXPECT_THAT(outline(), testing::StartsWith("pin 123, check 123, stop 1"));
  intent_.target = {4, 0};
  EXPECT_THAT(findings(), ElementsAre("error release: Kafka 4.0"));
  intent_.target = {2, 8};
  broker(3).protocol = {3, 9};
  EXPECT_THAT(findings(), Contains("error protocol-version: cluster"));
  go_back({2, 5}, std::nullopt);
  EXPECT_EQ(outline(), "check 123, stop 1, stop 3, stop 2, start 123, wait");
}

TEST_F(PreflightTest, TheWayBackNeedsFeaturesOfTheTargetRelease) {
  go_back({3, 4}, KafkaRelease{3, 4});
  topic().own_configs = {{"compression.zstd.level", "5"}, {"max.compaction.lag.ms", "1"}};
  cluster().consumer_protocol_groups = {{"idle", false}};
  add_file().configs["config.providers.env.class"] =
      "org.apache.kafka.common.config.provider.EnvVarConfigProvider";
  EXPECT_THAT(findings(), ElementsAre("error config: /etc/server.properties",
                                      "error consumer-protocol: group idle",
                                      "error topic-config: topic orders"));
  intent_.target = {3, 9};
  EXPECT_THAT(findings(), ElementsAre("warning consumer-protocol: group idle"));
  cluster().consumer_protocol_groups = {{"busy", true}};
  broker(2).static_configs["group.coordinator.rebalance.protocols"] = "classic,consumer";
  EXPECT_THAT(findings(),
              ElementsAre("error config: broker 2", "error consumer-protocol: group busy"));
}

TEST_F(PreflightTest, TheWayBackNamesWhatTheFeaturesOfKafka4LeaveBehind) {
  go_back({3, 9}, std::nullopt);
  cluster().share_groups = {{"idle", false}, {"workers", true}};
  cluster().groups_with_configs = {"idle"};
  cluster().consumer_protocol_groups = {{"moved", true, true, true}};
  topic().own_configs["errors.deadletterqueue.group.enable"] = "false";
  broker(1).static_configs["group.share.record.lock.duration.ms"] = "60001";
  broker(1).static_configs["group.share.max.record.lock.duration.ms"] = "60001";
  broker(2).static_configs["group.share.record.lock.duration.ms"] = "60000";
  EXPECT_THAT(findings(),
              ElementsAre("error config: broker 1", "error consumer-protocol: group moved",
                          "error share-group: group workers", "error topic-config: topic orders",
                          "warning group-config: group idle", "warning share-group: group idle"));
  EXPECT_THAT(text(), HasSubstr("SubscriptionPattern"));
  EXPECT_THAT(text(), HasSubstr("stays converted"));
  intent_ = Intent();
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(PreflightTest, TheWayBackNeedsShareConfigsWithinKafkasBounds) {
  go_back({3, 9}, std::nullopt);
  for (const std::string key :
       {"record.lock.duration.ms", "heartbeat.interval.ms", "session.timeout.ms"}) {
    broker(1).static_configs["group.share." + key] = "2000";
    EXPECT_THAT(findings(), ElementsAre("error config: broker 1")) << key;
    EXPECT_THAT(text(), HasSubstr("group.share.min." + key));
    broker(1).static_configs["group.share.min." + key] = " 2000 ";
    EXPECT_THAT(findings(), IsEmpty()) << key;
  }
  broker(2).static_configs["group.share.max.session.timeout.ms"] = "30000";
  EXPECT_THAT(findings(), ElementsAre("error config: broker 2"));
}

TEST_F(PreflightTest, ComparesTheFileWithTheCluster) {
  FileFacts& file = add_file();
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_THAT(outline(), testing::StartsWith("check 23, "));
  file.protocol = {3, 6};
  EXPECT_THAT(findings(), ElementsAre("error protocol-version: /etc/server.properties"));
  add_file().directories[0].meta["cluster.id"] = "other";
  EXPECT_THAT(findings(), ElementsAre("error wrong-directory: /data"));
  add_file().broker_id = BrokerId(7);
  EXPECT_THAT(findings(), ElementsAre("error wrong-directory: /data",
                                      "warning unknown-broker: /etc/server.properties"));
}

TEST_F(PreflightTest, AnotherUserGetsTheDirectoriesWhileTheBrokerIsStopped) {
  DirectoryFacts& directory = add_file().directories[0];
  intent_.user = directory.user = "quokka";
  directory.denied_count = 5;
  EXPECT_THAT(findings(), ElementsAre("warning permissions: /data"));
  EXPECT_THAT(outline(), HasSubstr("stop 1, chown 1, start 1"));
  directory.is_out_of_reach = true;
  EXPECT_THAT(findings(), ElementsAre("error permissions: /data"));
}

TEST_F(PreflightTest, AStrayDirectoryBlocksTheWayBackToAnOlderKafka) {
  go_back({2, 8}, KafkaRelease{2, 8});
  add_file().directories[0].has_strays = true;
  EXPECT_THAT(findings(), ElementsAre("error stray-directory: /data"));
  go_back({2, 8}, KafkaRelease{3, 9});
  EXPECT_THAT(text(), testing::Not(HasSubstr("stray")));
}

TEST_F(PreflightTest, JudgesAFileAlone) {
  facts_.cluster.reset();
  add_file().problems = {{Severity::warning, "a.b", "It has no effect."}};
  EXPECT_EQ(assessed().verdict, Verdict::ready);
  EXPECT_THAT(text(), HasSubstr("a.b: It has no effect."));
  EXPECT_THAT(text(), HasSubstr("NOTICE cluster (not-examined)"));
  add_file().problems = {{Severity::error, "a.b", "a.b is invalid."}};
  EXPECT_EQ(assessed().verdict, Verdict::blocked);
  add_file().directories[0].denied_count = 1;
  EXPECT_THAT(findings(), ElementsAre("error permissions: /data"));
  add_file().directories[0].user = "root";
  EXPECT_THAT(findings(), ElementsAre("warning permissions: /data"));
  add_file().directories[0].meta["version"] = "1";
  EXPECT_THAT(findings(), ElementsAre("error kraft: /data"));
  add_file();
  intent_.is_back = true;
  EXPECT_EQ(assessed().verdict, Verdict::incomplete) << "the target release is not known";
}

TEST_F(PreflightTest, QuotesWhatGoesIntoCommands) {
  broker(1).address.host = "a;reboot\n2. b";
  intent_.command_config = "/my files/admin.properties";
  EXPECT_THAT(text(), HasSubstr(R"(--bootstrap-server $'a;reboot\x0)"));
  EXPECT_THAT(text(), HasSubstr("--command-config '/my files/admin.properties'"));
  EXPECT_THAT(text(), Not(HasSubstr("\n2. b")));
}

TEST_F(PreflightTest, ReportsTheSameAsJson) {
  const auto report = boost::json::parse(json_report(facts_, intent_, assessed()));
  EXPECT_EQ(report.at("verdict"), "ready");
  EXPECT_EQ(report.at("way"), "live");
  EXPECT_EQ(report.at("brokers").at(1).at("release"), "3.9");
  EXPECT_EQ(report.at("brokers").at(1).at("is_controller"), true);
  EXPECT_EQ(report.at("findings").at(0).at("severity"), "notice");
  EXPECT_EQ(boost::json::serialize(report.at("steps").at(2).at("brokers")), "[1]");
  EXPECT_EQ(report.at("steps").at(2).at("command"), R"("$KAFKA_HOME"/bin/kafka-server-stop.sh)");
}

TEST_F(PreflightTest, RecoveryNeedsEveryBrokerAndReplica) {
  const auto reason = [&](const std::vector<int>& brokers) {
    return why_not_recovered(*cluster().view, ids_of(brokers)).value_or("recovered");
  };
  EXPECT_EQ(reason({1, 2, 3}), "recovered");
  EXPECT_THAT(reason({1, 4}), HasSubstr("broker 4"));
  place({1, 2, 3}, {1, 2});
  EXPECT_THAT(reason({1, 2, 3}), HasSubstr("orders-0"));
  place({1}, {1}, -1);
  EXPECT_THAT(reason({1, 2, 3}), HasSubstr("no controller"));
}

TEST_F(PreflightTest, ARecordFormatAboveTheReleaseBlocksTheWayBack) {
  go_back({2, 8}, std::nullopt);
  topic().own_configs = {{"message.format.version", "2.8-IV1"}};
  EXPECT_THAT(findings(), IsEmpty());
  topic().own_configs = {{"message.format.version", "3.0"}};
  EXPECT_THAT(findings(), ElementsAre("error topic-config: topic orders"));
}

TEST_F(PreflightTest, ALoweredProtocolVersionDoesNotReopenTheWayBack) {
  go_back({2, 8}, std::nullopt);
  broker(3).static_configs = {{"quokka.protocol.version.highest", "3.9-IV0"}};
  EXPECT_THAT(findings(), ElementsAre("error protocol-version: cluster"));
  intent_.target = {3, 5};
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(PreflightTest, LeftoverKeysOfKafka2MustGoIfKafka3HasItsProtocolVersion) {
  add_file().configs = {{"listeners", "PLAINTEXT://:9092"}, {"advertised.host.name", "old"}};
  run_all(BrokerKind::kafka, {2, 8}, {2, 8});
  EXPECT_THAT(findings(), IsEmpty());
  run_all(BrokerKind::kafka, {3, 4}, {2, 8});
  EXPECT_THAT(findings(), ElementsAre("error config: /etc/server.properties"));
}

}  // namespace
}  // namespace quokka::preflight_tool
