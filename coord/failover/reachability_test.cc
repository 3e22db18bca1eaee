#include "coord/failover/reachability.h"

#include <gtest/gtest.h>

#include <set>

namespace quokka::reachability_test {
namespace {

constexpr FailoverTiming kTiming{Duration::millis(1500)};
constexpr BrokerId kSelf(1), kPeer(2), kOther(3);

// Both peers respond to heartbeats unless they are `silent_`, and take pings unless they are
// `deaf_`.
class ReachabilityTest : public ::testing::Test {
 protected:
  ReachabilityTest() {
    core_.watch({{kPeer, BrokerEpoch(20)}, {kOther, BrokerEpoch(30)}}, kTiming, now_);
    after(1000);
  }
  // Returns the evidence against kPeer.
  std::string after(int64_t millis) {
    for (const MonoTime end = now_ + Duration::millis(millis); now_ < end;) {
      now_ = now_ + kTiming.heartbeat_interval();
      for (const BrokerId id : {kPeer, kOther})
        if (!silent_.contains(id)) core_.on_response(id, response_, now_);
      for (const BrokerId id : core_.on_check(situation_, now_, now_)) {
        ++pings_;
        if (has_zookeeper_) core_.on_receipt(id, !deaf_.contains(id), now_);
      }
    }
    std::string found;
    for (const Detector::Loss& loss : core_.losses())
      if (loss.subject.id == kPeer)
        found += (found.empty() ? "" : " ") + std::string(name(loss.evidence));
    return found;
  }

  MonoTime now_{1'000'000};
  std::set<BrokerId> silent_, deaf_;
  bool has_zookeeper_ = true;
  int pings_ = 0;
  Reachability::Response response_{kTiming.heartbeat_interval(), true};
  Reachability::Situation situation_{kSelf, kOther};
  Reachability core_;
};

TEST_F(ReachabilityTest, ASilentPeerThatTakesAPingIsBehindACut) {
  EXPECT_EQ(pings_, 0);
  silent_ = {kPeer};
  EXPECT_EQ(after(1500), "");
  EXPECT_EQ(after(250), "cut");
  EXPECT_EQ(after(60'000), "cut");
  EXPECT_EQ(pings_, 1);
  silent_ = {};
  EXPECT_EQ(after(250), "cut");
  EXPECT_EQ(after(250), "");
}

TEST_F(ReachabilityTest, OnlyASilentPeerThatMayHaveZookeeperCanTakeOverUnnoticed) {
  const auto successors = [&] { return core_.possible_successors(kTiming.silence, now_).silent; };
  has_zookeeper_ = false;
  silent_ = {kPeer};
  after(2000);
  EXPECT_TRUE(successors().empty()) << "the other peer would report a failover";
  response_.lacks_zookeeper = true;
  after(250);
  EXPECT_EQ(successors(), std::vector{kPeer});
  core_.on_request_without_zookeeper(kPeer, now_);
  EXPECT_TRUE(successors().empty());
  after(2500);
  EXPECT_EQ(successors(), std::vector{kPeer});
  core_.on_failure(kPeer, Reachability::Failure::refused, now_);
  EXPECT_TRUE(successors().empty());
}

TEST_F(ReachabilityTest, PeersAreAbsentOnlyIfThisBrokerHasZookeeper) {
  silent_ = deaf_ = {kPeer, kOther};
  has_zookeeper_ = false;
  EXPECT_EQ(after(60'000), "");
  has_zookeeper_ = true;
  EXPECT_EQ(after(1250), "");
  EXPECT_EQ(after(250), "absent");
  deaf_ = {};
  core_.on_receipt(kPeer, true, now_);
  EXPECT_EQ(after(0), "") << "a peer that wakes up gets time to respond";
}

TEST_F(ReachabilityTest, TheControllerNoticesAFailureBehindACut) {
  situation_.controller = kSelf;
  silent_ = {kPeer};
  EXPECT_EQ(after(5000), "cut");
  deaf_ = {kPeer};
  EXPECT_EQ(after(2500), "cut");
  EXPECT_EQ(after(1500), "cut absent");
}

TEST_F(ReachabilityTest, AFirewallThatRefusesIsRecognizedAtOnce) {
  EXPECT_FALSE(core_.on_failure(kPeer, Reachability::Failure::refused, now_));
  EXPECT_TRUE(core_.on_failure(kPeer, Reachability::Failure::refused, now_));
  core_.on_receipt(kPeer, true, now_);
  EXPECT_EQ(after(0), "cut");
}

TEST_F(ReachabilityTest, AnEarlierReleaseIsNotPinged) {
  response_.has_relay = false;
  after(250);
  silent_ = deaf_ = {kPeer};
  EXPECT_EQ(after(10'000), "");
  EXPECT_EQ(pings_, 0);
}

TEST_F(ReachabilityTest, AFailedAuthenticationIsNoCut) {
  silent_ = {kPeer};
  EXPECT_EQ(after(5000), "cut");
  core_.on_failure(kPeer, Reachability::Failure::authentication, now_);
  EXPECT_EQ(after(5000), "");
}

TEST_F(ReachabilityTest, APeerWithoutZookeeperIsAbsentOnlyIfItHasACutToReport) {
  response_.lacks_zookeeper = true;
  deaf_ = {kPeer};
  silent_ = {kOther};
  EXPECT_EQ(after(2000), "");
  response_.lost_peers = {kOther};
  deaf_ = {kPeer, kOther};
  EXPECT_EQ(after(5000), "") << "both brokers miss the same one";
  silent_ = {};
  EXPECT_EQ(after(2500), "absent");
  response_.lacks_zookeeper = false;
  EXPECT_EQ(after(250), "");
}

TEST_F(ReachabilityTest, AControllerWithoutZookeeperIsReportedOnlyIfAFailoverIsDue) {
  situation_.controller = kPeer;
  response_.lacks_zookeeper = true;
  deaf_ = {kPeer};
  EXPECT_EQ(after(10'000), "");
  situation_.has_reports = true;
  EXPECT_EQ(after(1500), "stranded");
}

}  // namespace
}  // namespace quokka::reachability_test
