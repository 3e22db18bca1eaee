#include "protocol/base/secret_text.h"

#include <gtest/gtest.h>

#include <vector>

namespace quokka {
namespace {

TEST(SecretText, MessagesKeepTheKeyAndLoseTheSecret) {
  EXPECT_EQ(without_secret("ssl.key.Password=a=b"), "ssl.key.Password=[hidden]");
  EXPECT_EQ(without_secret("ssl.key.password:a"), "ssl.key.password[hidden]");
  EXPECT_EQ(without_secret("--overide=sasl.jaas.config=a"), "--overide=sasl.jaas.config=[hidden]");
  EXPECT_EQ(without_secret("user_alice=\"a\";"), "user_alice=[hidden]");
  EXPECT_EQ(without_secret("MIIEvQIBADANBgkqhkiG9w0BAQEFAASC"), "[hidden]");
  EXPECT_EQ(without_secret("MIIE/vQIBADANBgkqhki+G9w0BAQEFAASC"), "[hidden]");
  for (const char* harmless : {"", "orders", "acks=all", "localhost:9092",
                               "config/server.properties", "/etc/secrets/a.properties", "=a"})
    EXPECT_EQ(without_secret(harmless), harmless);
}

TEST(SecretText, ArgumentsAreOverwrittenInPlace) {
  std::vector<std::string> words{"/etc/secrets/a=b", "--override=ssl.key.password=abc",
                                 "broker.id=1",      "SCRAM-SHA-256=[password=a]",
                                 "--hmac",           "YQ==",
                                 "--expire"};
  std::vector<char*> arguments;
  arguments.reserve(words.size());
  for (std::string& each : words) arguments.push_back(each.data());
  hide_secret_arguments(arguments);
  EXPECT_EQ(words, (std::vector<std::string>{"/etc/secrets/a=b", "--override=ssl.key.password=***",
                                             "broker.id=1", "SCRAM-SHA-256=[password=**", "--hmac",
                                             "****", "--expire"}));
}

}  // namespace
}  // namespace quokka
