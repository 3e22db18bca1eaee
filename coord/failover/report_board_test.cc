#include "coord/failover/report_board.h"

#include <gtest/gtest.h>

#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/failover/depose_controller.h"
#include "protocol/base/invariants.h"

namespace quokka::report_board_test {
namespace {

class ReportBoardTest : public ::testing::Test {
 protected:
  ReportBoardTest() {
    zookeeper_.put("/cluster", std::nullopt);
    loop_.run_ready();
    reader_.tick();
    loop_.run_ready();
  }
  void publish(const std::vector<FailureReport>& reports) {
    writer_.publish(reports);
    loop_.run_ready();
  }
  std::vector<FailureReport> seen() const {
    std::vector<FailureReport> found;
    for (const DatedReport& each : reader_.reports()) found.push_back(each.report);
    return found;
  }

  const Incarnation one_{BrokerId(1), BrokerEpoch(10)}, three_{BrokerId(3), BrokerEpoch(30)};
  const FailureReport lost_{three_, one_, Evidence::silence, Duration::millis(700)};
  const InvariantChecks invariants_;
  ManualLoop loop_;
  FakeZookeeper zookeeper_{loop_};
  FakeSession writer_session_{zookeeper_, loop_}, reader_session_{zookeeper_, loop_};
  int changes_ = 0;
  ReportBoard writer_{writer_session_, loop_, BrokerId(1), [] {}};
  ReportBoard reader_{reader_session_, loop_, BrokerId(2), [this] { ++changes_; }};
};

TEST_F(ReportBoardTest, ABrokerRefutesTheReportThatItIsAbsent) {
  const Incarnation two{BrokerId(2), BrokerEpoch(20)};
  const FailureReport silent{two, one_}, other{three_, one_, Evidence::absent};
  publish({{two, one_, Evidence::absent}, silent, other});
  writer_session_.hold();
  reader_.tick();
  loop_.run_ready();
  EXPECT_EQ(seen(), (std::vector{silent, other}));
}

TEST_F(ReportBoardTest, OtherBrokersSeeReportsComeAndGo) {
  const FailureReport disk{one_, one_, Evidence::disk, Duration::seconds(5), {{"/data"}}};
  publish({lost_, disk});
  EXPECT_EQ(seen(), (std::vector{disk, lost_}));
  EXPECT_EQ(reader_.reports().back().since, loop_.now() - lost_.age);
  const int changes = changes_;
  publish({});
  EXPECT_TRUE(seen().empty());
  EXPECT_GT(changes_, changes);
}

TEST_F(ReportBoardTest, AQuietBoardDoesNotUseZookeeper) {
  publish({lost_});
  writer_session_.hold();
  writer_.tick();
  EXPECT_EQ(writer_session_.waiting(), 0u);
}

TEST_F(ReportBoardTest, ALostWriteIsRepeated) {
  publish({});
  writer_session_.lose_writes(2, false);
  publish({lost_});
  for (int i = 0; i < 3; ++i) {
    writer_.tick();
    loop_.run_ready();
  }
  EXPECT_EQ(seen(), std::vector{lost_});
}

TEST_F(ReportBoardTest, AReportThatEndsDuringADisconnectionIsNeverWritten) {
  publish({});
  writer_session_.disconnect();
  loop_.run_ready();
  publish({lost_});
  publish({});
  zookeeper_.forget_writes();
  writer_session_.reconnect();
  loop_.run_ready();
  EXPECT_TRUE(zookeeper_.writes().empty());
}

TEST_F(ReportBoardTest, ABrokerRemovesReportsInItsNameThatItDoesNotHold) {
  publish({});
  zookeeper_.put("/cluster/quokka_failure_reports/3-30-1-9-silence-1", std::nullopt);
  zookeeper_.put("/cluster/quokka_failure_reports/of-a-later-release", std::nullopt);
  loop_.run_ready();
  EXPECT_EQ(zookeeper_.children("/cluster/quokka_failure_reports"),
            std::vector<std::string>{"of-a-later-release"});
}

TEST_F(ReportBoardTest, ANewSessionReadsTheReportsAgain) {
  publish({lost_});
  zookeeper_.expire(reader_session_.session_id());
  loop_.run_ready();
  EXPECT_EQ(seen(), std::vector{lost_});
  publish({});
  EXPECT_TRUE(seen().empty());
}

class DeposeControllerTest : public ::testing::Test, public RunnerCluster {
 protected:
  DeposeControllerTest() {
    for (const int32_t id : {1, 2, 3}) start(id);
  }
  void suspect_everywhere(int32_t id) {
    for (auto& [unused, node] : nodes)
      node->runner.set_suspicions({{{BrokerId(id), {epoch(id), "is silent"}}}});
  }
  void depose(int32_t witness, int32_t id, BrokerEpoch registration) {
    depose_controller(*nodes.at(witness)->session, {BrokerId(id), registration},
                      [this](ControllerEpoch ended) { ended_.push_back(ended.value); });
  }

  std::vector<int32_t> ended_;
};

TEST_F(DeposeControllerTest, AnotherBrokerWinsAndTakesTheSuspectsLeaderships) {
  create_topic("t", {{1, 2, 3}});
  suspect_everywhere(1);
  depose(2, 1, epoch(1));
  loop.run_ready();
  EXPECT_EQ(ended_, std::vector{1});
  EXPECT_EQ(controller(), 2);
  EXPECT_EQ(state("t", 0).leader, BrokerId(2));
}

TEST_F(DeposeControllerTest, AnUnreachableBrokerStandsForElectionOnlyAfterTheSuspicion) {
  suspect_everywhere(3);
  stop(1);
  stop(2);
  loop.advance(Duration::seconds(20));
  EXPECT_EQ(controller(), 0);
  nodes.at(3)->runner.set_suspicions({});
  loop.run_ready();
  EXPECT_EQ(controller(), 3);
}

TEST_F(DeposeControllerTest, OnlyTheSuspectedRegistrationIsDeposed) {
  depose(3, 2, epoch(2));
  depose(3, 1, BrokerEpoch(epoch(1).value - 1));
  loop.run_ready();
  EXPECT_EQ(ended_, (std::vector{-1, -1}));
  EXPECT_EQ(controller(), 1);
}

TEST_F(DeposeControllerTest, W2ALateWitnessDoesNotDeposeTheSuccessor) {
  suspect_everywhere(1);
  loop.run_ready();
  FakeSession late(zookeeper, loop);
  loop.run_ready();
  depose_controller(late, {BrokerId(1), epoch(1)},
                    [this](ControllerEpoch ended) { ended_.push_back(ended.value); });
  // The session performs the three reads, and holds the transaction.
  while (late.waiting() > 0) ASSERT_TRUE(loop.run_one());
  late.hold();
  loop.run_ready();
  ASSERT_EQ(late.waiting(), 1u);
  depose(3, 1, epoch(1));
  loop.run_ready();
  late.release();
  loop.run_ready();
  EXPECT_EQ(ended_, (std::vector{1, -1}));
  EXPECT_EQ(zookeeper.data("/controller_epoch"), "2");
}

}  // namespace
}  // namespace quokka::report_board_test
