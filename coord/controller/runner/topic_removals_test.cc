// The controller removes the znodes of a deleted topic, and meets obstacles.
#include <gtest/gtest.h>

#include <ranges>

#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/remote/layout.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::topic_removals_test {
namespace {

constexpr const char* kTopic = "/brokers/topics/t";
constexpr const char* kMark = "/admin/delete_topics/t";
constexpr const char* kNote = "/brokers/topics/t/remark";
constexpr const char* kChild = "/brokers/topics/t/remark/child";

// The topic's znodes need two transactions.
struct LargeTopic : RunnerCluster {
  LargeTopic() {
    zookeeper.put(std::string(remote_layout::kStoreZnode), std::nullopt);
    start(1);
    put_topic({1, 1});
    loop.run_ready();
  }

  void put_topic(const TopicId& id) {
    znodes::Topic topic;
    topic.id = id;
    for (int32_t i = 0; i < 160; ++i) topic.partitions[PartitionIndex(i)] = {BrokerId(1)};
    zookeeper.put(kTopic, znodes::encode(topic));
  }

  bool is_visible() const { return nodes.at(1)->view.get()->topic("t") != nullptr; }
  bool is_recorded() const {
    return zookeeper.has(
        znodes::child_path(remote_layout::kDeletedTopicsZnode, TopicId{1, 1}.str()));
  }

