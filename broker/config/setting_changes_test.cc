#include "broker/config/setting_changes.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

using Operation = SettingChange::Operation;

Result<Properties> changed(Properties stored, const SettingChange& change,
                           SettingsOf whose = SettingsOf::topic) {
  return apply_changes(whose, std::move(stored), {change});
}

TEST(SettingChanges, AppendAndSubtractBeginWithTheDefaultOfAList) {
  EXPECT_EQ(*changed({}, {"cleanup.policy", Operation::append, " compact , compact"}),
            (Properties{{"cleanup.policy", "delete,compact"}}));
  const Properties both{{"cleanup.policy", "delete,compact"}};
  EXPECT_EQ(*changed(both, {"cleanup.policy", Operation::append, "compact"}), both)
      << "a repeated request does no harm";
  EXPECT_EQ(*changed(both, {"cleanup.policy", Operation::subtract, "delete"}),
            (Properties{{"cleanup.policy", "compact"}}));
  EXPECT_EQ(*changed(both, {"cleanup.policy", Operation::remove, ""}), Properties());
  EXPECT_EQ(changed({}, {"retention.ms", Operation::append, "1"}).code(),
            ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(changed({}, {"nope", Operation::subtract, "1"}).code(), ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(changed({}, {"retention.ms", static_cast<Operation>(4), "1"}).code(),
            ErrorCode::UNKNOWN_SERVER_ERROR);
}

TEST(SettingChanges, AppendKeepsAValueShortEnoughToBeDescribed) {
  const std::string key = "leader.replication.throttled.replicas";
  const Properties stored{{key, std::string(32763, '1')}};
  EXPECT_TRUE(changed(stored, {key, Operation::append, "0:1"}).ok());
  EXPECT_EQ(changed(stored, {key, Operation::append, "0:12"}).code(), ErrorCode::INVALID_CONFIG);
}

TEST(SettingChanges, BrokersTakeWhatMayChangeWhileTheyRun) {
  ConfigSources sources;
  sources.fixed = {{"zookeeper.connect", "localhost:2181"}};
  Properties stored;
  const auto check = [&](SettingsOf whose, const Properties& wanted) {
    const Result<ConfigSnapshot> made = check_broker_settings(whose, stored, wanted, sources);
    return made ? std::string() : made.error().message;
  };
  EXPECT_EQ(check(SettingsOf::broker, {{"log.retention.ms", "1000"}, {"no.such", "1"}}), "");
  EXPECT_EQ(check(SettingsOf::broker, {{"zookeeper.connect", "x"}, {"broker.id", "7"}}),
            "Cannot update these configs dynamically: Set(broker.id, zookeeper.connect)");
  EXPECT_EQ(check(SettingsOf::all_brokers, {{"listeners", "PLAINTEXT://:1"}}),
            "Cannot update these configs at default cluster level, broker id must be specified: "
            "Set(listeners)");
  EXPECT_EQ(check(SettingsOf::broker, {{"log.cleaner.threads", "x"}}),
            "Invalid value x for configuration log.cleaner.threads: Not a number of type INT");
  EXPECT_NE(check(SettingsOf::broker, {{"num.io.threads", "100"}})
                .find("not be greater than double the current value 8"),
            std::string::npos);
  EXPECT_NE(check(SettingsOf::broker, {{"num.io.threads", "3"}})
                .find("be at least half the current value 8"),
            std::string::npos);
  EXPECT_EQ(check(SettingsOf::broker, {{"num.io.threads", "16"}}), "");
  EXPECT_EQ(check(SettingsOf::all_brokers, {{"listener.name.plaintext.max.connections", "5"},
                                            {"max.connection.creation.rate", "7"}}),
            "");
  for (const char* key :
       {"max.connections", "listener.name.plaintext.max.connection.creation.rate"})
    EXPECT_EQ(check(SettingsOf::all_brokers, {{key, "0"}}),
              "Invalid " + std::string(key) + " 0: it must be at least 1 while the broker runs");
  EXPECT_NE(
      check(SettingsOf::broker,
            {{"listeners", "OTHER://:1"}, {"listener.security.protocol.map", "OTHER:PLAINTEXT"}})
          .find(
              "inter.broker.listener.name must be a listener name defined in advertised.listeners"),
      std::string::npos)
      << "the brokers' own listener stays";
  stored = {{"num.io.threads", "100"}, {"sasl.jaas.config", "encrypted"}};
  Properties more = stored;
  more["log.retention.ms"] = "1000";
  EXPECT_EQ(check(SettingsOf::broker, more), "") << "what is there already is another's business";
  stored.clear();
  EXPECT_EQ(check(SettingsOf::broker, {{"listener.name.secure.ssl.keystore.password", "secret"}}),
            "");
  EXPECT_EQ(
      check(SettingsOf::broker, {{"listener.name.secure.plain.connections.max.reauth.ms", "1000"}}),
      "");
  EXPECT_EQ(check(SettingsOf::broker, {{"connections.max.reauth.ms", "1000"}}),
            "Cannot update these configs dynamically: Set(connections.max.reauth.ms)");
  EXPECT_EQ(check(SettingsOf::broker,
                  {{"metric.reporters", "org.apache.kafka.common.metrics.JmxReporter"}}),
            "");
  EXPECT_NE(check(SettingsOf::broker, {{"metric.reporters", "com.example.Reporter"}})
                .find("classes cannot be loaded"),
            std::string::npos);
}

}  // namespace
}  // namespace quokka
