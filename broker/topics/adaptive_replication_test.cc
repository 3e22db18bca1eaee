#include "broker/topics/adaptive_replication.h"

#include <gtest/gtest.h>

#include <string>

#include "protocol/base/topic_name.h"

namespace quokka::adaptive_replication_test {
namespace {

class AdaptiveReplicationTest : public testing::Test {
 protected:
  // Returns "waits", or the replication factor followed by the topic's min.insync.replicas.
  std::string outcome(std::string_view name, size_t live_brokers, int seconds_since_start) {
    const ConfigSnapshot settings{sources, *make_broker_config(sources)};
    WantedTopic topic = automatic_topic(name, settings.config);
    const MonoTime now = MonoTime() + Duration::seconds(seconds_since_start);
    if (!replication.adapt(topic, settings, live_brokers, now)) return "waits";
    const auto min_isr = topic.configs.find("min.insync.replicas");
    return std::to_string(topic.replication_factor) +
           (min_isr == topic.configs.end() ? "" : "/" + min_isr->second);
  }

  void SetUp() override {
    sources.fixed = {{"zookeeper.connect", "localhost:2181"},
                     {"quokka.internal.replication.factor.adaptive", "true"}};
  }

  ConfigSources sources;
  AdaptiveReplication replication{MonoTime()};
};

TEST_F(AdaptiveReplicationTest, ASingleBrokerGetsOneReplicaAfterTheSettleTime) {
  EXPECT_EQ(outcome(kGroupMetadataTopic, 1, 9), "waits");
  EXPECT_EQ(outcome(kGroupMetadataTopic, 1, 10), "1");
  EXPECT_EQ(outcome(kTransactionStateTopic, 1, 10), "1/1");
  EXPECT_EQ(outcome(kShareGroupStateTopic, 1, 10), "1/1");
}

TEST_F(AdaptiveReplicationTest, ABrokerThatHasRunAloneForLongDoesNotWait) {
  EXPECT_EQ(outcome(kGroupMetadataTopic, 1, 3600), "1");
}

TEST_F(AdaptiveReplicationTest, EveryBrokerThatJoinsExtendsTheWaitUntilThereAreThree) {
  EXPECT_EQ(outcome(kGroupMetadataTopic, 1, 0), "waits");
  EXPECT_EQ(outcome(kGroupMetadataTopic, 2, 8), "waits");
  EXPECT_EQ(outcome(kGroupMetadataTopic, 2, 16), "waits");
  EXPECT_EQ(outcome(kGroupMetadataTopic, 3, 16), "3");
  EXPECT_EQ(outcome(kTransactionStateTopic, 5, 16), "3/2");
}

TEST_F(AdaptiveReplicationTest, TwoBrokersServeTransactionsWhileOneIsDown) {
  EXPECT_EQ(outcome(kTransactionStateTopic, 2, 1), "waits");
  EXPECT_EQ(outcome(kTransactionStateTopic, 2, 11), "2/1");
}

TEST_F(AdaptiveReplicationTest, ConfigsThatAreSetStay) {
  sources.fixed["offsets.topic.replication.factor"] = "3";
  sources.fixed["transaction.state.log.min.isr"] = "2";
  EXPECT_EQ(outcome(kGroupMetadataTopic, 1, 60), "3");
  EXPECT_EQ(outcome(kTransactionStateTopic, 1, 60), "1/2");
}

TEST_F(AdaptiveReplicationTest, TheMinimumIsrFollowsAFactorThatIsSet) {
  sources.fixed["transaction.state.log.replication.factor"] = "1";
  EXPECT_EQ(outcome(kTransactionStateTopic, 1, 0), "1/1");
}

TEST_F(AdaptiveReplicationTest, OtherTopicsAndBrokersWithoutTheKeyAreNotAffected) {
  EXPECT_EQ(outcome("orders", 1, 0), "-1");
  sources.fixed.erase("quokka.internal.replication.factor.adaptive");
  EXPECT_EQ(outcome(kTransactionStateTopic, 1, 60), "3/2");
}

}  // namespace
}  // namespace quokka::adaptive_replication_test
