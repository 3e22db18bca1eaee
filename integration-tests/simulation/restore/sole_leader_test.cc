// A leader commits records alone, and then loses all that it has not synced.
#include <gtest/gtest.h>

#include "coord/view/cluster_view.h"
#include "integration-tests/simulation/restore/restore_clients.h"
#include "protocol/base/log.h"

namespace quokka::simulation {
namespace {

class SoleLeaderTest : public testing::Test {
 protected:
  void SetUp() override {
    set_log_level(LogLevel::off);
    for (const auto& each : cluster_.brokers) each->start();
    cluster_.run_for(Duration::seconds(2));
    admin_.create_topic(tp_.topic, {{"segment.bytes", "1000000"}}, true);
    cluster_.run_for(Duration::seconds(1));
    replicas_ = cluster_.state(tp_).isr;
    ASSERT_GT(replicas_.size(), 1u);
    for (size_t i = 1; i < replicas_.size(); ++i) {
      cluster_.broker(replicas_[i]).stop();
      cluster_.run_for(Duration::seconds(3));
    }
    producers_.set_pause_max(Duration::millis(100));
    ASSERT_TRUE(
        cluster_.run_until(Duration::seconds(10), [this] { return checker_.acknowledged() > 5; }));
    producers_.set_pause_max({});
    cluster_.run_for(Duration::millis(500));
  }
  void TearDown() override { set_log_level(LogLevel::warn); }

  void crash_and_restart_leader() {
    BrokerMachine& leader = cluster_.broker(replicas_.front());
    leader.kill();
    dynamic_cast<MemoryDisk&>(leader.disk()).lose_power();
    EXPECT_LT(records_on(leader, tp_.str()).size(), checker_.acknowledged());
    leader.start();
    cluster_.run_for(Duration::seconds(20));
  }

  const TopicPartition tp_{"a", PartitionIndex(0)};
  RestoredCluster cluster_{1, false};  // With this seed, the brokers sync their logs rarely.
  RestoreChecker checker_{cluster_};
  RestoreAdmin admin_{cluster_};
  ShortLivedProducers producers_{cluster_, checker_, 1, 0};
  std::vector<BrokerId> replicas_;
};

TEST_F(SoleLeaderTest, ItLeadsAgainIfNoFollowerHasFetched) {
  crash_and_restart_leader();
  EXPECT_EQ(cluster_.state(tp_).leader, replicas_.front());
}

TEST_F(SoleLeaderTest, ItWaitsForAFollowerThatHasFetchedButNotJoinedTheIsr) {
  BrokerMachine& follower = cluster_.broker(replicas_[1]);
  follower.start();
  const auto has_fetched = [&] { return !records_on(follower, tp_.str()).empty(); };
  ASSERT_TRUE(cluster_.run_until(Duration::seconds(5), has_fetched, Duration::micros(100)));
  follower.kill();
  crash_and_restart_leader();
  EXPECT_EQ(cluster_.state(tp_).isr, std::vector{replicas_.front()});
  EXPECT_EQ(cluster_.state(tp_).leader, kNoLeader);
  follower.start();
  cluster_.run_for(Duration::seconds(10));
  checker_.check_records("after the follower's return");
  EXPECT_EQ(cluster_.violation().value_or(""), "");
}

}  // namespace
}  // namespace quokka::simulation
