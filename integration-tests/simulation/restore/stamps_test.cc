// Single situations around the stamps, which the random restores do not reach.
#include <gtest/gtest.h>

#include "broker/replica/partition.h"
#include "coord/recovery/generation.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "integration-tests/simulation/link/linked_cluster.h"
#include "integration-tests/simulation/restore/restore_clients.h"
#include "protocol/base/log.h"
#include "protocol/messages/leader_and_isr.h"

namespace quokka::simulation {
namespace {

class StampsTest : public testing::Test {
 protected:
  StampsTest() {
    set_log_level(LogLevel::off);
    for (const auto& each : cluster_.brokers) each->start();
    settle();
    admin_.create_topic("a", {}, /*is_replicated=*/true);
    settle();
  }
  ~StampsTest() override { set_log_level(LogLevel::warn); }

  void settle() {
    cluster_.run_for(Duration::seconds(1));
    EXPECT_TRUE(cluster_.run_until(Duration::seconds(30), [this] {
      return checker_.unrest().empty();
    })) << checker_.unrest();
  }
  bool has_more_acks() {
    const auto before = checker_.acknowledged();
    return cluster_.run_until(Duration::seconds(5),
                              [&] { return checker_.acknowledged() > before; });
  }

  RestoredCluster cluster_{1, false};
  RestoreChecker checker_{cluster_};
  RestoreAdmin admin_{cluster_};
  ShortLivedProducers producers_{cluster_, checker_, 1, 0};
};

TEST_F(StampsTest, TheDiskOfAnotherBrokerDoesNotLookLikeARestore) {
  BrokerMachine &original = *cluster_.brokers[0], &clone = *cluster_.brokers[1];
  clone.kill();
  cluster_.run_for(Duration::seconds(5));
  for (const char* value : {"1", "2", "3", "4", "5"}) admin_.set_config("a", "flush.ms", value);
  const std::string table = kRestoredLogDir + "/quokka-replicas";
  ASSERT_TRUE(clone.disk().replace_file(table, bytes_of(**original.disk().read_file(table))));
  clone.start();
  settle();
  EXPECT_EQ(cluster_.generation().number, 0);
}

TEST_F(StampsTest, ALeaderThatCannotStoreTheStampCommitsWhenItCan) {
  producers_.set_pause_max(Duration::millis(100));
  ASSERT_TRUE(has_more_acks());
  const TopicPartition tp = cluster_.partitions().front();
  const std::vector<BrokerId> isr = cluster_.state(tp).isr;
  BrokerMachine& leader = cluster_.broker(isr.front());
  leader.set_out_of_descriptors(true);
  cluster_.broker(isr.back()).stop();
  cluster_.run_for(Duration::seconds(2));
  const PartitionPtr replica = replica_on(leader, tp);
  const Partition::State waiting = replica->state();
  cluster_.run_for(Duration::seconds(1));
  EXPECT_LT(replica->state().high_watermark, waiting.log_end);
  leader.set_out_of_descriptors(false);
  cluster_.run_for(Duration::millis(500));
  EXPECT_GE(replica->state().high_watermark, waiting.log_end);
}

TEST_F(StampsTest, ABrokerWithoutAStampSkipsProducerIdsAtItsStart) {
  const auto block = znodes::parse_producer_id_block(cluster_.znode(znodes::kProducerIdBlock));
  ASSERT_TRUE(block);
  EXPECT_GE(block->last, int64_t{1} << 32);
}

TEST_F(StampsTest, TheFirstAllocationAfterAReconnectionSkipsProducerIds) {
  cluster_.zookeeper.put(std::string(znodes::kProducerIdBlock), "");
  for (const auto& each : cluster_.brokers) {
    each->disconnect_session(FakeSession::UnderWay::lost);
    each->reconnect_session();
  }
  producers_.set_pause_max(Duration::millis(100));
  ASSERT_TRUE(has_more_acks());
  const auto block = znodes::parse_producer_id_block(cluster_.znode(znodes::kProducerIdBlock));
  ASSERT_TRUE(block);
  EXPECT_GT(block->first, int64_t{1} << 32);
}

// Sends broker 1 a request of a term that ZooKeeper has lost.
struct LostController final : Client {
  explicit LostController(RestoredCluster& cluster)
      : Client(cluster.agenda, cluster.network, cluster.shape, 91) {
    LeaderAndIsrRequest request;
    request.controller_id = BrokerId(2);
    request.controller_epoch =
        ControllerEpoch(std::stoi(cluster.znode(znodes::kControllerEpoch)) + 1);
    request.term = TermStamp::begin(request.controller_epoch, 7).term;
    request.term_count = 1;
    loop_.post([this, request] {
      send<LeaderAndIsrResponse>(connection(1), request, 7, [](const auto&) {});
    });
  }
  ~LostController() override { loop_.stop(); }
};

TEST_F(StampsTest, ATermStampThatArrivesAfterTheReconnectionStillRevealsTheRestore) {
  cluster_.brokers[0]->disconnect_session(FakeSession::UnderWay::lost);
  cluster_.brokers[0]->reconnect_session();
  cluster_.run_for(Duration::millis(500));
  ASSERT_EQ(cluster_.generation().number, 0);
  const LostController controller(cluster_);
  cluster_.run_for(Duration::millis(500));
  EXPECT_EQ(cluster_.generation().number, 1);
}

TEST_F(StampsTest, AHoldForALostConfigStartsNoElectionsWhenABrokerReturns) {
  cluster_.brokers[0]->kill();
  FakeSession session(cluster_.zookeeper, cluster_.zookeeper_loop);
  cluster_.zookeeper_loop.post([&] { hold_deletions(session, 0, [](const Status&) {}); });
  cluster_.run_for(Duration::seconds(1));
  cluster_.brokers[0]->start();
  settle();
  EXPECT_EQ(cluster_.generation(), (znodes::Generation{1, {}, {}, true, false}));
}

TEST_F(StampsTest, ABrokerThatWasGivenUpJoinsTheIsrsOfRebuiltTopicsWhenItReturns) {
  const FakeZookeeper::Backup backup = cluster_.zookeeper.backup();
  admin_.create_topic("b", {}, /*is_replicated=*/true);
  settle();
  BrokerMachine& lost = cluster_.broker(cluster_.state({"b", PartitionIndex(0)}).leader);
  for (const auto& each : cluster_.brokers) each->kill();
  cluster_.zookeeper.restore(backup, FakeZookeeper::Zxids::continued);
  for (const auto& each : cluster_.brokers)
    if (each.get() != &lost) each->start();
  cluster_.run_for(Duration::seconds(10));
  for (const TopicPartition& tp : cluster_.partitions()) admin_.elect_unclean(tp);
  cluster_.run_for(Duration::seconds(1));
  ASSERT_GE(cluster_.state({"b", PartitionIndex(0)}).leader.value, 0);
  lost.start();
  settle();
}

TEST_F(StampsTest, RetentionWaitsForAnAbsentBrokerOnlyAfterAllHaveFailed) {
  const TopicPartition tp = cluster_.partitions().front();
  BrokerMachine& own = cluster_.broker(cluster_.state(tp).isr.front());
  BrokerMachine& absent = cluster_.broker(cluster_.state(tp).isr.back());
  const auto is_paused_soon = [&] {
    cluster_.run_for(Duration::seconds(8));
    return replica_on(own, tp)->log()->health()->deletion_hold().holds_retention();
  };
  absent.kill();
  own.kill();
  own.start();
  EXPECT_FALSE(is_paused_soon()) << "a third broker has kept running";
  for (const auto& each : cluster_.brokers) each->kill();
  for (const auto& each : cluster_.brokers)
    if (each.get() != &absent) each->start();
  EXPECT_TRUE(is_paused_soon());
  own.set_room(kRestoredLogDir, 10'000, 1'000'000);
  EXPECT_FALSE(is_paused_soon()) << "the disk is filling";
  own.set_room(kRestoredLogDir, -1, 1'000'000);
  EXPECT_TRUE(is_paused_soon());
  absent.start();
  EXPECT_FALSE(is_paused_soon());
}

TEST_F(StampsTest, AControllerThatDiesJustAfterItsElectionDoesNotCountAsForeign) {
  const auto epoch = [this] { return cluster_.znode(znodes::kControllerEpoch); };
  const std::string before = epoch();
  cluster_.zookeeper.erase(std::string(znodes::kController));
  ASSERT_TRUE(cluster_.run_until(
      Duration::seconds(5), [&] { return epoch() != before; }, Duration::micros(10)));
  for (const auto& each : cluster_.brokers) each->kill();
  for (const auto& each : cluster_.brokers) each->start();
  cluster_.run_for(Duration::seconds(5));
  settle();
  const ControllerEpoch last(std::stoi(epoch()));
  EXPECT_GE(last.value, std::stoi(before) + 2);
  EXPECT_EQ(cluster_.znode(znodes::kControllerRun),
            znodes::encode(znodes::ControllerRun{ControllerEpoch(1), last}));
}

TEST_F(StampsTest, RetentionResumesAfterAnHourWithoutTheAbsentBrokers) {
  const TopicPartition tp = cluster_.partitions().front();
  BrokerMachine& own = cluster_.broker(cluster_.state(tp).leader);
  for (const auto& each : cluster_.brokers) each->kill();
  own.start();
  cluster_.run_for(Duration::seconds(3590));
  const DeletionHold& hold = replica_on(own, tp)->log()->health()->deletion_hold();
  EXPECT_TRUE(hold.holds_retention());
  cluster_.run_for(Duration::seconds(30));
  EXPECT_FALSE(hold.holds_retention());
}

}  // namespace
}  // namespace quokka::simulation
