#include "broker/config/provided_values.h"

#include <gmock/gmock.h>

#include "broker/config/config_entries.h"
#include "broker/config/setting_changes.h"
#include "broker/config/stored_settings.h"
#include "protocol/base/testing/config_files.h"

namespace quokka {
namespace {

class ProvidedValuesTest : public testing::Test {
 protected:
  static constexpr const char* kPassword = "listener.name.plaintext.ssl.keystore.password";

  ProvidedValuesTest() {
    ::setenv("QUOKKA_TEST_SECRET", "hunter2", 1);
    ::setenv("QUOKKA_TEST_NUMBER", "7", 1);
  }

  // The text begins in line 6.
  Result<LoadedConfig> load(const std::string& text) const {
    return load_broker_config(files_.write("p", kThreeProviders + ("zookeeper.connect=z\n" + text)),
                              {});
  }
  std::string error_of(const std::string& text) const {
    const Result<LoadedConfig> loaded = load(text);
    return loaded ? "" : files_.shortened(loaded.error().message);
  }
  Result<SettingsInForce> start_with(const StoredSettings& stored) const {
    return stored_settings_at_start(load("")->sources.fixed, BrokerId(1), stored);
  }
  Result<ConfigSnapshot> request(const Properties& wanted) const {
    return check_broker_settings(SettingsOf::broker, {}, wanted, load("")->sources);
  }

  ConfigFiles files_;
};

TEST_F(ProvidedValuesTest, TheFileGetsItsValuesAndDescribeConfigsHidesPasswords) {
  const LoadedConfig loaded = load(
                                  "num.partitions=${env:QUOKKA_TEST_NUMBER}\n"
                                  "super.users=User:${env:QUOKKA_TEST_NUMBER}\n"
                                  "password.encoder.secret=${env:QUOKKA_TEST_SECRET}")
                                  .value();
  EXPECT_EQ(loaded.config.num_partitions, 7);
  EXPECT_THAT(loaded.config.super_users, testing::ElementsAre("User:7"));
  EXPECT_EQ(loaded.config.password_encoder_secret, "hunter2");
  EXPECT_THAT(loaded.remarks.warnings, testing::IsEmpty());
  for (const ConfigEntry& entry : describe_broker(loaded.sources))
    EXPECT_NE(entry.value, "hunter2") << entry.name;
}

TEST_F(ProvidedValuesTest, AnUnresolvedReferenceInASecurityKeyIsAnError) {
  for (const std::string key :
       {"ssl.key.password", "listener.name.a.plain.sasl.jaas.config", "super.users",
        "delegation.token.secret.key", "quokka.admin.password", "zookeeper.ssl.keystore.location"})
    for (const char* value : {"=User:${env:QUOKKA_TEST_UNSET}", "=User:${vault:hunter2}"})
      EXPECT_THAT(error_of(key + value), testing::AllOf(testing::StartsWith("@/p, line 6: " + key),
                                                        Not(testing::HasSubstr("hunter2"))));
}

TEST_F(ProvidedValuesTest, AnUnresolvedReferenceInOtherTextIsKeptAsInKafka) {
  const LoadedConfig loaded = load("broker.rack=${env:QUOKKA_TEST_UNSET}").value();
  EXPECT_EQ(loaded.config.broker_rack, "${env:QUOKKA_TEST_UNSET}");
  EXPECT_THAT(loaded.remarks.warnings, testing::ElementsAre(testing::HasSubstr("is not set")));
  EXPECT_NE(error_of("log.dirs=/data/${env:QUOKKA_TEST_UNSET}"), "");
}

TEST_F(ProvidedValuesTest, OneCauseGivesOneErrorWithoutTheValue) {
  EXPECT_EQ(
      error_of("num.partitions=${env:QUOKKA_TEST_SECRET}"),
      "@/p, line 6: Invalid value ${env:QUOKKA_TEST_SECRET} for configuration num.partitions: "
      "the provider's value must be a number, [1..]");
  EXPECT_EQ(error_of("broker.id=${file:@/x:id}\nlisteners=${file:@/x:listeners}"),
            "@/p, line 6: broker.id: ${file:@/x:id} cannot be resolved: cannot read @/x: No such "
            "file or directory");
  EXPECT_THAT(error_of("config.providers.env.class=a.B\nssl.key.password=${env:A}"),
              testing::AllOf(testing::HasSubstr("a.B is not supported"),
                             Not(testing::HasSubstr("ssl.key.password"))));
}

TEST_F(ProvidedValuesTest, ReferencesInZookeeperUseTheProvidersOfTheFile) {
  const Properties defaults = {{"num.io.threads", "${env:QUOKKA_TEST_NUMBER}"},
                               {"metric.reporters", "${env:QUOKKA_TEST_SECRET}"}};
  const Properties own = {{"config.providers", "env"},
                          {kPassword, "${env:QUOKKA_TEST_SECRET}"},
                          {"log.cleaner.threads", "${env:QUOKKA_TEST_SECRET}"}};
  const SettingsInForce used = start_with({defaults, own}).value();
  EXPECT_EQ(used.sources.cluster_default, (Properties{{"num.io.threads", "7"}}));
  EXPECT_EQ(used.sources.broker, (Properties{{kPassword, "hunter2"}}));
  EXPECT_EQ(used.remarks.size(), 2u);
  EXPECT_THAT(used.remarks, testing::Each(Not(testing::HasSubstr("hunter2"))));

  EXPECT_FALSE(start_with({Properties(), Properties{{kPassword, "${env:QUOKKA_TEST_UNSET}"}}}));
  EXPECT_FALSE(start_with({Properties(), Properties{{"config.providers", "env,other"}}}));
}

TEST_F(ProvidedValuesTest, AClientCannotReadThroughAProvider) {
  for (const char* key : {"log.cleaner.threads", "metric.reporters", "advertised.listeners",
                          "listener.name.plaintext.plain.sasl.jaas.config",
                          "listener.name.plaintext.ssl.keystore.location"})
    EXPECT_THAT(request({{key, "${env:QUOKKA_TEST_SECRET}"}}).error().message,
                testing::AllOf(testing::HasSubstr("refers to a config provider"),
                               Not(testing::HasSubstr("hunter2"))));
  EXPECT_FALSE(request({{"config.providers.env.param.allowlist.pattern", ".*"}}));
  EXPECT_EQ(request({{kPassword, files_.expanded("${file:@/p:absent}")}}).error().message,
            request({{kPassword, files_.expanded("${file:@/absent:a}")}}).error().message);
  EXPECT_EQ(request({{"config.providers", "env"}, {kPassword, "${env:QUOKKA_TEST_SECRET}"}})
                ->sources.broker,
            (Properties{{kPassword, "hunter2"}}));
}

}  // namespace
}  // namespace quokka
