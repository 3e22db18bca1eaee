#include <gtest/gtest.h>

#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/znodes/recovery.h"

namespace quokka::term_stamps_test {
namespace {

TEST(TermStamps, OnlyALaterCountOrALaterEpochCoversAStamp) {
  const auto stamp = [](int32_t epoch, uint64_t random, int64_t count) {
    return TermStamp{TermStamp::begin(ControllerEpoch(epoch), random).term, count};
  };
  const auto is_lost = [&](const TermStamp& stored) {
    return znodes::lacks_term_stamp(znodes::encode(stored), stamp(2000, 7, 5));
  };
  EXPECT_FALSE(is_lost(stamp(2000, 7, 5)));
  EXPECT_FALSE(is_lost(stamp(3024, 1, 1))) << "a later term has reused the znode";
  EXPECT_TRUE(is_lost(stamp(2000, 7, 4)));
  EXPECT_TRUE(is_lost(stamp(2000, 8, 9))) << "the epoch was handed out again";
  EXPECT_TRUE(is_lost(stamp(976, 7, 9)));
  EXPECT_TRUE(znodes::lacks_term_stamp("", stamp(1, 1, 1)));
}

TEST(TermStamps, AControllerThatOutlastsARestoreEndsItsTermBeforeItActs) {
  RunnerCluster cluster;
  FakeSession& session = *cluster.start(1).session;
  const std::string path = "/cluster/quokka_terms/1", backup = *cluster.zookeeper.data(path);
  cluster.create_topic("t", {{1}});
  ASSERT_NE(cluster.zookeeper.data(path), backup);
  session.disconnect(FakeSession::UnderWay::lost);
  cluster.zookeeper.put(path, backup);
  session.reconnect();
  cluster.zookeeper.put(znodes::delete_topic_path("t"), "");
  cluster.loop.run_ready();
  EXPECT_FALSE(cluster.nodes.at(1)->runner.is_active());
  EXPECT_EQ(cluster.state("t", 0).leader, BrokerId(1));
  EXPECT_EQ(cluster.zookeeper.data(path), backup);
}

TEST(Generations, TheControllerReportsAScannedKafkaBrokerWhenItRegisters) {
  RunnerCluster cluster;
  const std::string path(znodes::kGeneration);
  const std::set kafka{BrokerId(2)};
  cluster.zookeeper.put(path,
                        znodes::encode(znodes::Generation{1, kafka, {}, true, false, {}, kafka}));
  cluster.start(1);
  EXPECT_TRUE(znodes::parse_generation(*cluster.zookeeper.data(path))->awaits(BrokerId(2)));
  cluster.start(2);
  EXPECT_FALSE(znodes::parse_generation(*cluster.zookeeper.data(path))->awaits(BrokerId(2)));
}

// A backup can revive the session of a broker that was cut off while the others went on.
TEST(TermStamps, AFailoverFromABrokerThatWasSilentSinceAReconnectionAvoidsItsEpochs) {
  RunnerCluster cluster;
  for (const int32_t id : {1, 2, 3}) cluster.start(id);
  cluster.create_topic("t", {{2, 1, 3}});
  cluster.nodes.at(1)->session->disconnect();
  cluster.nodes.at(1)->session->reconnect();
  cluster.loop.run_ready();
  cluster.kill(2);
  const LeaderEpoch skipped = cluster.state("t", 0).leader_epoch;
  EXPECT_GE(skipped, LeaderEpoch(100));
  cluster.nodes.at(1)->session->disconnect();
  cluster.nodes.at(1)->session->reconnect();
  cluster.loop.advance(Duration::seconds(120));
  cluster.kill(3);
  EXPECT_EQ(cluster.state("t", 0).leader_epoch, skipped.next());
}

}  // namespace
}  // namespace quokka::term_stamps_test
