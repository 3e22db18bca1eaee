#include "broker/insight/log_facts.h"

#include <algorithm>

#include "broker/cleaner/log_cleaner.h"

namespace quokka {

std::optional<RetentionFacts> retention_facts(const PartitionLogPtr& log, Duration check_interval,
                                              WallTime now, bool is_asked) {
  RetentionFacts facts;
  std::shared_ptr<const SegmentList> segments;
  std::optional<TimestampPlan> newest;  // set only if the log has a single segment
  {
    StateLock lock(*log->mutex);
    const Log& stored = *log->log;
    if (stored.log_start() == stored.log_end()) return std::nullopt;
    const LogConfig& config = *stored.config();
    // The oldest records are in remote storage, so no local segment decides when they expire.
    if (config.remote_storage_enable && stored.log_start() < stored.local().start_offset())
      return std::nullopt;
    facts = {log->partition,         config.cleanup_delete, config.retention_ms,
             config.retention_bytes, check_interval,        stored.local().size_bytes()};
    facts.has_empty_policy = !config.cleanup_delete && !config.cleanup_compact;
    segments = stored.local().segments();
    facts.is_active = !segments->front()->sealed();
    const Offset end = facts.is_active ? stored.log_end() : segments->front()->seal()->next_offset;
    facts.is_replicated = end <= stored.high_watermark();
    if (facts.is_active) newest = stored.reader().plan_timestamp_search(std::nullopt);
  }
  if (!is_asked) {
    // Report only a segment whose modification time is beyond retention. It should have been
    // deleted, unless its record timestamps keep it.
    if (!facts.deletes || facts.retention_ms < 0 || facts.is_active) return std::nullopt;
    const int64_t written_before_ms = now.ms - segments->front()->seal()->modified_ms;
    if (written_before_ms - check_interval.to_millis() <= facts.retention_ms) return std::nullopt;
  }
  if (newest) {
    const Result<std::optional<TimestampedOffset>> found = newest->run();
    if (!found) return std::nullopt;
    facts.newest_record = WallTime{*found ? (*found)->timestamp : now.ms};
    return facts;
  }
  const Result<int64_t> largest = segments->front()->largest_timestamp();
  if (!largest) return std::nullopt;
  facts.newest_record = WallTime{*largest >= 0 ? *largest : segments->front()->seal()->modified_ms};
  return facts;
}

std::optional<CleaningFacts> cleaning_facts(const PartitionLogPtr& log, const LogCleaner* cleaner,
                                            bool is_asked) {
  CleaningFacts facts;
  facts.partition = log->partition;
  {
    StateLock lock(*log->mutex);
    if (!log->log->config()->cleanup_compact) return std::nullopt;
    facts.min_dirty_ratio = log->log->config()->min_cleanable_dirty_ratio;
  }
  facts.is_enabled = cleaner != nullptr;
  if (cleaner == nullptr) return is_asked ? std::optional(facts) : std::nullopt;
  if (const auto failed = cleaner->why_uncleanable(log->partition)) {
    facts.failure = failed->reason;
    facts.failing_since = failed->since;
    return facts;
  }
  if (!is_asked) return std::nullopt;
  const Result<LogCleaner::Outlook> outlook = cleaner->look_ahead(log);
  if (!outlook) return std::nullopt;
  facts.closed_segments = outlook->closed_segments;
  facts.cleanable_segments = outlook->cleanable_segments;
  facts.dirty_ratio = outlook->dirty_ratio;
  facts.is_due = outlook->is_due;
  return facts;
}

std::optional<OpenTransaction> oldest_transaction(const PartitionLogPtr& log) {
  StateLock lock(*log->mutex);
  const ProducerStates& producers = log->log->producers();
  const std::optional<Offset> first = producers.oldest_open_transaction();
  if (!first) return std::nullopt;
  const std::vector<ProducerEntry> entries = producers.entries();
  const auto found = std::find_if(entries.begin(), entries.end(), [&](const ProducerEntry& each) {
    return each.open_transaction_start == *first;
  });
  if (found == entries.end()) return std::nullopt;
  return OpenTransaction{log->partition, found->producer_id, *first, WallTime{found->timestamp}};
}

}  // namespace quokka
