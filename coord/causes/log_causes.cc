#include "coord/causes/log_causes.h"

#include <cmath>

namespace quokka {
namespace {

constexpr Duration kClockTolerance = Duration::seconds(60);
// Allows for the coordinator's check for expired transactions, which runs every ten seconds, and
// for writing the abort markers.
constexpr Duration kAbortTakes = Duration::seconds(60);

WallTime later(WallTime time, int64_t ms) {
  return {time.ms > INT64_MAX - ms ? INT64_MAX : time.ms + ms};
}

std::string percent(double ratio) { return std::to_string(std::lround(ratio * 100)) + " %"; }

std::string kept_by_size(const RetentionFacts& facts) {
  if (facts.retention_bytes < 0) return "";
  return " The log has " + std::to_string(facts.log_bytes) +
         " bytes, and segments beyond retention.bytes=" + std::to_string(facts.retention_bytes) +
         " are deleted.";
}

}  // namespace

std::optional<Problem> explain(const RetentionFacts& facts, WallTime now, bool is_asked) {
  Problem problem{"retention", Severity::notice, facts.partition.str(), std::nullopt, "", ""};
  const bool is_by_time = facts.deletes && facts.retention_ms >= 0;
  if (is_by_time && facts.newest_record.ms > later(now, kClockTolerance.to_millis()).ms) {
    problem.kind = "retention-held-by-timestamp";
    problem.severity = Severity::warning;
    problem.cause =
        "Retention keeps the oldest segment because it has a record with the timestamp " +
        time_text(facts.newest_record) +
        ", which is in the future: the clock of its producer was wrong, or the application set a "
        "wrong time.";
    problem.advice =
        "Remove the records with kafka-delete-records.sh. To refuse such records, set "
        "message.timestamp.after.max.ms of the topic, or set "
        "message.timestamp.type=LogAppendTime.";
    return problem;
  }
  if (!is_asked) return std::nullopt;
  const WallTime expires = later(facts.newest_record, std::max<int64_t>(facts.retention_ms, 0));
  if (facts.has_empty_policy) {
    problem.cause = "Retention deletes nothing, because cleanup.policy is empty or invalid.";
    problem.advice = "Correct cleanup.policy of the topic, or the brokers' log.cleanup.policy.";
  } else if (!facts.deletes) {
    problem.cause = "Retention deletes nothing, because cleanup.policy is compact.";
    problem.advice = "To delete old records too, set cleanup.policy=compact,delete.";
  } else if (facts.retention_ms < 0 && facts.retention_bytes < 0) {
    problem.cause = "Retention deletes nothing, because retention.ms and retention.bytes are -1.";
  } else if (!facts.is_replicated) {
    problem.cause =
        "Retention keeps the oldest segment because in-sync replicas have not copied all of it "
        "yet.";
  } else if (is_by_time && expires.ms <= now.ms) {
    problem.cause = "The oldest segment has expired. It is deleted at the next check, within " +
                    duration_text(facts.check_interval) + " (log.retention.check.interval.ms).";
  } else if (is_by_time) {
    problem.cause = "The oldest segment is deleted as a whole when its newest record, of " +
                    time_text(facts.newest_record) + ", is older than " +
                    duration_text(Duration::millis(facts.retention_ms)) + " (retention.ms): at " +
                    time_text(expires) + ".";
    if (facts.is_active) {
      problem.cause += " That is the active segment, which takes new records too.";
      problem.advice =
          "To delete old records sooner, lower segment.ms or segment.bytes, so that segments are "
          "closed earlier.";
    }
  }
  problem.cause += kept_by_size(facts);
  return problem;
}

std::optional<Problem> explain(const CleaningFacts& facts, bool is_asked) {
  Problem problem{"log-cleaning", Severity::notice, facts.partition.str(), std::nullopt, "", ""};
  if (facts.failure) {
    return Problem{"log-not-cleaned",
                   Severity::warning,
                   facts.partition.str(),
                   facts.failing_since,
                   "The log cleaner cannot compact the log, which grows without limit: " +
                       *facts.failure + ".",
                   "Correct the cause. The log cleaner tries again by itself, and at once when a "
                   "setting of the topic changes."};
  }
  if (!is_asked) return std::nullopt;
  if (!facts.is_enabled) {
    problem.severity = Severity::warning;
    problem.cause = "Logs are not compacted on this broker, because log.cleaner.enable is false.";
    problem.advice = "Set log.cleaner.enable=true and restart the broker.";
  } else if (facts.closed_segments == 0) {
    problem.cause =
        "There is nothing to compact: all records are in the active segment, which is left alone "
        "until it is closed.";
    problem.advice =
        "To compact sooner, lower segment.ms, segment.bytes or max.compaction.lag.ms of the topic.";
  } else if (facts.is_due) {
    problem.cause = "The log is being compacted, or next in line.";
  } else if (facts.cleanable_segments == 0) {
    problem.cause =
        "No closed segment can be compacted yet: the last stable offset is below them, because a "
        "transaction is open or replicas are missing.";
  } else {
    problem.cause =
        percent(facts.dirty_ratio) +
        " of the log that may be compacted has come since the last time. Compaction begins at " +
        percent(facts.min_dirty_ratio) +
        " (min.cleanable.dirty.ratio), and passes over records that are younger than "
        "min.compaction.lag.ms.";
  }
  return problem;
}

Problem explain(const OpenTransaction& facts, WallTime now) {
  Problem problem{
      "transaction-open", Severity::notice, facts.partition.str(), facts.last_written, "", ""};
  const std::string producer = "producer id " + std::to_string(facts.producer.value);
  problem.cause = "Consumers with isolation.level=read_committed see nothing from offset " +
                  std::to_string(facts.first_offset.value) + " on: ";
  const std::string abort = "To end it at once: kafka-transactions.sh abort --topic " +
                            facts.partition.topic + " --partition " +
                            std::to_string(facts.partition.partition.value) + " --start-offset " +
                            std::to_string(facts.first_offset.value) + ".";
  if (!facts.coordinated) {
    problem.cause += "a transaction of " + producer + " is open.";
    if (!facts.all_have_answered) return problem;
    problem.kind = "transaction-hanging";
    problem.severity = Severity::error;
    problem.cause += " No transaction coordinator knows of it, so it never ends by itself.";
    problem.advice = abort;
    return problem;
  }
  const OpenTransaction::Coordinated& known = *facts.coordinated;
  if (known.began) problem.since = known.began;
  problem.cause += "the transaction of transactional id " + known.transactional_id + " (" +
                   producer + ") is open. Its state is " + known.state + ".";
  if (known.state != "Ongoing") {
    problem.advice =
        "Its markers are being written. If this lasts, look for partitions without leader.";
    return problem;
  }
  problem.cause += " The coordinator aborts it when it is older than " +
                   duration_text(known.timeout) + " (transaction.timeout.ms of the producer).";
  problem.advice = "Look into the application with this transactional id. " + abort;
  const bool is_late =
      known.began && now.ms - known.began->ms > (known.timeout + kAbortTakes).to_millis();
  if (is_late) problem.severity = Severity::warning;
  return problem;
}

}  // namespace quokka
