#include "broker/queues/diagnosis/delivery_causes.h"

#include <utility>

namespace quokka {
namespace delivery_causes {
namespace {

// A consumer that stops releases a few records, which is no fault.
constexpr int64_t kReturnsMany = 5;

std::string as_sentence(const std::string& text) { return text.ends_with('.') ? text : text + "."; }

Problem finding(const DeliveryFacts& facts, const char* kind, std::string cause,
                std::string advice) {
  return {kind,         Severity::warning, "group " + facts.group,
          std::nullopt, std::move(cause),  std::move(advice)};
}

Problem explain_lock_limit(const DeliveryFacts& facts, const DeliveryFacts::Lock& lock) {
  Problem problem = finding(
      facts, "queue-lock-limit",
      facts.partition.str() +
          " delivers no new records, because share.partition.max.record.locks (" +
          std::to_string(facts.lock_limit) + ") is reached. Member " + lock.member +
          " has held the oldest locked record, at offset " + std::to_string(lock.offset.value) +
          ", for " + duration_text(lock.held_for) + ".",
      "The limit counts from the oldest unfinished record, so find out why that member does not "
      "acknowledge it. If slow records are normal, raise share.partition.max.record.locks of the "
      "group, or add partitions.");
  if (lock.held_for < kDeliveryBlockedLong) problem.severity = Severity::notice;
  return problem;
}

Problem explain_returns(const DeliveryFacts& facts) {
  const DeliveryFacts::Recent& recent = facts.recent;
  return finding(
      facts, "queue-redelivers",
      "Records of " + facts.partition.str() +
          " come back more often than they are accepted. In the last one to two minutes: " +
          std::to_string(recent.lock_timeouts) + " lock timeouts, " +
          std::to_string(recent.released) + " released, " + std::to_string(recent.accepted) +
          " accepted, and " + std::to_string(recent.exhausted) +
          " given up at share.delivery.count.limit.",
      recent.lock_timeouts > recent.released
          ? "The consumers do not acknowledge in time. Lower their max.poll.records, renew the "
            "locks, or raise share.record.lock.duration.ms of the group."
          : "The consumers release the records, or close without acknowledging them. Check their "
            "logs. They should reject a record that can never be processed.");
}

}  // namespace
}  // namespace delivery_causes

Problems explain_delivery(const DeliveryFacts& facts, WallTime now, bool is_asked) {
  using delivery_causes::as_sentence;
  using delivery_causes::finding;
  Problems problems;
  const std::string partition = facts.partition.str();
  const auto add_failure = [&](const DeliveryFacts::Failure& failure, Problem problem) {
    if (!is_asked && now.ms - failure.since.ms < kDeliveryBlockedLong.to_millis()) return;
    problem.severity = Severity::error;
    problem.since = failure.since;
    problems.push_back(std::move(problem));
  };
  if (const auto& failure = facts.state_failure)
    add_failure(*failure,
                finding(facts, "queue-state-unavailable",
                        "The leader of " + partition + " cannot load or write the group's state: " +
                            as_sentence(failure->message),
                        "Run quokka explain --topic __share_group_state to find the cause."));
  if (const auto& failure = facts.dead_letter_failure)
    add_failure(
        *failure,
        finding(facts, "queue-dead-letters-fail",
                "The dead letters of " + partition + " cannot be written (" +
                    std::to_string(facts.archiving) + " waiting): " + as_sentence(failure->message),
                "Repair the dead-letter topic, or delete errors.deadletterqueue.topic.name "
                "from the group's configs. Otherwise the partition stops when it reaches "
                "share.partition.max.record.locks."));
  if (const auto& lock = facts.oldest_lock;
      lock && facts.is_at_lock_limit && (is_asked || lock->held_for >= kDeliveryBlockedLong))
    problems.push_back(delivery_causes::explain_lock_limit(facts, *lock));
  const int64_t returned = facts.recent.released + facts.recent.lock_timeouts;
  if (returned > facts.recent.accepted && (is_asked || returned >= delivery_causes::kReturnsMany))
    problems.push_back(delivery_causes::explain_returns(facts));
  if (facts.recent.exhausted > 0 && !facts.keeps_dead_letters)
    problems.push_back(finding(
        facts, "queue-discards",
        "In the last one to two minutes, " + std::to_string(facts.recent.exhausted) +
            " of the records of " + partition +
            " reached share.delivery.count.limit. The group gives them up without a dead letter.",
        "Check why the consumers fail on them. To keep such records, set "
        "errors.deadletterqueue.topic.name for the group."));
  if (facts.waits_at_transaction && is_asked)
    problems.push_back(
        finding(facts, "queue-waits-for-transaction",
                "share.isolation.level is read_committed, and an open transaction "
                "holds back the records of " +
                    partition + " from offset " +
                    std::to_string(facts.waits_at_transaction->value) + " on.",
                "quokka explain --topic " + facts.partition.topic + " names the transaction."));
  return problems;
}

std::optional<Problem> explain_session_limit(BrokerId broker, int64_t sessions,
                                             int64_t sessions_max) {
  if (sessions == 0 || sessions < sessions_max) return std::nullopt;
  return Problem{"share-session-limit",
                 Severity::warning,
                 brokers_text({broker}),
                 std::nullopt,
                 "The broker has reached group.share.max.share.sessions (" +
                     std::to_string(sessions_max) +
                     "). Further share consumers get SHARE_SESSION_LIMIT_REACHED.",
                 "Raise group.share.max.share.sessions, or run fewer share consumers. Each one has "
                 "a session on every broker from which it fetches."};
}

}  // namespace quokka
