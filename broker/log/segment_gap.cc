#include "broker/log/segment_gap.h"

#include <cstdint>

namespace quokka {

namespace {

// A roll or a split for offsets that do not fit 32 bits leaves a legal gap without any flush.
constexpr int64_t kJudgedSpanMax = INT32_MAX / 2;

bool shows_compaction(const LogEvidence& log) {
  return log.is_compacted || log.first_dirty || log.has_other_gaps;
}

bool was_cleaned(const LogEvidence& log, const SegmentEvidence& segment) {
  return log.first_dirty && segment.end < *log.first_dirty;
}

bool was_synced(const LogEvidence& log, const SegmentEvidence& segment) {
  return log.recovery_point && segment.end < *log.recovery_point;
}

// A clean shutdown leaves a finished index of the active segment, below the recovery point. It
// still fits after further appends if none of them has a later timestamp.
bool index_may_be_from_shutdown(const LogEvidence& log, const SegmentEvidence& segment) {
  return log.recovery_point && segment.index_end <= *log.recovery_point;
}

// Operators sometimes delete indexes and snapshots, or copy bare segments. A missing file proves
// nothing in that case.
bool missing_files_count(const LogEvidence& log) {
  if (log.is_being_reindexed) return false;
  const bool was_never_flushed = log.has_topic_id && !log.has_epoch_checkpoint;
  if (log.has_derived_files || was_never_flushed || log.is_checkpointed_in_first_segment)
    return true;
  if (log.has_other_gaps || log.first_dirty) return false;
  return log.recovery_point || (log.has_topic_id && !log.is_compacted);
}

}  // namespace

bool roll_was_not_flushed(const LogEvidence& log, const SegmentEvidence& segment) {
  if (segment.has_end_snapshot || was_synced(log, segment) || was_cleaned(log, segment))
    return false;
  const bool index_is_from_roll = segment.index == SegmentEvidence::Index::finished &&
                                  !index_may_be_from_shutdown(log, segment);
  return !index_is_from_roll && missing_files_count(log);
}

GapCause cause_of_gap(const LogEvidence& log, const SegmentEvidence& segment) {
  using Index = SegmentEvidence::Index;
  if (segment.next_base - segment.base > kJudgedSpanMax) return GapCause::compaction;
  // A future log has its original's cleaner offset, also for the part that it has not flushed.
  if (log.is_future && !segment.has_end_snapshot && !was_synced(log, segment))
    return GapCause::lost_tail;
  if (was_cleaned(log, segment)) return GapCause::compaction;
  if (roll_was_not_flushed(log, segment)) return GapCause::lost_tail;
  if (segment.index == Index::lists_the_gap)
    return segment.is_old ? GapCause::unknown : GapCause::lost_tail;
  if (was_synced(log, segment)) return GapCause::compaction;
  if (shows_compaction(log))
    return segment.index == Index::finished ? GapCause::compaction : GapCause::unknown;
  // Kafka writes the snapshot before it syncs the segment, but the index may be lost as well.
  if (segment.index == Index::unfinished && log.recovery_point && !segment.is_old &&
      !log.is_being_reindexed)
    return GapCause::lost_tail;
  return GapCause::unknown;
}

}  // namespace quokka
