#include "broker/group/pattern_matcher.h"

#include <gtest/gtest.h>

#include "protocol/base/testing/manual_loop.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka::pattern_matcher_test {
namespace {

class PatternMatcherTest : public ::testing::Test, private Pool {
 protected:
  void run(Task work) override { loop_.post(std::move(work)); }

  void change_topic(const std::string& name, BrokerId leader = BrokerId(1)) {
    PartitionView partition;
    partition.index = PartitionIndex(0);
    partition.leader = leader;
    ClusterUpdate update;
    update.topics.push_back({name, TopicId(), {partition}});
    view_.apply(update);
  }
  void learn_cluster() { change_topic(std::string(kGroupMetadataTopic)); }
  PatternMatchPtr match(const std::string& expression, const TopicViewer& viewer = {}) {
    return matcher_.match(expression, viewer).value();
  }
  std::string after_a_tick(const PatternMatchPtr& of) {
    loop_.run_ready();
    loop_.advance(Duration::seconds(1));
    const TopicNamesPtr topics = of->topics();
    if (topics == nullptr) return "unknown";
    return joined(std::vector<std::string>(topics->begin(), topics->end()), " ");
  }

  ManualLoop loop_;
  ViewHolder view_;
  PatternMatcher matcher_{loop_, *this, view_, {2, 10}};
};

TEST_F(PatternMatcherTest, FollowsTopicsWhoseWholeNameMatches) {
  const PatternMatchPtr orders = match("orders-.");
  bool is_released = false;
  matcher_.when_ready(orders, [&] { is_released = true; });
  EXPECT_EQ(after_a_tick(orders), "unknown") << "an empty view would revoke all partitions";
  EXPECT_EQ(after_a_tick(orders), "unknown");
  EXPECT_TRUE(is_released);

  learn_cluster();
  for (const char* name : {"orders-1", "orders-22", "old-orders-3"}) change_topic(name);
  EXPECT_EQ(after_a_tick(orders), "orders-1");
  const TopicNamesPtr before = orders->topics();
  change_topic("other");
  after_a_tick(orders);
  EXPECT_EQ(orders->topics(), before);
  change_topic("orders-2");
  change_topic("orders-1", kLeaderDuringDelete);
  EXPECT_EQ(after_a_tick(orders), "orders-2");
}

TEST_F(PatternMatcherTest, ChecksAclsAgainOnlyWhenTheyHaveChanged) {
  learn_cluster();
  for (const char* name : {"a", "b"}) change_topic(name);
  auto hidden = std::make_shared<std::string>("b");
  int checks = 0;
  const auto may_describe = [&](std::string_view topic) {
    ++checks;
    return topic != *hidden;
  };
  const PatternMatchPtr own = match(".", {"alice", may_describe, [&] { return hidden; }});
  EXPECT_EQ(after_a_tick(own), "a");
  EXPECT_EQ(after_a_tick(own), "a");
  EXPECT_EQ(checks, 2);
  hidden = std::make_shared<std::string>("a");
  EXPECT_EQ(after_a_tick(own), "b");
}

TEST_F(PatternMatcherTest, MatchesManyTopicsInSeveralSteps) {
  learn_cluster();
  for (int i = 0; i < 300; ++i) change_topic("t" + std::to_string(i));
  const PatternMatchPtr all = match("t.*");
  EXPECT_GT(loop_.run_ready(), 4u);
  EXPECT_EQ(all->topics()->size(), 300u);
}

TEST_F(PatternMatcherTest, CompilesOnThePoolAndReportsTheErrorToEveryViewer) {
  for (const char* identity : {"alice", "bob"}) {
    const PatternMatchPtr malformed = match("(", {identity});
    EXPECT_TRUE(malformed->validity().ok());
    bool is_released = false;
    matcher_.when_ready(malformed, [&] { is_released = true; });
    loop_.run_ready();
    ASSERT_TRUE(is_released);
    EXPECT_EQ(malformed->validity().code(), ErrorCode::INVALID_REGULAR_EXPRESSION);
  }
  EXPECT_NE(match("a"), nullptr);
  EXPECT_TRUE(matcher_.match("b", {}).ok()) << "the malformed expression must make room";
}

TEST_F(PatternMatcherTest, LimitsExpressionsAndForgetsUnusedOnes) {
  learn_cluster();
  EXPECT_EQ(matcher_.match(std::string(20'000, 'a'), {}).code(),
            ErrorCode::INVALID_REGULAR_EXPRESSION);
  const PatternMatchPtr held = match("a");
  PatternMatchPtr dropped = match("b");
  EXPECT_EQ(matcher_.match("c", {}).code(), ErrorCode::INVALID_REGULAR_EXPRESSION);
  loop_.run_ready();
  loop_.advance(Duration::seconds(2));
  dropped.reset();
  EXPECT_TRUE(matcher_.match("c", {}).ok());
  EXPECT_EQ(match("a"), held);
}

}  // namespace
}  // namespace quokka::pattern_matcher_test
