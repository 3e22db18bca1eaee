#include "broker/peers/version_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quokka {
namespace {

using ::testing::HasSubstr;

KafkaPeer kafka_peer(int32_t id, std::string release, std::string protocol_version) {
  return {BrokerId(id), false, std::move(release), std::move(protocol_version)};
}

KafkaPeer silent_peer(int32_t id) { return {BrokerId(id), false, "", "", "connection refused"}; }

VersionFacts facts_with(std::vector<KafkaPeer> peers) {
  VersionFacts facts;
  facts.peers = std::move(peers);
  return facts;
}

TEST(VersionChoice, ANewClusterHasTheNewestVersion) {
  const VersionChoice choice = choose_protocol_version({}).value();
  EXPECT_EQ(choice.in_force, "3.9-IV0");
  EXPECT_FALSE(choice.is_estimate);
  EXPECT_EQ(choice.to_store, (znodes::ClusterVersion{"3.9-IV0", false}));
}

TEST(VersionChoice, TheLowestVersionOfTheKafkaBrokersApplies) {
  const VersionFacts facts = facts_with(
      {kafka_peer(1, "3.6", "3.6-IV2"), kafka_peer(2, "3.6", "3.2-IV0"), silent_peer(3)});
  const VersionChoice choice = choose_protocol_version(facts).value();
  EXPECT_EQ(choice.in_force, "3.2-IV0");
  EXPECT_EQ(choice.origin, "from Kafka broker 2");
}

TEST(VersionChoice, TheReleaseCountsIfDescribeConfigsIsDenied) {
  const VersionChoice choice =
      choose_protocol_version(facts_with({kafka_peer(1, "2.8", "")})).value();
  EXPECT_EQ(choice.to_store, (znodes::ClusterVersion{"2.8-IV1", true}));
}

TEST(VersionChoice, Kafka3WithAnOldProtocolVersionIsNotKafka2) {
  const VersionChoice choice =
      choose_protocol_version(facts_with({kafka_peer(1, "3.4", "2.8-IV1")})).value();
  EXPECT_EQ(choice.to_store, (znodes::ClusterVersion{"2.8-IV1", false}));
}

TEST(VersionChoice, OnlyTheFileRaisesTheStoredVersion) {
  VersionFacts facts;
  facts.traces = ControllerTraces::since_3_3;
  facts.stored = {"2.8-IV1", true};
  EXPECT_EQ(choose_protocol_version(facts)->to_store, facts.stored);
  facts.peers = {kafka_peer(1, "3.9", "3.9-IV0")};
  EXPECT_EQ(choose_protocol_version(facts)->in_force, "2.8-IV1");
  facts.peers = {};
  facts.given = "3.9-IV0";
  EXPECT_EQ(choose_protocol_version(facts)->to_store, (znodes::ClusterVersion{"3.9-IV0", true}));
}

TEST(VersionChoice, ALoweredVersionRemembersTheHighestOne) {
  VersionFacts facts;
  facts.stored = {"3.9-IV0", false};
  facts.given = "2.8-IV1";
  facts.stored = choose_protocol_version(facts)->to_store;
  EXPECT_EQ(facts.stored, (znodes::ClusterVersion{"2.8-IV1", false, "3.9-IV0"}));
  facts.given = "3.0-IV1";
  EXPECT_EQ(choose_protocol_version(facts)->to_store.highest_version, "3.9-IV0");
}

TEST(VersionChoice, TheLogDirectoryShowsThatAStoppedClusterRanKafka3) {
  VersionFacts facts;
  facts.given = "2.8-IV1";
  EXPECT_TRUE(choose_protocol_version(facts)->to_store.is_from_kafka2);
  facts.has_kafka3_log_directory = true;
  EXPECT_FALSE(choose_protocol_version(facts)->to_store.is_from_kafka2);
}

TEST(VersionChoice, AnOlderKafkaBrokerLowersTheStoredVersion) {
  VersionFacts facts = facts_with({kafka_peer(1, "3.1", "3.1-IV0")});
  facts.stored = {"3.9-IV0", false};
  EXPECT_EQ(choose_protocol_version(facts)->in_force, "3.1-IV0");
}

TEST(VersionChoice, ARollingRaiseIsStoredOnlyWhenTheKafkaBrokersHaveFollowed) {
  VersionFacts facts = facts_with({kafka_peer(1, "3.9", "3.0-IV1")});
  facts.given = "3.9-IV0";
  const VersionChoice choice = choose_protocol_version(facts).value();
  EXPECT_EQ(choice.in_force, "3.9-IV0");
  EXPECT_EQ(choice.to_store.protocol_version, "3.0-IV1");
}

TEST(VersionChoice, AVersionThatAKafkaBrokerDoesNotKnowIsRefused) {
  VersionFacts facts = facts_with({kafka_peer(7, "2.8", "2.8-IV1")});
  facts.given = "3.9-IV0";
  const Result<VersionChoice> choice = choose_protocol_version(facts);
  ASSERT_EQ(choice.code(), ErrorCode::INVALID_CONFIG);
  EXPECT_THAT(choice.error().message, HasSubstr("Set inter.broker.protocol.version=2.8-IV1"));
}

TEST(VersionChoice, TheRefusalOfAnOldLiveClusterNamesTheOfflineWay) {
  KafkaPeer unreachable = silent_peer(4);
  unreachable.is_registered_before_2_7 = true;
  for (const KafkaPeer& peer : {kafka_peer(4, "2.5", "2.5-IV0"), kafka_peer(4, "2.7", "2.7-IV2"),
                                kafka_peer(4, "3.9", "2.7-IV2"), unreachable}) {
    const Result<VersionChoice> choice = choose_protocol_version(facts_with({peer}));
    ASSERT_EQ(choice.code(), ErrorCode::INVALID_CONFIG);
    EXPECT_THAT(choice.error().message, HasSubstr("roker 4"));
    EXPECT_THAT(choice.error().message, HasSubstr("stop all brokers"));
  }
}

TEST(VersionChoice, AnOldRecordFormatPreventsOnlyALiveJoinAt28) {
  VersionFacts facts;
  facts.user_of_old_record_format = "message.format.version of topic t";
  EXPECT_TRUE(choose_protocol_version(facts).ok());
  facts.peers = {kafka_peer(1, "3.0", "3.0-IV1")};
  EXPECT_TRUE(choose_protocol_version(facts).ok());
  facts.peers = {kafka_peer(1, "2.8", "2.8-IV1")};
  EXPECT_THAT(choose_protocol_version(facts).error().message, HasSubstr("of topic t is below"));
}

TEST(VersionChoice, SilentBrokersMatterOnlyIfTheVersionIsUnknownOrOld) {
  VersionFacts facts = facts_with({silent_peer(2)});
  EXPECT_EQ(choose_protocol_version(facts).code(), ErrorCode::BROKER_NOT_AVAILABLE);
  facts.given = "2.7-IV2";
  EXPECT_EQ(choose_protocol_version(facts).code(), ErrorCode::BROKER_NOT_AVAILABLE);
  facts.given = "2.8-IV1";
  EXPECT_TRUE(choose_protocol_version(facts).ok());
}

TEST(VersionChoice, AStoppedClusterIsJudgedByItsZnodes) {
  VersionFacts facts;
  facts.traces = ControllerTraces::before_2_7;
  EXPECT_EQ(choose_protocol_version(facts)->to_store, (znodes::ClusterVersion{"2.3-IV1", true}));
  EXPECT_TRUE(choose_protocol_version(facts)->is_estimate);
  facts.traces = ControllerTraces::since_3_3;
  EXPECT_EQ(choose_protocol_version(facts)->to_store, (znodes::ClusterVersion{"3.9-IV0", false}));
}

TEST(VersionChoice, AStoredVersionOfALaterReleaseIsRefused) {
  VersionFacts facts;
  facts.stored = {"5.0-IV0", false};
  EXPECT_EQ(choose_protocol_version(facts).code(), ErrorCode::INVALID_CONFIG);
}

}  // namespace
}  // namespace quokka
