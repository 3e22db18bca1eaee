// integration-tests/admission compares whole configs with Kafka. These tests cover what no client
// can observe there: messages, warnings, and dynamic configs that change while the broker runs.
#include "broker/config/listener_security_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/config/security_warnings.h"
#include "broker/config/setting_changes.h"
#include "broker/config/stored_settings.h"

namespace quokka {
namespace {

class ListenerSecurityConfigTest : public testing::Test {
 protected:
  ListenerSecurityConfigTest() {
    sources_.fixed = {{"zookeeper.connect", "localhost:2181"},
                      {"listeners", "PLAINTEXT://:9092,SASL_SSL://:9093"},
                      {"sasl.enabled.mechanisms", "PLAIN"}};
  }

  std::string error() const {
    const Result<BrokerConfig> config = make_broker_config(sources_);
    return config ? "" : config.error().message;
  }

  static constexpr const char* kHandler =
      "listener.name.sasl_ssl.plain.sasl.server.callback.handler.class";
  static constexpr const char* kClientAuth = "listener.name.sasl_ssl.ssl.client.auth";
  ConfigSources sources_;
};

TEST_F(ListenerSecurityConfigTest, AClassIsRejectedOnlyIfAListenerWouldUseIt) {
  sources_.fixed["ssl.provider"] = "BCJSSE";
  EXPECT_THAT(error(), testing::StartsWith("ssl.provider=BCJSSE"));
  sources_.fixed["listeners"] = "PLAINTEXT://:9092";
  EXPECT_EQ(error(), "");
}

TEST_F(ListenerSecurityConfigTest, AnErrorInAJaasEntryShowsNoPartOfAPassword) {
  sources_.fixed["listener.name.sasl_ssl.plain.sasl.jaas.config"] =
      R"(org.apache.kafka.common.security.plain.PlainLoginModule required user_a="top"secret";)";
  EXPECT_THAT(error(), testing::AllOf(testing::HasSubstr("sasl.jaas.config"),
                                      testing::Not(testing::HasSubstr("secret"))));
}

TEST_F(ListenerSecurityConfigTest, ADynamicConfigThatCannotBeObeyedIsRejected) {
  for (const char* key : {kHandler, "principal.builder.class", "config.providers"}) {
    const Properties stored = {{key, "com.example.Check"}};
    EXPECT_FALSE(check_broker_settings(SettingsOf::broker, {}, stored, sources_)) << key;
    EXPECT_FALSE(stored_settings_at_start(sources_.fixed, BrokerId(1), {Properties(), stored}))
        << key;
  }
  EXPECT_FALSE(stored_settings_at_start(sources_.fixed, BrokerId(1), {Properties(), std::nullopt}));
}

TEST_F(ListenerSecurityConfigTest, ARunningBrokerKeepsItsSecurityConfigsAndAppliesTheRest) {
  sources_.broker = {{kClientAuth, "required"}};
  const Properties stored = {{kHandler, "com.example.Check"}, {"log.retention.ms", "7000"}};
  const SettingsInForce now =
      stored_settings_while_running(sources_, BrokerId(1), {Properties(), stored});
  EXPECT_EQ(now.sources.broker,
            (Properties{{kClientAuth, "required"}, {"log.retention.ms", "7000"}}));
  EXPECT_THAT(now.remarks, testing::Contains(testing::HasSubstr("cannot be obeyed")));
}

TEST_F(ListenerSecurityConfigTest, AStoredMistakeDoesNotReopenAListenerThatWasRemoved) {
  sources_.fixed["listeners"] = "PLAINTEXT://:9092,OPEN://:9094";
  sources_.fixed["listener.security.protocol.map"] =
      "PLAINTEXT:PLAINTEXT,OPEN:PLAINTEXT,SASL_SSL:SASL_SSL";
  sources_.broker = {{"listeners", "PLAINTEXT://:9092,SASL_SSL://:9093"}};
  Properties stored = sources_.broker;
  stored[kHandler] = "com.example.Check";
  EXPECT_FALSE(stored_settings_at_start(sources_.fixed, BrokerId(1), {Properties(), stored}));
  EXPECT_EQ(
      stored_settings_while_running(sources_, BrokerId(1), {Properties(), stored}).sources.broker,
      sources_.broker);
  EXPECT_EQ(stored_settings_while_running(sources_, BrokerId(1), {Properties(), std::nullopt})
                .sources.broker.at("listeners"),
            stored.at("listeners"));
}

TEST_F(ListenerSecurityConfigTest, AStoredValueThatIsInvalidOrUnreadableDoesNotFallBackToTheFile) {
  sources_.broker = {{kClientAuth, "required"}};
  const std::string jaas = "listener.name.sasl_ssl.plain.sasl.jaas.config";
  for (const StoredSettings& stored :
       {StoredSettings{Properties(), Properties{{kClientAuth, "requird"}}},
        StoredSettings{
            Properties(), Properties{{jaas, "encrypted"}}, {{jaas, "the secret is wrong"}}}}) {
    EXPECT_FALSE(stored_settings_at_start(sources_.fixed, BrokerId(1), stored));
    EXPECT_EQ(stored_settings_while_running(sources_, BrokerId(1), stored).sources.broker,
              sources_.broker);
  }
}

TEST_F(ListenerSecurityConfigTest, AChangeOfSuperUsersIsReportedAsNeedingARestart) {
  Properties file = sources_.fixed;
  file["super.users"] = "User:a";
  EXPECT_THAT(reread_properties(sources_.fixed, file).postponed,
              testing::ElementsAre("super.users"));
}

TEST_F(ListenerSecurityConfigTest, KeysThatKafkaIgnoresTooGetAWarning) {
  const Listeners listeners = make_broker_config(sources_)->listeners;
  EXPECT_THAT(security_warnings(sources_.fixed, listeners), testing::IsEmpty());
  EXPECT_THAT(
      security_warnings(
          {{"listener.name.sasl_ssl.oauthbearer.sasl.oauthbearer.header.urlencode", "true"}},
          listeners),
      testing::IsEmpty());
  EXPECT_THAT(security_warnings({{kClientAuth, "required"}}, listeners), testing::IsEmpty());
  for (const std::string key :
       {"ssl.client.auth", "listener.name.typo.ssl.client.auth", "sasl.jaas.config",
        "listener.name.sasl_ssl.sasl.jaas.config", "listener.name.sasl_ssl.plain.ssl.client.auth",
        "listener.name.sasl_ssl.ssl.clientauth", "listener.name.SASL_SSL.ssl.client.auth"})
    EXPECT_THAT(security_warnings({{key, "required"}}, listeners),
                testing::ElementsAre(testing::HasSubstr(key)));
}

}  // namespace
}  // namespace quokka
