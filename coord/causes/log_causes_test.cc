// Tests the explanations of retained or unreadable records, and of throttled or rejected clients.
#include <gtest/gtest.h>

#include "coord/causes/client_causes.h"
#include "coord/causes/log_causes.h"

namespace quokka {
namespace {

constexpr WallTime kNow{1'700'000'000'000};
constexpr int64_t kHour = 3'600'000;
const TopicPartition kLogged{"orders", PartitionIndex(3)};

bool says(const std::string& text, const std::string& words) { return text.contains(words); }

RetentionFacts retention() {
  RetentionFacts facts;
  facts.partition = kLogged;
  facts.retention_ms = 2 * kHour;
  facts.check_interval = Duration::seconds(300);
  facts.newest_record = WallTime{kNow.ms - kHour};
  return facts;
}

TEST(RetentionCauses, TimestampsInTheFutureAreToldUnasked) {
  RetentionFacts facts = retention();
  EXPECT_FALSE(explain(facts, kNow, false));
  facts.newest_record = WallTime{kNow.ms + kHour};
  const std::optional<Problem> problem = explain(facts, kNow, false);
  ASSERT_TRUE(problem);
  EXPECT_EQ(problem->kind, "retention-held-by-timestamp");
  EXPECT_TRUE(says(problem->cause, "2023-11-14T23:13:20Z, which is in the future"))
      << problem->cause;
}

TEST(RetentionCauses, SayWhenOrWhyNot) {
  const auto cause = [](const RetentionFacts& facts) { return explain(facts, kNow, true)->cause; };
  RetentionFacts facts = retention();
  EXPECT_TRUE(says(cause(facts), "is older than 2 h (retention.ms): at 2023-11-14T23:13:20Z"))
      << cause(facts);
  facts.is_active = true;
  EXPECT_TRUE(says(cause(facts), "the active segment")) << cause(facts);
  facts.newest_record = WallTime{kNow.ms - 3 * kHour};
  EXPECT_TRUE(says(cause(facts), "has expired. It is deleted at the next check")) << cause(facts);
  facts.is_replicated = false;
  EXPECT_TRUE(says(cause(facts), "have not copied all of it")) << cause(facts);
  facts.retention_ms = -1;
  EXPECT_TRUE(says(cause(facts), "retention.ms and retention.bytes are -1")) << cause(facts);
  facts.deletes = false;
  EXPECT_TRUE(says(cause(facts), "cleanup.policy is compact")) << cause(facts);
}

TEST(CleaningCauses, AFailureIsToldUnasked) {
  CleaningFacts facts;
  facts.partition = kLogged;
  EXPECT_FALSE(explain(facts, false));
  EXPECT_TRUE(says(explain(facts, true)->cause, "all records are in the active segment"));
  facts.closed_segments = 2;
  EXPECT_TRUE(says(explain(facts, true)->cause, "a transaction is open or replicas are missing"));
  facts.cleanable_segments = 2;
  facts.dirty_ratio = 0.25;
  EXPECT_TRUE(says(explain(facts, true)->cause, "25 % of the log"));
  facts.is_enabled = false;
  EXPECT_EQ(explain(facts, true)->severity, Severity::warning);
  facts.failure = "the batch at offset 7 is damaged";
  facts.failing_since = kNow;
  const std::optional<Problem> failed = explain(facts, false);
  ASSERT_TRUE(failed);
  EXPECT_EQ(failed->kind, "log-not-cleaned");
  EXPECT_EQ(failed->since, kNow);
  EXPECT_TRUE(says(failed->cause, "the batch at offset 7 is damaged."));
}

TEST(TransactionCauses, NameTheTransactionalIdOrTheHangingProducer) {
  OpenTransaction facts{kLogged, ProducerId(5), Offset(70), WallTime{kNow.ms - kHour}};
  const Problem hanging = explain(facts, kNow);
  EXPECT_EQ(hanging.kind, "transaction-hanging");
  EXPECT_EQ(hanging.severity, Severity::error);
  EXPECT_TRUE(says(hanging.advice, "abort --topic orders --partition 3 --start-offset 70"))
      << hanging.advice;
  facts.all_have_answered = false;
  EXPECT_EQ(explain(facts, kNow).severity, Severity::notice)
      << "nobody knows whether it is hanging";
  facts.coordinated = OpenTransaction::Coordinated{"payments", "Ongoing", WallTime{kNow.ms - kHour},
                                                   Duration::seconds(7200)};
  const Problem open = explain(facts, kNow);
  EXPECT_EQ(open.severity, Severity::notice);
  EXPECT_TRUE(says(open.cause, "transactional id payments (producer id 5)")) << open.cause;
  facts.coordinated->timeout = Duration::seconds(60);
  EXPECT_EQ(explain(facts, kNow).severity, Severity::warning) << "it should have been aborted";
}

TEST(ClientCauses, SayWhatAClientTakesAndWhatItMayNot) {
  const ThrottledClient throttled{"alice", "reports", "producer_byte_rate", "bytes a second",
                                  2000.4,  1000,      Duration::millis(300)};
  const Problem slow = explain(throttled);
  EXPECT_EQ(slow.subject, "client reports of user alice");
  EXPECT_TRUE(
      says(slow.cause,
           "taken 2000 bytes a second on average, and its quota producer_byte_rate allows 1000"))
      << slow.cause;
  EXPECT_TRUE(is_meant("alice", throttled) && is_meant("reports", throttled));
  EXPECT_FALSE(is_meant("bob", throttled));
  const RefusedClient refused{"10.0.0.7", "User:alice", "reports", "It was denied.", "Allow it.",
                              kNow,       kNow,         3,         BrokerId(4)};
  EXPECT_EQ(explain(refused).subject, "client reports of User:alice at 10.0.0.7");
  EXPECT_TRUE(says(explain(refused).cause, "It happened 3 times")) << explain(refused).cause;
  EXPECT_TRUE(says(explain(refused).cause, "on broker 4.")) << explain(refused).cause;
  for (const char* name : {"10.0.0.7", "User:alice", "alice", "reports"})
    EXPECT_TRUE(is_meant(name, refused)) << name;
  EXPECT_FALSE(is_meant("", refused));
}

}  // namespace
}  // namespace quokka
