#include <gtest/gtest.h>

#include "coord/registration/producer_id_block.h"
#include "coord/registration/version_evidence.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

class OlderCluster : public testing::Test {
 protected:
  void SetUp() override { loop_.run_ready(); }

  Result<VersionEvidence> evidence() {
    std::optional<Result<VersionEvidence>> found;
    spawn(scope_, read_version_evidence({session_, loop_}),
          [&](Result<VersionEvidence> read) { found = std::move(read); });
    loop_.run_ready();
    return found.value();
  }

  ManualLoop loop_;
  FakeZookeeper server_{loop_};
  FakeSession session_{server_, loop_};
  Scope scope_{loop_};
};

TEST_F(OlderCluster, EachReleaseLeavesItsTraces) {
  EXPECT_EQ(evidence()->traces, ControllerTraces::none);
  server_.put("/controller_epoch", "3");
  server_.put("/brokers/topics/t", R"({"version":2,"partitions":{"0":[1]}})");
  EXPECT_EQ(evidence()->traces, ControllerTraces::before_2_7);
  server_.put("/feature", R"({"features":{},"version":1,"status":0})");
  EXPECT_EQ(evidence()->traces, ControllerTraces::before_2_7);
  server_.put("/feature", R"({"features":{},"version":1,"status":1})");
  EXPECT_EQ(evidence()->traces, ControllerTraces::since_2_7);
  server_.put("/brokers/topics/t",
              R"({"version":3,"topic_id":"q1Sh-9_ISia_zwGINzRvyQ","partitions":{"0":[1]}})");
  EXPECT_EQ(evidence()->traces, ControllerTraces::since_2_8);
  server_.put("/feature", R"({"features":{},"version":2,"status":1})");
  EXPECT_EQ(evidence()->traces, ControllerTraces::since_3_3);
}

TEST_F(OlderCluster, OnlyUnmarkedRegistrationsCountAsKafka) {
  znodes::Broker kafka;
  kafka.endpoints = {{"PLAINTEXT", "h", 9092, 0}};
  znodes::Broker quokka = kafka;
  quokka.is_quokka = true;
  znodes::Broker earlier_quokka = kafka;
  earlier_quokka.has_consumer_protocol = true;
  server_.put("/brokers/ids/1", znodes::encode(quokka));
  server_.put("/brokers/ids/2", znodes::encode(kafka));
  server_.put("/brokers/ids/3", znodes::encode(earlier_quokka));
  server_.put("/brokers/ids/4", "garbage");
  EXPECT_EQ(evidence()->kafka_brokers, (KafkaBrokers{{BrokerId(2), kafka}}));
}

TEST_F(OlderCluster, TheVersionIsStoredAlsoIfAResponseIsLost) {
  server_.put("/cluster", "");
  for (const znodes::ClusterVersion& version :
       {znodes::ClusterVersion{"2.8-IV1", true},
        znodes::ClusterVersion{"3.0-IV1", false, "3.9-IV0"}}) {
    bool is_stored = false;
    session_.lose_writes(1, true);
    spawn(scope_, store_cluster_version({session_, loop_}, version),
          [&](const Status& done) { is_stored = done.ok(); });
    loop_.advance(Duration::seconds(1));
    EXPECT_TRUE(is_stored);
    EXPECT_EQ(evidence()->stored, version);
  }
  server_.put(std::string(znodes::kClusterVersion), "{");
  EXPECT_EQ(evidence().code(), ErrorCode::INVALID_CONFIG);
}

TEST_F(OlderCluster, ABlockOfProducerIdsWithAnUnknownOutcomeIsNotHandedOut) {
  server_.put("/latest_producer_id_block",
              R"({"version":1,"broker":9,"block_start":"4000","block_end":"4999"})");
  session_.lose_writes(1, true);
  int64_t first = -1;
  claim_producer_id_block(session_, BrokerId(1), [&](const Result<znodes::ProducerIdBlock>& block) {
    first = block->first;
  });
  loop_.run_ready();
  EXPECT_EQ(first, 6000);
}

TEST_F(OlderCluster, ConcurrentBrokersClaimDifferentProducerIds) {
  server_.put("/latest_producer_id_block",
              R"({"version":1,"broker":9,"block_start":"4000","block_end":"4999"})");
  FakeSession other(server_, loop_);
  loop_.run_ready();
  std::set<int64_t> firsts;
  const auto take = [&](const Result<znodes::ProducerIdBlock>& block) {
    EXPECT_EQ(block->last, block->first + 999);
    firsts.insert(block->first);
  };
  claim_producer_id_block(session_, BrokerId(1), take);
  claim_producer_id_block(other, BrokerId(2), take);
  loop_.run_ready();
  EXPECT_EQ(firsts, (std::set<int64_t>{5000, 6000}));
}

}  // namespace
}  // namespace quokka
