#include "coord/causes/setting_causes.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quokka {
namespace {

bool has(const Problems& problems, const std::string& kind, const std::string& name) {
  return std::ranges::any_of(problems, [&](const Problem& each) {
    return each.kind == kind && each.cause.contains(name);
  });
}

TEST(SettingCauses, NameTopicsAtRisk) {
  const std::vector<TopicSafety> topics{{"alone", 1, 1, false},
                                        {"brittle", 3, 3, false},
                                        {"loose", 3, 1, true},
                                        {"good", 3, 2, false},
                                        {"__consumer_offsets", 1, 1, false}};
  const Problems found = risks_of_topics(topics, 3);
  EXPECT_TRUE(has(found, "one-replica", "alone and __consumer_offsets"));
  EXPECT_TRUE(has(found, "min-isr-too-high", "Topics: brittle."));
  EXPECT_TRUE(has(found, "min-isr-of-one", "Topics: loose."));
  EXPECT_TRUE(has(found, "unclean-elections", "Topics: loose."));
  EXPECT_TRUE(has(found, "internal-replicas", "Topics: __consumer_offsets."));
  for (const Problem& each : found)
    EXPECT_EQ(each.cause.find("good"), std::string::npos) << each.kind;
  EXPECT_EQ(risks_of_topics(topics, 1).size(), 1u) << "one broker cannot replicate";
}

TEST(SettingCauses, CompareBrokers) {
  const BrokerSettings brokers{{BrokerId(1),
                                {{"message.max.bytes", "1000"},
                                 {"log.dirs", "/data,/tmp/kafka"},
                                 {"offsets.topic.replication.factor", "3"}}},
                               {BrokerId(2),
                                {{"message.max.bytes", "2000"},
                                 {"log.dirs", "/data"},
                                 {"offsets.topic.replication.factor", "3"}}}};
  const Problems found = risks_of_settings(brokers, false);
  EXPECT_TRUE(has(found, "settings-differ", "1000 on broker 1 and 2000 on broker 2"));
  EXPECT_TRUE(has(found, "log-dirs-temporary", "/tmp/kafka"));
  EXPECT_TRUE(has(found, "groups-cannot-start", "is 3, and there are 2 brokers"));
  EXPECT_FALSE(has(risks_of_settings(brokers, true), "groups-cannot-start", ""));
}

TEST(SettingCauses, WarnBeforeDescriptorsRunOut) {
  EXPECT_FALSE(risk_of_descriptors(BrokerId(2), 799, 1000));
  const auto risk = risk_of_descriptors(BrokerId(2), 800, 1000);
  ASSERT_TRUE(risk);
  EXPECT_EQ(risk->subject, "broker 2");
  EXPECT_NE(risk->cause.find("has 800 files and connections open, and may open 1000"),
            std::string::npos);
}

TEST(SettingCauses, AnHttpPortIsOpenWithAnAuthorizerAndNoPassword) {
  const std::string key = "authorizer.class.name";
  EXPECT_TRUE(has_open_http_port({{key, "a"}}));
  EXPECT_TRUE(has_open_http_port({{key, "a"}, {"quokka.admin.port", "0"}}));
  EXPECT_FALSE(has_open_http_port({{key, "a"}, {"quokka.admin.port", "-1"}}));
  EXPECT_FALSE(has_open_http_port({{key, "a"}, {"quokka.admin.password", ""}}));
  EXPECT_FALSE(has_open_http_port({{key, ""}}));
  EXPECT_FALSE(has_open_http_port({}));
}

TEST(SettingCauses, FindsRecordsThatAreExposedWithoutAPassword) {
  const auto is_reported = [](std::map<std::string, std::string> settings) {
    settings.try_emplace("quokka.admin.records.enable", "true");
    const Problems problems = risks_of_settings({{BrokerId(1), settings}}, true);
    return problems.size() == 1 && problems[0].kind == "records-exposed";
  };
  const std::string host = "quokka.admin.host";
  EXPECT_FALSE(is_reported({}));
  for (const char* local : {"localhost", "127.0.0.2", "[::1]"})
    EXPECT_FALSE(is_reported({{host, local}})) << local;
  for (const char* open : {"0.0.0.0", "::", "10.0.0.1", "127.example.com"})
    EXPECT_TRUE(is_reported({{host, open}})) << open;
  EXPECT_TRUE(is_reported({{"quokka.admin.allowed.hosts", "a, *"}}));
  EXPECT_FALSE(is_reported({{host, "::"}, {"quokka.admin.password", ""}}));
  EXPECT_FALSE(is_reported({{host, "::"}, {"quokka.admin.records.password", ""}}));
  EXPECT_FALSE(is_reported({{host, "::"}, {"quokka.admin.records.enable", "false"}}));
  EXPECT_FALSE(is_reported({{host, "::"}, {"quokka.admin.port", "-1"}}));
}

}  // namespace
}  // namespace quokka
