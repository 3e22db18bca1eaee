#include "broker/security/jaas_logins.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "protocol/security/jaas.h"

namespace quokka {
namespace {

class JaasLoginsTest : public ::testing::Test {
 protected:
  JaasLoginsTest() {
    char name[] = "/tmp/quokka-logins-XXXXXX";
    directory_ = ::mkdtemp(name);
  }
  ~JaasLoginsTest() override { std::filesystem::remove_all(directory_); }

  // Returns the configs of a broker that was started with this JAAS file.
  Result<ConfigSources> settings_with(const std::string& jaas, Properties keys = {}) {
    std::ofstream(directory_ + "/jaas.conf") << jaas;
    ConfigSources sources;
    sources.fixed = std::move(keys);
    if (const Status status = add_jaas_logins(
            {{"java.security.auth.login.config", directory_ + "/jaas.conf"}}, sources);
        !status)
      return status.error();
    return sources;
  }

  static constexpr const char* kPlain = "plain.sasl.jaas.config";
  const std::string file_ = R"(KafkaServer {
      org.apache.kafka.common.security.scram.ScramLoginModule required
        username="broker" password="x";
      org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="say \"hush\"";
    };)";

 private:
  std::string directory_;
};

TEST_F(JaasLoginsTest, EachMechanismOfEachListenerGetsItsEntry) {
  const Result<ConfigSources> settings = settings_with(file_);
  ASSERT_TRUE(settings);
  for (const char* listener : {"LOGINS", "ADDED_LATER"}) {
    ASSERT_TRUE(settings->of_listener(listener, kPlain)) << listener;
    EXPECT_EQ(parse_jaas(*settings->of_listener(listener, kPlain))->option("user_alice"),
              "say \"hush\"");
    EXPECT_EQ(
        parse_jaas(settings->of_listener(listener, "scram-sha-256.sasl.jaas.config").value_or(""))
            ->option("username"),
        "broker");
    EXPECT_EQ(settings->of_listener(listener, "gssapi.sasl.jaas.config"), "");
  }
}

TEST_F(JaasLoginsTest, WhatIsNearerToTheListenerCounts) {
  const std::string file =
      file_ +
      "logins.KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required "
      "user_bob=b; };";
  EXPECT_EQ(settings_with(file)->of_listener("LOGINS", kPlain),
            "org.apache.kafka.common.security.plain.PlainLoginModule required user_bob=\"b\";");
  EXPECT_EQ(settings_with(file)->of_listener("LOGINS", "scram-sha-256.sasl.jaas.config"), "")
      << "not those of the general section";
  const Properties given = {{"listener.name.logins.plain.sasl.jaas.config", "given"}};
  EXPECT_EQ(settings_with(file, given)->of_listener("LOGINS", kPlain), "given");
  EXPECT_EQ(settings_with(file_, given)->of_listener("LOGINS", kPlain), "given");
}

TEST_F(JaasLoginsTest, AMistakeIsNamedWithoutThePassword) {
  const Result<ConfigSources> keys =
      settings_with("KafkaServer { a.PlainLoginModule required user_alice=\"hush\" };");
  ASSERT_FALSE(keys);
  EXPECT_NE(keys.error().message.find("jaas.conf"), std::string::npos) << keys.error().message;
  EXPECT_EQ(keys.error().message.find("hush"), std::string::npos) << keys.error().message;
}

}  // namespace
}  // namespace quokka
