// Subscriptions by regular expression, with matches that the tests set by hand.
#include <gtest/gtest.h>

#include "broker/group/consumer/testing/consumer_harness.h"

namespace quokka::pattern_subscription_test {
namespace {

struct FixedMatch final : PatternMatch {
  const std::string& expression() const override { return text; }
  TopicNamesPtr topics() const override { return names; }
  Status validity() const override { return {}; }

  std::string text = "[tu]";
  TopicNamesPtr names;
};

class PatternSubscriptionTest : public ::testing::Test {
 protected:
  PatternSubscriptionTest() {
    h.topics.set("t", 2);
    h.topics.set("u", 2);
  }
  void show(const std::string& who, std::set<std::string> topics) {
    auto& match = matches[who];
    if (match == nullptr) match = std::make_shared<FixedMatch>();
    match->names = std::make_shared<const std::set<std::string>>(std::move(topics));
  }
  // Only a joining member sends its expression.
  ErrorCode beat(const std::string& who) {
    const ConsumerHarness::Person& person = h.people[who];
    ConsumerHeartbeat asked;
    asked.group = "g";
    asked.member_id = who;
    asked.member_epoch = person.epoch;
    asked.rebalance_timeout_ms = 30'000;
    asked.owned = person.owns;
    if (person.epoch == 0) asked.topic_regex = matches.at(who)->text;
    asked.match = [&](const std::string&) { return PatternMatchPtr(matches.at(who)); };
    asked.why_no_kafka4 = why_no_kafka4;
    return h.ask(who, asked).error;
  }
  void settle() {
    for (int round = 0; round < 4; ++round)
      for (const auto& [who, match] : matches) ASSERT_EQ(beat(who), ErrorCode::NONE);
  }
  std::string owned(const std::string& who) { return h.text(h.people[who].owns); }

  ConsumerHarness h;
  std::map<std::string, std::shared_ptr<FixedMatch>> matches;
  std::string why_no_kafka4;
};

TEST_F(PatternSubscriptionTest, ANewTopicCausesOneEpochAndAFailoverNone) {
  for (const char* who : {"A", "B"}) show(who, {"t"});
  settle();
  const int32_t epoch = h.group()->epoch();
  for (const char* who : {"A", "B"}) show(who, {"t", "u"});
  settle();
  EXPECT_EQ(h.group()->epoch(), epoch + 1);
  EXPECT_EQ(owned("A").size(), owned("B").size());
  EXPECT_TRUE(h.group()->is_subscribed_to("u")) << "its offsets must not expire";
  const size_t records = h.log.size();
  h.move();
  settle();
  EXPECT_EQ(h.log.size(), records);

  h.leave("A");
  h.leave("B");
  h.move();
  EXPECT_TRUE(h.group()->patterns().empty());
}

TEST_F(PatternSubscriptionTest, EachMemberGetsOnlyTheTopicsThatItMayDescribe) {
  show("A", {"t"});
  show("B", {"t", "u"});
  settle();
  EXPECT_EQ(owned("A"), "t 0 1");
  EXPECT_EQ(owned("B"), "u 0 1");
  // The new coordinator assigns before it knows A's principal, and assumes that A sees u.
  h.move();
  h.leave("B");
  show("C", {"t", "u"});
  ASSERT_EQ(beat("C"), ErrorCode::NONE);
  h.leave("C");
  ASSERT_EQ(beat("A"), ErrorCode::NONE);
  EXPECT_EQ(owned("A"), "t 0 1");
}

TEST_F(PatternSubscriptionTest, AChangeOfAclsMovesPartitionsEvenIfTheLogRejectsItOnce) {
  for (const char* who : {"A", "B"}) show(who, {"t", "u"});
  settle();
  show("A", {});
  h.refuses = true;
  EXPECT_EQ(beat("A"), ErrorCode::COORDINATOR_NOT_AVAILABLE);
  h.refuses = false;
  settle();
  EXPECT_EQ(owned("A"), "nothing");
  EXPECT_EQ(owned("B"), "t 0 1, u 0 1");
  show("A", {"u"});
  settle();
  EXPECT_EQ(owned("A"), "u 0 1");
}

TEST_F(PatternSubscriptionTest, AStaticMemberInheritsNoSubscriptionWhenItRestarts) {
  show("A", {"t"});
  h.people["A"].instance = "a";
  int restarts = 0;
  const auto restart_with = [&](std::optional<std::set<std::string>> topics,
                                std::optional<std::string> regex) {
    if (restarts > 0) h.leave("A", kStaticLeaveEpoch);
    ConsumerHeartbeat asked;
    asked.group = "g";
    asked.member_id = "A" + std::to_string(++restarts);
    asked.member_epoch = kJoinEpoch;
    asked.instance_id = "a";
    asked.rebalance_timeout_ms = 30'000;
    asked.owned.emplace();
    asked.topics = std::move(topics);
    asked.topic_regex = std::move(regex);
    asked.match = [&](const std::string&) { return PatternMatchPtr(matches.at("A")); };
    EXPECT_EQ(h.ask("A", asked).error, ErrorCode::NONE);
    return owned("A");
  };
  const std::set<std::string> names = {"u"};
  EXPECT_EQ(restart_with(names, std::nullopt), "u 0 1");
  EXPECT_EQ(restart_with(std::nullopt, matches.at("A")->text), "t 0 1");
  EXPECT_EQ(restart_with(names, std::nullopt), "u 0 1");
}

TEST_F(PatternSubscriptionTest, AMemberWaitsForItsMatch) {
  show("A", {});
  matches["A"]->names = nullptr;
  EXPECT_EQ(beat("A"), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  EXPECT_TRUE(h.log.empty());
}

TEST_F(PatternSubscriptionTest, OnlyNewExpressionsNeedTheFeaturesOfKafka4AndRoom) {
  for (size_t i = 0; i <= h.settings.consumer.regexes_max; ++i) {
    const std::string who = std::to_string(i);
    show(who, {});
    matches[who]->text = who;
    const bool fits = i < h.settings.consumer.regexes_max;
    ASSERT_EQ(beat(who), fits ? ErrorCode::NONE : ErrorCode::INVALID_REGULAR_EXPRESSION);
  }
  why_no_kafka4 = "Broker 2 runs Apache Kafka.";
  EXPECT_EQ(beat("0"), ErrorCode::NONE);
  show("A", {"t"});
  EXPECT_EQ(beat("A"), ErrorCode::INVALID_REQUEST);
}

}  // namespace
}  // namespace quokka::pattern_subscription_test
