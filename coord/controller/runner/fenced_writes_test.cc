#include "coord/controller/runner/fenced_writes.h"

#include <gtest/gtest.h>

#include <optional>

#include "coord/controller/runner/state_znode.h"
#include "coord/session/compare_and_set.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka::fenced_writes_test {
namespace {

constexpr const char* kTopicPath = "/brokers/topics/t";
constexpr const char* kTopic = R"({"version":1,"partitions":{"0":[1]}})";

class FencedWritesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    server_.put("/controller_epoch", "1");
    server_.put(kTopicPath, kTopic);
    loop_.run_ready();
  }
  FencedWrites::Done record_end() {
    return [this](WritesEnd how, const WritesFinished&) { end_ = how; };
  }
  void begin_assignment() {
    Effects effects;
    AssignmentWrite& write = effects.assignment_writes.emplace_back();
    write.tp = {"t", PartitionIndex(0)};
    write.assignment.replicas = {BrokerId(2)};
    FencedWrites::perform(session_, 0, effects, record_end());
  }
  std::optional<WritesEnd> await_end() {
    loop_.advance(Duration::seconds(300));
    return end_;
  }

  ManualLoop loop_;
  FakeZookeeper server_{loop_};
  FakeSession session_{server_, loop_};
  std::optional<WritesEnd> end_;
};

TEST_F(FencedWritesTest, AnExpiryEndsARemoval_H34) {
  FencedWrites::remove(session_, 0, {kTopicPath}, record_end());
  server_.expire(session_.session_id());
  EXPECT_EQ(await_end(), WritesEnd::expired);
}

TEST_F(FencedWritesTest, ADistrustedLogIsRecordedBeforeTheElectionThatItLoses) {
  const std::string state = "/brokers/topics/t/partitions/0/state",
                    record = "/cluster/quokka_removed_replicas/2/t";
  server_.put(state, "before");
  const znodes::RemovalRecord distrusted{
      {PartitionIndex(0), {TopicId{1, 1}, LeaderEpoch(3), znodes::Distrust::always}}};
  Effects effects;
  effects.removal_records = {{BrokerId(2), "t", distrusted}};
  effects.state_writes = {{{"t", PartitionIndex(0)}, {.partition_epoch = PartitionEpoch(0)}}};
  FencedWrites::perform(session_, 0, effects, record_end());
  while (server_.data(state) == "before") ASSERT_TRUE(loop_.run_one());
  ASSERT_TRUE(server_.has(record));
  EXPECT_EQ(*znodes::parse_removal_record(record, *server_.data(record)), distrusted);
  EXPECT_EQ(await_end(), WritesEnd::done);
}

TEST_F(FencedWritesTest, ALostStateWriteIsReadOnlyAfterALaterTransaction) {
  const std::string path = "/brokers/topics/t/partitions/0/state";
  const LeaderAndIsr state{.leader = BrokerId(1),
                           .leader_epoch = LeaderEpoch(1),
                           .isr = {BrokerId(1)},
                           .controller_epoch = ControllerEpoch(1),
                           .partition_epoch = PartitionEpoch(0)};
  server_.put(path, "before");
  server_.forget_writes();
  Effects effects;
  effects.state_writes = {{{"t", PartitionIndex(0)}, state}};
  session_.lose_writes(1, false);
  bool is_done = false;
  FencedWrites::perform(session_, 0, effects, [&](WritesEnd, const auto& result) {
    is_done = result.outcomes.at(0).done;
  });
  // The session's new server applies the lost write only when a transaction follows it.
  while (server_.writes().empty()) ASSERT_TRUE(loop_.run_one());
  server_.put(path, state_znode(state));
  await_end();
  EXPECT_TRUE(is_done);
}

TEST_F(FencedWritesTest, AnExpiryEndsAnEdit) {
  begin_assignment();
  server_.expire(session_.session_id());
  EXPECT_EQ(await_end(), WritesEnd::expired);
}

TEST_F(FencedWritesTest, AnEditOfADeposedControllerChangesNothing) {
  begin_assignment();
  server_.put("/controller_epoch", "2");
  EXPECT_EQ(await_end(), WritesEnd::deposed);
  EXPECT_EQ(server_.data(kTopicPath), kTopic);
}

TEST_F(FencedWritesTest, AnEditSurvivesLostWrites) {
  session_.lose_writes(20, false);
  begin_assignment();
  EXPECT_EQ(await_end(), WritesEnd::done);
  EXPECT_NE(server_.data(kTopicPath), kTopic);
}

TEST_F(FencedWritesTest, AnEditThatNeverSucceedsFails) {
  session_.lose_writes(kZnodeAttemptsMax, false);
  begin_assignment();
  EXPECT_EQ(await_end(), WritesEnd::failed);
}

}  // namespace
}  // namespace quokka::fenced_writes_test
