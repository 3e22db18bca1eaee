#include "broker/config/kafka2_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/config/topic_configs.h"
#include "broker/config/topic_settings.h"

namespace quokka {
namespace {

TEST(Kafka2Keys, GiveTheListenersThatKafka2Derives) {
  const std::vector<std::pair<Properties, Properties>> rows = {
      {{}, {}},
      {{{"host.name", "127.0.0.1"}, {"port", "9093 "}},
       {{"listeners", "PLAINTEXT://127.0.0.1:9093"}}},
      {{{"host.name", "::1"}}, {{"listeners", "PLAINTEXT://[::1]:9092"}}},
      {{{"port", "9093"}, {"advertised.host.name", "a"}},
       {{"listeners", "PLAINTEXT://:9093"}, {"advertised.listeners", "PLAINTEXT://a:9093"}}},
      {{{"listeners", "PLAINTEXT://:1"}, {"host.name", "h"}, {"advertised.port", "2"}},
       {{"advertised.listeners", "PLAINTEXT://h:2"}}},
      {{{"listeners", "SSL://:1"}, {"advertised.listeners", "SSL://a:1"}, {"advertised.port", "2"}},
       {}},
  };
  for (const auto& [file, listeners] : rows) EXPECT_EQ(listeners_of_kafka2(file), listeners);
}

TEST(Kafka2Keys, WarningsPrintWhatToWrite) {
  using testing::HasSubstr;
  const Properties file = {
      {"host.name", "127.0.0.1"}, {"port", "9093"}, {"quota.producer.default", "1000"}};
  EXPECT_THAT(kafka2_key_warnings(file, ""),
              testing::ElementsAre(HasSubstr("write listeners=PLAINTEXT://127.0.0.1:9093"),
                                   HasSubstr("--add-config producer_byte_rate=1000")));
  EXPECT_THAT(kafka2_key_warnings({{"port", "abc"}}, "no port"),
              testing::ElementsAre(HasSubstr("would prevent the start (no port)")));
}

TEST(Kafka2Keys, OldRecordFormatsAreFound) {
  TopicConfigs configs({});
  configs.set("new", {{"message.format.version", "0.11.0"}});
  EXPECT_EQ(configs.user_of_old_record_format(), "");
  configs.set("old", {{"message.format.version", "0.10.2"}});
  EXPECT_EQ(configs.user_of_old_record_format(), "message.format.version of topic old");
  configs.set_broker({{{"log.message.format.version", "0.9.0.1"}}, {}, {}});
  EXPECT_EQ(configs.user_of_old_record_format(), "log.message.format.version");
}

TEST(Kafka2Keys, TopicsGetNoConfigThatKafka2DoesNotKnow) {
  ConfigSources broker;
  const Properties newer = {{"compression.zstd.level", "5"}};
  EXPECT_TRUE(check_new_topic_keys(newer, {}, broker).ok());
  broker.fixed["inter.broker.protocol.version"] = "2.8";
  EXPECT_EQ(check_new_topic_keys(newer, {}, broker).code(), ErrorCode::INVALID_CONFIG);
  EXPECT_TRUE(check_new_topic_keys(newer, newer, broker).ok());
  const Properties of_2_3 = {{"max.compaction.lag.ms", "5"}};
  EXPECT_TRUE(check_new_topic_keys(of_2_3, {}, broker).ok());
  broker.fixed["inter.broker.protocol.version"] = "2.2";
  EXPECT_FALSE(check_new_topic_keys(of_2_3, {}, broker).ok());
  broker.fixed["inter.broker.protocol.version"] = "3.7";
  EXPECT_FALSE(check_new_topic_keys(newer, {}, broker).ok());
}

TEST(Kafka2Keys, TheRecordFormatOfATopicStaysOneThatKafkaAccepts) {
  ConfigSources broker;
  broker.fixed["inter.broker.protocol.version"] = "2.8";
  const auto accepts = [&](const std::string& format, const Properties& before) {
    return check_new_topic_keys({{"message.format.version", format}}, before, broker).ok();
  };
  EXPECT_FALSE(accepts("3.0", {}));
  EXPECT_FALSE(accepts("0.10.2", {}));
  EXPECT_TRUE(accepts("0.10.2", {{"message.format.version", "0.10.2"}}));
  // A tool may write back what it has read.
  const std::string described = effective_topic_settings({}, broker).at("message.format.version");
  EXPECT_EQ(described, "2.8-IV1");
  EXPECT_TRUE(accepts(described, {}));
}

}  // namespace
}  // namespace quokka
