#include "broker/config/stored_settings.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "broker/config/config_entries.h"
#include "broker/config/topic_configs.h"

namespace quokka {
namespace {

const Properties kFixed = {{"zookeeper.connect", "localhost:2181"}, {"broker.id", "1"}, {"min.insync.replicas", "1"}, {"log.retention.hours", "1"}};

SettingsInForce at_start(StoredSettings stored) {
  Result<SettingsInForce> made = stored_settings_at_start(kFixed, BrokerId(1), stored);
  EXPECT_TRUE(made.ok()) << (made ? "" : made.error().message);
  return made ? *std::move(made) : SettingsInForce();
}

// The one remark on the key, without the others.
std::string remark_on(const SettingsInForce& settings, std::string_view key) {
  std::string found;
  for (const std::string& remark : settings.remarks)
    if (remark.find(key) != std::string::npos) found += remark;
  return found;
}

TEST(StoredSettings, H65AreInForceFromTheStartTheBrokersOwnOverThoseOfAll) {
  SettingsInForce settings = at_start({Properties{{"min.insync.replicas", "2"}, {"message.max.bytes", "20000"}, {"log.retention.ms", "5000"}},
                                       Properties{{"message.max.bytes", "30000"}}});
  EXPECT_EQ(settings.remarks, std::vector<std::string>());
  EXPECT_EQ(settings.sources.effective("min.insync.replicas"), "2");
  const LogConfigPtr topic = TopicConfigs(settings.sources).settings_of("t");
  EXPECT_EQ(topic->min_insync_replicas, 2);
  EXPECT_EQ(topic->max_message_bytes, 30000);
  EXPECT_EQ(topic->retention_ms, 5000) << "over the hours of server.properties";

  for (const ConfigEntry& entry : describe_broker(settings.sources)) {
    if (entry.name == "min.insync.replicas") {
      EXPECT_EQ(entry.value, "2");
      EXPECT_EQ(entry.source, ConfigSource::broker_default);
    }
    if (entry.name == "message.max.bytes") {
      EXPECT_EQ(entry.value, "30000");
      EXPECT_EQ(entry.source, ConfigSource::broker);
    }
  }
}

TEST(StoredSettings, WhatCannotBeUsedIsLeftOutWithZnodeKeyAndReason) {
  SettingsInForce settings =
      at_start({Properties{{"min.insync.replicas", "two"},
                           {"log.retention.bytes", "1000"},
                           {"num.partitions", "7"},
                           {"advertised.listeners", "PLAINTEXT://other:1"},
                           {"quokka.admin.port", "1"},
                           {"key.of.a.later.version", "x"}},
                Properties{{"listener.name.internal.scram-sha-256.sasl.jaas.config", "salt:c2FsdA==,encryptedPassword:c2VjcmV0"},
                           {"ssl.keystore.location", "/k"},
                           {"listener.name.internal.ssl.keystore.location", "/k"},
                           {"num.replica.fetchers", "3"}},
                {{"listener.name.internal.scram-sha-256.sasl.jaas.config", "it is encrypted with another secret"}}});
  EXPECT_EQ(remark_on(settings, "min.insync"),
            "Ignoring min.insync.replicas, which is stored in znode /config/brokers/<default>: Invalid value two for "
            "configuration min.insync.replicas: Not a number of type INT");
  EXPECT_NE(remark_on(settings, "num.partitions").find("only be set in server.properties"), std::string::npos);
  EXPECT_NE(remark_on(settings, "quokka.admin.port").find("only be set in server.properties"), std::string::npos);
  EXPECT_NE(remark_on(settings, "advertised.listeners").find("for a single broker"), std::string::npos);
  EXPECT_NE(remark_on(settings, "key.of.a.later.version").find("has no effect"), std::string::npos);
  EXPECT_NE(remark_on(settings, "sasl.jaas.config").find("/config/brokers/1: it is encrypted with another secret"), std::string::npos);
  EXPECT_EQ(remark_on(settings, "c2VjcmV0"), "") << "secrets are not repeated";
  EXPECT_NE(remark_on(settings, "Ignoring ssl.keystore.location").find("listener.name."), std::string::npos);
  EXPECT_EQ(settings.sources.cluster_default, (Properties{{"log.retention.bytes", "1000"}, {"key.of.a.later.version", "x"}}));
  EXPECT_EQ(make_broker_config(settings.sources)->num_replica_fetchers, 3);
}

TEST(StoredSettings, ValuesThatDoNotFitTogetherCostOnlyTheOneThatDoesNotFit) {
  SettingsInForce settings =
      at_start({Properties{{"log.cleaner.dedupe.buffer.size", "1000"}, {"min.insync.replicas", "2"}, {"log.retention.ms", "0"}}, Properties()});
  EXPECT_EQ(settings.sources.cluster_default, (Properties{{"min.insync.replicas", "2"}}));
  EXPECT_EQ(settings.remarks.size(), 2u);
  // Each of these is right only with the other.
  settings = at_start(
      {Properties{{"log.cleaner.max.compaction.lag.ms", "10"}, {"log.cleaner.min.compaction.lag.ms", "5"}, {"log.retention.ms", "0"}}, Properties()});
  EXPECT_EQ(settings.sources.cluster_default.size(), 2u);
}

TEST(StoredSettings, H65AZnodeThatCannotBeParsedDeletesNothingAndWaitsForEveryReplica) {
  const SettingsInForce settings = at_start({std::nullopt, Properties{{"log.retention.bytes", "1000"}}});
  const LogConfigPtr topic = TopicConfigs(settings.sources).settings_of("t");
  EXPECT_EQ(topic->min_insync_replicas, INT32_MAX);
  EXPECT_EQ(topic->retention_ms, -1);
  EXPECT_EQ(topic->retention_bytes, 1000) << "the broker's own znode can be parsed";
  EXPECT_NE(remark_on(settings, "cannot be parsed").find("/config/brokers/<default>"), std::string::npos);
}

TEST(StoredSettings, AnInvalidRetentionDoesNotFallBackToAShorterOne) {
  const SettingsInForce settings = at_start({Properties{{"log.retention.ms", "90d"}}, Properties()});
  EXPECT_EQ(TopicConfigs(settings.sources).settings_of("t")->retention_ms, -1);
}

TEST(StoredSettings, AnUnknownCleanupPolicyNeitherDeletesNorCompacts) {
  for (const auto& stored : {std::optional<Properties>(), std::optional(Properties{{"log.cleanup.policy", "compcat"}})}) {
    const LogConfigPtr topic = TopicConfigs(at_start({stored, Properties()}).sources).settings_of("t");
    EXPECT_FALSE(topic->cleanup_delete || topic->cleanup_compact);
  }
}

TEST(StoredSettings, ListenersCount) {
  const SettingsInForce moved = at_start({Properties(), Properties{{"advertised.listeners", "PLAINTEXT://elsewhere:19092"}}});
  EXPECT_EQ(make_broker_config(moved.sources)->listeners.advertised[0].host, "elsewhere");
}

TEST(StoredSettings, DefaultsOfTopicsFollowWhileTheBrokerRuns) {
  StoredSettings stored{Properties{{"min.insync.replicas", "2"}, {"num.recovery.threads.per.data.dir", "3"}}, Properties()};
  const SettingsInForce before = at_start(stored);
  EXPECT_EQ(stored_settings_while_running(before.sources, BrokerId(1), stored).sources, before.sources);
  EXPECT_EQ(stored_settings_while_running(before.sources, BrokerId(1), stored).remarks, std::vector<std::string>());

  stored.broker = Properties{{"listener.name.clients.ssl.key.password", "p"}};
  stored.cluster_default =
      Properties{{"num.recovery.threads.per.data.dir", "4"}, {"log.retention.ms", "7000"}, {"unclean.leader.election.enable", "perhaps"}};
  const SettingsInForce now = stored_settings_while_running(before.sources, BrokerId(1), stored);
  const LogConfigPtr topic = TopicConfigs(now.sources).settings_of("t");
  EXPECT_EQ(topic->min_insync_replicas, 1) << "it was removed";
  EXPECT_EQ(topic->retention_ms, 7000);
  EXPECT_EQ(now.sources.effective("num.recovery.threads.per.data.dir"), "4") << "as it is stored, and shown";
  EXPECT_EQ(remark_on(now, "num.recovery.threads.per.data.dir"),
            "The change of num.recovery.threads.per.data.dir in znode /config/brokers/<default> takes effect when this broker starts again");
  EXPECT_NE(remark_on(now, "unclean.leader.election.enable").find("Expected value to be either true or false"), std::string::npos);
  EXPECT_EQ(now.remarks.size(), 2u) << "the password of a listener's key counts at once";
}

TEST(StoredSettings, TheNetworkFollowsWhileTheBrokerRuns) {
  const SettingsInForce before = at_start({});
  const SettingsInForce now = stored_settings_while_running(
      before.sources, BrokerId(1),
      {Properties{{"num.io.threads", "12"}, {"listener.name.plaintext.max.connections", "7"}}, Properties{{"listeners", "PLAINTEXT://:9093"}}});
  EXPECT_EQ(now.remarks, std::vector<std::string>());
  const BrokerConfig config = make_broker_config(now.sources).value();
  EXPECT_EQ(config.num_io_threads, 12);
  EXPECT_EQ(config.listeners.bound[0].port, 9093);
  EXPECT_EQ(config.listener_limits.at("PLAINTEXT").connections, 7);
}

TEST(StoredSettings, AFileThatIsReadAgainChangesWhatCountsAtOnce) {
  const Properties before{{"log.retention.ms", "1"}, {"max.connections", "5"}, {"log.dirs", "/a"}, {"num.partitions", "2"}};
  const RereadProperties reread =
      reread_properties(before, {{"log.retention.ms", "2"}, {"log.dirs", "/b"}, {"num.partitions", "2"}, {"log.cleaner.threads", "2"}});
  EXPECT_EQ(reread.in_force, (Properties{{"log.retention.ms", "2"}, {"log.dirs", "/a"}, {"num.partitions", "2"}, {"log.cleaner.threads", "2"}}));
  EXPECT_EQ(reread.changed, (std::vector<std::string>{"log.retention.ms", "max.connections", "log.cleaner.threads"}));
  EXPECT_EQ(reread.postponed, std::vector<std::string>{"log.dirs"});
  EXPECT_EQ(reread_properties(before, {{"num.partition", "2"}}).unknown, std::vector<std::string>{"num.partition"});
}

}  // namespace
}  // namespace quokka
