#include "broker/config/group_overrides.h"

#include <gtest/gtest.h>

#include "broker/config/config_entries.h"

namespace quokka::group_overrides_test {
namespace {

ConfigSources sources_with(Properties file) {
  ConfigSources sources;
  sources.fixed = std::move(file);
  sources.fixed["zookeeper.connect"] = "localhost:2181";
  return sources;
}
BrokerConfig broker_with(Properties file = {}) {
  return make_broker_config(sources_with(std::move(file))).value();
}
std::string error_of(const Properties& overrides, const BrokerConfig& broker = broker_with()) {
  const Status valid = check_group_overrides(overrides, broker);
  return valid ? "" : valid.error().message;
}
GroupConfig config_of(const Properties& overrides, const BrokerConfig& broker = broker_with()) {
  return make_group_config(usable_group_overrides(overrides, broker), broker);
}

TEST(GroupOverridesTest, EachKeyFeedsItsField) {
  EXPECT_EQ(config_of({}), GroupConfig());
  const GroupConfig expected{46'000,  6'000, 47'000, 7'000,
                             16'000,  3,     150,    false,
                             "dlq.a", true,  true,   {GroupConfig::OffsetReset::Kind::earliest, 0}};
  EXPECT_EQ(config_of({{"consumer.session.timeout.ms", "46000"},
                       {"consumer.heartbeat.interval.ms", " 6000 "},
                       {"share.session.timeout.ms", "47000"},
                       {"share.heartbeat.interval.ms", "7000"},
                       {"share.record.lock.duration.ms", "16000"},
                       {"share.delivery.count.limit", "3"},
                       {"share.partition.max.record.locks", "150"},
                       {"share.renew.acknowledge.enable", "FALSE"},
                       {"errors.deadletterqueue.topic.name", "dlq.a"},
                       {"errors.deadletterqueue.copy.record.enable", "true"},
                       {"share.isolation.level", "read_committed"},
                       {"share.auto.offset.reset", "earliest"}}),
            expected);
}

TEST(GroupOverridesTest, ParsesIsoDurations) {
  const auto overrides = [](const std::string& duration) {
    return Properties{{"share.auto.offset.reset", "by_duration:" + duration}};
  };
  EXPECT_EQ(config_of(overrides("P1DT2H3M4.5S")).share_auto_offset_reset.duration_ms, 93'784'500);
  EXPECT_EQ(config_of(overrides("pt90m")).share_auto_offset_reset.duration_ms, 5'400'000);
  for (const char* bad : {"", "P", "PT", "P1", "P1H", "PT1M1H", "PT-1S", "-PT1S", "PT1.5", "PT1.5M",
                          "P1DT", "P99999999999999999999D"})
    EXPECT_NE(error_of(overrides(bad)), "") << bad;
}

TEST(GroupOverridesTest, RejectsWhatWouldNotBeObeyed) {
  EXPECT_EQ(error_of({{"share.delivery.count.limit", "11"}}),
            "share.delivery.count.limit must be in the range 2 to 10 inclusive.");
  EXPECT_EQ(error_of({{"share.isolation.levl", "x"}}),
            "Unknown group config name: share.isolation.levl; did you mean share.isolation.level?");
  EXPECT_EQ(error_of({{"share.session.timeout.ms", "5000"}},
                     broker_with({{"group.share.min.session.timeout.ms", "1"}})),
            "share.session.timeout.ms must be greater than share.heartbeat.interval.ms");
  EXPECT_EQ(error_of({{"consumer.assignment.interval.ms", "0"}}), "");
  EXPECT_NE(error_of({{"errors.deadletterqueue.topic.name", "dead"}}), "");
  for (const auto& [key, value] : Properties{{"consumer.assignment.interval.ms", "1000"},
                                             {"errors.deadletterqueue.topic.name", "__x"},
                                             {"share.auto.offset.reset", "none"},
                                             {"streams.num.standby.replicas", "1"}})
    EXPECT_NE(error_of({{key, value}}), "") << key;
}

TEST(GroupOverridesTest, LimitsStoredValuesToTheBoundsOfThisBroker) {
  const ConfigSources sources = sources_with({{"group.share.record.lock.duration.ms", "1000"}});
  const Properties stored = {{"share.delivery.count.limit", "20"},
                             {"share.record.lock.duration.ms", "soon"}};
  const BrokerConfig broker = make_broker_config(sources).value();
  EXPECT_EQ(config_of(stored, broker).share_delivery_count_limit, 10);
  EXPECT_EQ(config_of(stored, broker).share_record_lock_duration_ms, 1000);
  std::map<std::string, ConfigEntry> entries;
  for (const ConfigEntry& entry : describe_group(usable_group_overrides(stored, broker), sources))
    entries[entry.name] = entry;
  EXPECT_EQ(entries["share.delivery.count.limit"].value, "10");
  EXPECT_EQ(entries["share.delivery.count.limit"].source, ConfigSource::group);
  EXPECT_EQ(entries["share.record.lock.duration.ms"].source, ConfigSource::fixed);
}

TEST(GroupOverridesTest, TheStateTopicFollowsTheOffsetsTopic) {
  const auto replication = [](Properties file) {
    const BrokerConfig broker = broker_with(std::move(file));
    return std::pair(broker.share_coordinator_state_topic_replication_factor,
                     broker.share_coordinator_state_topic_min_isr);
  };
  EXPECT_EQ(replication({}), std::pair(3, 2));
  EXPECT_EQ(replication({{"offsets.topic.replication.factor", "1"}}), std::pair(1, 1));
  EXPECT_EQ(replication({{"offsets.topic.replication.factor", "1"},
                         {"share.coordinator.state.topic.replication.factor", "3"}}),
            std::pair(3, 2));
}

}  // namespace
}  // namespace quokka::group_overrides_test
