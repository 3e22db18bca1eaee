#include "protocol/security/jaas.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(Jaas, AsKafkasDocumentationWritesIt) {
  const Result<JaasEntry> entry =
      parse_jaas(R"(org.apache.kafka.common.security.plain.PlainLoginModule required
      username="admin"   password='a"b;c'
      user_alice="al\"ice\\" // the second user
      useKeyTab=true storeKey = true keyTab="/etc/kafka.keytab";)");
  ASSERT_TRUE(entry) << entry.error().message;
  EXPECT_EQ(entry->module, "org.apache.kafka.common.security.plain.PlainLoginModule");
  EXPECT_EQ(entry->option("password"), "a\"b;c");
  EXPECT_EQ(entry->option("user_alice"), "al\"ice\\");
  EXPECT_EQ(entry->option("storeKey"), "true");
  EXPECT_EQ(entry->option("other"), std::nullopt);
}

TEST(Jaas, MistakesAreNamedWithoutSecrets) {
  const std::string module = "org.example.Module required ";
  for (const std::string& text :
       {std::string(), std::string("org.example.Module"),
        std::string("org.example.Module username=\"a\";"), module, module + "password=\"hush\"",
        module + "password=\"hush", module + "password \"hush\";", module + "password=;",
        module + "password=\"hush\"; org.example.Other required;"}) {
    const Result<JaasEntry> entry = parse_jaas(text);
    ASSERT_FALSE(entry) << text;
    EXPECT_EQ(entry.code(), ErrorCode::INVALID_CONFIG);
    EXPECT_EQ(entry.error().message.find("hush"), std::string::npos) << entry.error().message;
  }
}

TEST(Jaas, FilesHaveSections) {
  const std::string file = R"(// Of the brokers
    KafkaServer {
      org.apache.kafka.common.security.plain.PlainLoginModule required
        username="admin" password="hush";
      org.apache.kafka.common.security.scram.ScramLoginModule required;
    };
    Client { org.apache.zookeeper.server.auth.DigestLoginModule required
      username="kafka"
      password="hush"; };)";
  const auto sections = parse_jaas_file(file);
  ASSERT_TRUE(sections && sections->size() == 2);
  const std::vector<JaasEntry>&client = sections->at("Client"),
        &server = sections->at("KafkaServer");
  ASSERT_EQ(client.size(), 1U);
  EXPECT_EQ(client.front().module, "org.apache.zookeeper.server.auth.DigestLoginModule");
  EXPECT_EQ(client.front().option("username"), "kafka");
  ASSERT_EQ(server.size(), 2U);
  EXPECT_EQ(server.front().option("username"), "admin");
  for (const std::string& text :
       {file.substr(0, file.size() - 1), file.substr(0, file.size() - 3), "Client " + file,
        std::string("Client { password=\"hush\"; };")}) {
    const auto mistaken = parse_jaas_file(text);
    ASSERT_FALSE(mistaken) << text;
    EXPECT_EQ(mistaken.error().message.find("hush"), std::string::npos) << mistaken.error().message;
  }
}

}  // namespace
}  // namespace quokka
