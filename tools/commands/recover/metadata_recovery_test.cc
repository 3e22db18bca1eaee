#include "tools/commands/recover/metadata_recovery.h"

#include <gtest/gtest.h>

#include <sstream>

#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

constexpr TopicId kOrdersId{7, 7};
constexpr PartitionIndex kFirst(0);

class MetadataRecoveryTest : public testing::Test {
 protected:
  Status recover(int32_t broker, TopicId id = kOrdersId, bool executes = true,
                 const std::string& cluster = "c1") {
    const LocalLogs logs{cluster, BrokerId(broker), {{{"orders", id}, {kFirst}}}};
    return MetadataRecovery(
               znodes_, [this](const LocalLogs::Topic&) { return tiered_; }, executes, out_)
        .run(logs, WallTime{1'700'000'000'000});
  }
  znodes::Topic topic() const {
    return *znodes::parse_topic("orders", *zookeeper_.data(znodes::topic_path("orders")));
  }
  znodes::PartitionState state() const {
    return *znodes::parse_partition_state({"orders", kFirst}, *zookeeper_.data(state_path_));
  }
  znodes::ConfigMap configs() const {
    return *znodes::parse_config("", *zookeeper_.data("/config/topics/orders"));
  }

  ManualLoop loop_;
  FakeZookeeper zookeeper_{loop_};
  FakeSession session_{zookeeper_, loop_};
  BlockingZnodes znodes_{session_, [this](const std::function<bool()>& is_done) {
                           loop_.run_ready();
                           return is_done() ? Status() : invalid_request("no response");
                         }};
  Result<std::optional<RemoteTopic>> tiered_ = std::optional<RemoteTopic>();
  std::ostringstream out_;
  const std::string state_path_ = znodes::partition_state_path("orders", kFirst);
  const std::vector<BrokerId> both_{BrokerId(1), BrokerId(2)};
};

TEST_F(MetadataRecoveryTest, EachBrokerAddsItselfOnceAndNobodyLeads) {
  ASSERT_TRUE(recover(1, kOrdersId, false));
  EXPECT_TRUE(zookeeper_.writes().empty());
  for (const int32_t broker : {1, 2, 1}) ASSERT_TRUE(recover(broker));
  EXPECT_EQ(topic().id, kOrdersId);
  EXPECT_EQ(topic().partitions.at(kFirst), both_);
  EXPECT_EQ(state().isr, both_);
  EXPECT_EQ(state().leader, BrokerId(-1));
  EXPECT_EQ(configs().at("retention.ms"), "-1");
  EXPECT_GT(znodes::parse_producer_id_block(*zookeeper_.data(std::string(znodes::kProducerIdBlock)))
                ->last,
            int64_t{1} << 32);
}

TEST_F(MetadataRecoveryTest, AReplicaThatMovedSinceTheBackupIsAddedButNotAsInSync) {
  ASSERT_TRUE(recover(1));
  const znodes::PartitionState backed_up{
      BrokerId(1), LeaderEpoch(4), ControllerEpoch(2), {BrokerId(1)}};
  zookeeper_.put(state_path_, znodes::encode(backed_up));
  zookeeper_.put("/config/topics/orders", znodes::encode_config({{"retention.ms", "5"}}));
  ASSERT_TRUE(recover(2));
  EXPECT_EQ(topic().partitions.at(kFirst), both_);
  EXPECT_EQ(state(), backed_up);
  EXPECT_EQ(configs().at("retention.ms"), "5");
}

TEST_F(MetadataRecoveryTest, TheControllerEpochOfABackupIsRaisedAndNeverLowered) {
  const std::string path(znodes::kControllerEpoch);
  ASSERT_TRUE(recover(1));
  EXPECT_FALSE(zookeeper_.has(path));
  zookeeper_.put(path, "3");
  ASSERT_TRUE(recover(1, kOrdersId, false));
  EXPECT_EQ(zookeeper_.data(path), "3");
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(zookeeper_.data(path), "30540800");
  zookeeper_.put(path, "40000000");
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(zookeeper_.data(path), "40000000");
}

TEST_F(MetadataRecoveryTest, ATieredTopicStaysTieredOrIsNotCreated) {
  tiered_ = Error{ErrorCode::NETWORK_EXCEPTION, "the store is away"};
  EXPECT_FALSE(recover(1));
  EXPECT_FALSE(zookeeper_.has(znodes::topic_path("orders")));
  tiered_ = std::optional(RemoteTopic{
      "orders", kOrdersId, 1, 1, {{"remote.storage.enable", "true"}, {"retention.ms", "5"}}, {}});
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(configs().at("remote.storage.enable"), "true");
  EXPECT_EQ(configs().at("retention.ms"), "-1");
}

TEST_F(MetadataRecoveryTest, ARecalledTopicHasNoTieringConfigs) {
  tiered_ = std::optional(RemoteTopic{"orders",
                                      kOrdersId,
                                      1,
                                      1,
                                      {{"remote.storage.enable", "false"},
                                       {"remote.log.delete.on.disable", "true"},
                                       {"quokka.remote.recall", "true"},
                                       {"segment.ms", "9"}},
                                      {{"local.retention.ms", "5"}}});
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(configs(), (znodes::ConfigMap{{"cleanup.policy", "delete"},
                                          {"retention.bytes", "-1"},
                                          {"retention.ms", "-1"},
                                          {"segment.ms", "9"}}));
}

TEST_F(MetadataRecoveryTest, ARecallDoesNotContinue) {
  tiered_ = std::optional(
      RemoteTopic{"orders",
                  kOrdersId,
                  1,
                  1,
                  {{"remote.storage.enable", "true"}, {"quokka.remote.recall", "true"}},
                  {}});
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(configs().at("remote.storage.enable"), "true");
  EXPECT_FALSE(configs().contains("quokka.remote.recall"));
}

TEST_F(MetadataRecoveryTest, ATopicIsNotCreatedUnderAnOldRequestToDeleteIt) {
  zookeeper_.put(znodes::delete_topic_path("orders"), "");
  EXPECT_FALSE(recover(1));
  EXPECT_FALSE(zookeeper_.has(znodes::topic_path("orders")));
}

TEST_F(MetadataRecoveryTest, LogsOfAnotherTopicOrClusterAreNotAdded) {
  ASSERT_TRUE(recover(1));
  EXPECT_EQ(recover(2, TopicId{8, 8}).code(), ErrorCode::INCONSISTENT_TOPIC_ID);
  EXPECT_EQ(recover(2, kOrdersId, true, "c2").code(), ErrorCode::INCONSISTENT_CLUSTER_ID);
  EXPECT_EQ(topic().partitions.at(kFirst).size(), 1u);
}

}  // namespace
}  // namespace quokka