  std::string blocking_znode() {
    std::string found;
    nodes.at(1)->runner.deletion_waits_for(
        "t", [&](const std::set<BrokerId>&, std::string znode) { found = std::move(znode); });
    loop.run_ready();
    return found;
  }
};

// The parameter is true if the foreign znode hides its child, and false if it only protects it.
class BlockedRemoval : public ::testing::TestWithParam<bool>, protected LargeTopic {
 protected:
  void SetUp() override {
    zookeeper.put(kChild, std::nullopt);
    GetParam() ? zookeeper.deny_reading(kNote, false) : zookeeper.deny_removing(kChild);
    zookeeper.put(kMark, std::nullopt);
    for (int steps = 0; loop.run_one(); ++steps) ASSERT_LT(steps, 100'000);
    ASSERT_TRUE(zookeeper.has(kTopic));
  }
};

TEST_P(BlockedRemoval, IsRepeatedInTheSameTerm) {
  loop.advance(Duration::seconds(12));
  zookeeper.erase(kChild);
  loop.advance(Duration::seconds(6));
  EXPECT_FALSE(zookeeper.has(kTopic));
  EXPECT_TRUE(is_recorded());
  EXPECT_EQ(zookeeper.data("/controller_epoch"), "1");
  create_topic("t", {{1}});
  EXPECT_TRUE(is_visible());
  EXPECT_EQ(blocking_znode(), "");
}

TEST_P(BlockedRemoval, KeepsTheTopicHidden) {
  for (int second = 0; second < 12; ++second) {
    create_topic("new-" + std::to_string(second), {{1}});  // The controller lists all topics.
    ASSERT_FALSE(is_visible()) << second;
    loop.advance(Duration::seconds(1));
  }
}

TEST_P(BlockedRemoval, IsExplainedAndDoesNotDelayTheResponse) {
  EXPECT_EQ(blocking_znode(), GetParam() ? kNote : kChild);
  std::optional<ErrorCode> response;
  nodes.at(1)->runner.when_topic_deleted("t", Duration::seconds(30),
                                         [&](ErrorCode code) { response = code; });
  loop.run_ready();
  EXPECT_EQ(response, ErrorCode::NONE);
}

TEST_P(BlockedRemoval, CountsAsIneligibleToDelete) {
  size_t ineligible = 0;
  nodes.at(1)->runner.counts(
      [&](const ControllerCounts& counts) { ineligible = counts.topics_ineligible_to_delete; });
  loop.run_ready();
  EXPECT_EQ(ineligible, 1U);
}

TEST_P(BlockedRemoval, IsNotAuditedAsCompletedIfItIsWithdrawn) {
  const LogCapture log;
  loop.advance(Duration::seconds(6));
  zookeeper.erase(kMark);
  loop.advance(Duration::seconds(6));
  EXPECT_TRUE(log.contains("Only its local logs were deleted"));
  EXPECT_FALSE(log.contains("completed its deletion"));
}

TEST_P(BlockedRemoval, CanBeWithdrawnWithoutLosingRemoteRecords) {
  EXPECT_FALSE(is_recorded());
  zookeeper.erase(kMark);
  loop.advance(Duration::seconds(12));
  EXPECT_TRUE(is_visible());
  // The leader epochs of the remote segments must not be used again.
  EXPECT_GT(state("t", 0).leader_epoch, LeaderEpoch(0));
}

TEST_P(BlockedRemoval, EndsIfTheTopicIsReplacedByHand) {
  for (const std::string& path : zookeeper.paths() | std::views::reverse)
    if (path.starts_with(kTopic)) zookeeper.erase(path);
  put_topic({2, 2});
  loop.run_ready();
  EXPECT_TRUE(is_visible());
  zookeeper.put(kMark, std::nullopt);
  loop.run_ready();
  EXPECT_FALSE(zookeeper.has(kTopic));
}

INSTANTIATE_TEST_SUITE_P(IsHidden, BlockedRemoval, ::testing::Bool());

TEST(TopicRemoval, AMarkWithAChildBlocksIt) {
  LargeTopic cluster;
  cluster.zookeeper.put(std::string(kMark) + "/child", std::nullopt);
  cluster.loop.run_ready();
  EXPECT_EQ(cluster.blocking_znode(), kMark);
  cluster.zookeeper.erase(std::string(kMark) + "/child");
  cluster.loop.advance(Duration::seconds(6));
  EXPECT_FALSE(cluster.zookeeper.has(kTopic));
}

TEST(TopicRemoval, AnOversizedTransactionBlocksOnlyItsTopic) {
  LargeTopic cluster;
  std::string deepest = kNote;
  for (int i = 0; i < 100; ++i) deepest += "/" + std::string(250, 'x');
  cluster.zookeeper.put(deepest, std::nullopt);
  cluster.zookeeper.put(kMark, std::nullopt);
  cluster.loop.advance(Duration::seconds(1));
  EXPECT_EQ(cluster.blocking_znode(), deepest);
  cluster.zookeeper.erase(kNote);
  cluster.loop.advance(Duration::seconds(6));
  EXPECT_FALSE(cluster.zookeeper.has(kTopic));
  EXPECT_EQ(cluster.zookeeper.data("/controller_epoch"), "1");
}

TEST(TopicRemoval, ALostResponseIsSurvivedAndSparesASuccessor) {
  for (const bool is_last : {false, true}) {
    LargeTopic cluster;
    const auto run_until_gone = [&](const char* path) {
      while (cluster.zookeeper.has(path)) ASSERT_TRUE(cluster.loop.run_one());
    };
    cluster.zookeeper.put(std::string(remote_layout::kDeletedTopicsZnode), std::nullopt);
    cluster.zookeeper.put("/config/topics/t", R"({"version":1,"config":{}})");
    cluster.zookeeper.put(kMark, std::nullopt);
    while (cluster.state("t", 159).leader != kNoLeader) ASSERT_TRUE(cluster.loop.run_one());
    if (is_last) run_until_gone("/brokers/topics/t/partitions/0");
    cluster.nodes.at(1)->session->lose_writes(1, true);
    run_until_gone(kMark);
    if (is_last) {
      cluster.put_topic({2, 2});
      // The successor needs two transactions too, and only the second would miss the mark.
      for (int i = 0; i < 400; ++i) cluster.zookeeper.put(kNote + std::to_string(i), std::nullopt);
    }
    cluster.loop.advance(Duration::seconds(6));
    EXPECT_TRUE(cluster.is_recorded());
    EXPECT_EQ(cluster.zookeeper.has(kTopic), is_last);
    EXPECT_EQ(cluster.zookeeper.has(kNote + std::to_string(0)), is_last);
    EXPECT_EQ(cluster.is_visible(), is_last);
  }
}

// Unless it can check the deletion mark, the controller cannot tell whether the znodes belong to a
// new topic of the same name.
TEST(TopicRemoval, AnUnreadableMarkPostponesItAfterALostResponse) {
  LargeTopic cluster;
  cluster.zookeeper.put(std::string(remote_layout::kDeletedTopicsZnode), std::nullopt);
  cluster.zookeeper.put(kMark, std::nullopt);
  cluster.zookeeper.deny_reading(kMark, false);
  while (cluster.zookeeper.has("/brokers/topics/t/partitions/0"))
    ASSERT_TRUE(cluster.loop.run_one());
  cluster.nodes.at(1)->session->lose_writes(1, false);
  cluster.loop.advance(Duration::seconds(2));
  EXPECT_EQ(cluster.blocking_znode(), kMark);
  cluster.loop.advance(Duration::seconds(6));
  EXPECT_FALSE(cluster.zookeeper.has(kTopic));
  EXPECT_TRUE(cluster.is_recorded());
}

}  // namespace
}  // namespace quokka::topic_removals_test
