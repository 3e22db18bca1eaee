#include "broker/queues/diagnosis/queue_causes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/queues/diagnosis/delivery_causes.h"
#include "coord/causes/setting_causes.h"

namespace quokka::queue_causes_test {
namespace {

using testing::HasSubstr;

std::string kinds_of(const Problems& problems) {
  std::string kinds;
  for (const Problem& each : problems) kinds += (kinds.empty() ? "" : " ") + each.kind;
  return kinds;
}

// One member fetches jobs-0, which has a backlog.
class QueueCausesTest : public testing::Test {
 protected:
  QueueCausesTest() {
    facts_.group = "it's";
    facts_.members = 1;
    jobs().is_subscribed = jobs().is_assigned = true;
    jobs().backlog = 12;
    jobs().oldest_s = 300;
    jobs().sessions = 1;
  }
  QueuePartition& jobs() { return facts_.partitions[{"jobs", PartitionIndex(0)}]; }
  std::string kinds() const { return kinds_of(explain_queue(facts_)); }

  QueueFacts facts_;
};

TEST_F(QueueCausesTest, NamesTheStepAtWhichTheMembersStop) {
  EXPECT_EQ(kinds(), "queue-backlog");
  jobs().sessions = std::nullopt;
  EXPECT_EQ(kinds(), "queue-backlog");
  jobs().sessions = 0;
  EXPECT_EQ(kinds(), "queue-not-fetched");
  jobs().has_leader = false;
  EXPECT_EQ(kinds(), "queue-partition-offline");
  jobs().has_leader = true;
  jobs().is_assigned = false;
  EXPECT_THAT(explain_queue(facts_).at(0).cause, HasSubstr("has been assigned jobs-0"));
  jobs().is_subscribed = false;
  facts_.missing_topics = {"jbos"};
  EXPECT_EQ(kinds(), "queue-topic-missing queue-not-assigned");
  facts_.members = 0;
  EXPECT_EQ(explain_queue(facts_).at(0).cause,
            "The group has no members. The backlog is 12 records, and the oldest is 5 min old.");
}

TEST_F(QueueCausesTest, BlamesLatestOnlyIfNothingWasDelivered) {
  jobs().backlog = 0;
  EXPECT_EQ(kinds(), "queue-empty");
  jobs().skipped_at_start = 5;
  ASSERT_EQ(kinds(), "queue-started-at-latest");
  EXPECT_THAT(explain_queue(facts_)[0].advice, testing::Not(HasSubstr("--group it's")));
  jobs().delivered = 1;
  EXPECT_EQ(kinds(), "queue-empty");
}

TEST_F(QueueCausesTest, AnUnknownBacklogIsNotCalledEmpty) {
  jobs().backlog = std::nullopt;
  EXPECT_EQ(kinds(), "queue-backlog-unknown");
}

TEST_F(QueueCausesTest, BlamesTheStateTopicInsteadOfTheMembers) {
  jobs().is_assigned = false;
  facts_.has_state_topic = false;
  facts_.state_replication_factor = 3;
  EXPECT_EQ(kinds(), "queue-state-unavailable");
  facts_.has_state_topic = true;
  StatePartitionFacts& state = facts_.state_partitions[{"__share_group_state", PartitionIndex(7)}];
  state = {true, 1, 2};
  EXPECT_THAT(explain_queue(facts_).at(0).cause, HasSubstr("state-7 is below min.insync"));
  state = {false, 2, 2};
  EXPECT_THAT(explain_queue(facts_).at(0).cause, HasSubstr("state-7 has no leader"));
  state = {true, 2, 2};
  EXPECT_EQ(kinds(), "queue-not-assigned");
}

TEST(DeliveryCauses, BriefTroubleIsReportedOnlyIfAsked) {
  DeliveryFacts facts;
  EXPECT_EQ(kinds_of(explain_delivery(facts, WallTime{0}, true)), "");
  facts.state_failure = facts.dead_letter_failure = DeliveryFacts::Failure{"no", WallTime{0}};
  facts.is_at_lock_limit = true;
  facts.oldest_lock = DeliveryFacts::Lock{Offset(4), "m", Duration::seconds(1)};
  facts.recent.released = 1;
  facts.waits_at_transaction = Offset(9);
  const std::string lasting =
      "queue-state-unavailable queue-dead-letters-fail queue-lock-limit queue-redelivers";
  EXPECT_EQ(kinds_of(explain_delivery(facts, WallTime{1000}, false)), "");
  EXPECT_EQ(kinds_of(explain_delivery(facts, WallTime{1000}, true)),
            lasting + " queue-waits-for-transaction");
  facts.oldest_lock->held_for = Duration::seconds(20);
  facts.recent.lock_timeouts = 9;
  const Problems problems = explain_delivery(facts, WallTime{20'000}, false);
  ASSERT_EQ(kinds_of(problems), lasting);
  EXPECT_THAT(problems[3].advice, HasSubstr("share.record.lock.duration.ms"));
  facts.recent.accepted = 10;
  EXPECT_EQ(explain_delivery(facts, WallTime{20'000}, false).size(), 3U);
}

TEST(DeliveryCauses, RecordsThatAreGivenUpWithoutADeadLetterAreReported) {
  DeliveryFacts facts;
  facts.recent = {.accepted = 1000, .released = 5, .exhausted = 1};
  EXPECT_EQ(kinds_of(explain_delivery(facts, WallTime{0}, false)), "queue-discards");
  facts.keeps_dead_letters = true;
  EXPECT_EQ(kinds_of(explain_delivery(facts, WallTime{0}, true)), "");
}

TEST(ShareStateRisks, OnlyTheStateTopicMustKeepAllRecords) {
  EXPECT_EQ(kinds_of(risks_of_topics({{"jobs", 1, 1, false, false}, {"__share_group_state"}}, 1)),
            "");
  EXPECT_EQ(kinds_of(risks_of_topics({{"__share_group_state", 1, 1, false, false}}, 1)),
            "share-state-retention");
}

TEST(DeliveryCauses, TheSessionLimitIsReportedWhenItIsReached) {
  EXPECT_FALSE(explain_session_limit(BrokerId(1), 1, 2));
  EXPECT_TRUE(explain_session_limit(BrokerId(1), 2, 2));
}

}  // namespace
}  // namespace quokka::queue_causes_test
