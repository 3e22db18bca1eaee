#include "tools/cli/client_settings.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

// A common Kafka setup: KAFKA_OPTS names a JAAS file, and client.properties has no
// sasl.jaas.config.
TEST(ClientSettings, LoginMayBeInTheJaasFileOfKafkaOpts) {
  char name[] = "/tmp/quokka-jaas-XXXXXX";
  const std::string directory = ::mkdtemp(name), path = directory + "/jaas.conf";
  std::ofstream(path) << "KafkaClient { org.apache.kafka.common.security.plain.PlainLoginModule "
                         "required username=\"alice\" password=\"of alice\"; };";
  Properties properties = {{"security.protocol", "SASL_PLAINTEXT"}, {"sasl.mechanism", "PLAIN"}};
  set_jvm_properties(java_properties_in("-Djava.security.auth.login.config=" + path));
  Result<BlockingClientSettings> settings = client_settings("127.0.0.1:9092", properties, "test");
  ASSERT_TRUE(settings) << settings.error().message;
  EXPECT_EQ(settings->login->user, "alice");

  properties["sasl.jaas.config"] =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"bob\" "
      "password=\"of bob\";";
  settings = client_settings("127.0.0.1:9092", properties, "test");
  EXPECT_EQ(settings->login->user, "bob");
  set_jvm_properties({});
  properties.erase("sasl.jaas.config");
  EXPECT_NE(client_settings("127.0.0.1:9092", properties, "test")
                .error()
                .message.find("there is no login for sasl.mechanism=PLAIN"),
            std::string::npos);
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace quokka
