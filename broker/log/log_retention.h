// Removes records from the start of a log.
#pragma once

#include "broker/log/local_log.h"
#include "broker/log/log_compaction.h"
#include "broker/log/log_config.h"
#include "broker/log/log_files.h"
#include "broker/log/log_offsets.h"
#include "broker/log/tier_mark.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// The records that `config` would delete without the DeletionHold.
struct ExpiredRecords {
  int64_t records = 0;
  int64_t bytes = 0;
  LogConfigPtr config{};

  void add(const ExpiredRecords& more) {
    if (more.records > 0) *this = {records + more.records, bytes + more.bytes, more.config};
  }
};

// Decides which segments have expired, raises the log start offset and takes the segments out of
// the log. Log owns it. LogUpkeep calls it periodically on a pool thread, and the replica calls
// raise_log_start(). All calls need the partition lock.
class LogRetention {
 public:
  LogRetention(LogFiles& files, LocalLog& local, LogOffsets& offsets, ProducerStates& producers,
               const LogCompaction& compaction, const TierMark& tier_mark,
               const LogConfigPtr& config)
      : files_(files),
        local_(local),
        offsets_(offsets),
        producers_(producers),
        compaction_(compaction),
        tier_mark_(tier_mark),
        config_(config) {}

  // Time-based retention needs the timestamps of old segments. Reading them may block, so callers
  // load them first, without the lock.
  static void load_timestamps(const SegmentList& segments, const LogConfig& config, WallTime now);
  // It ignores the high watermark, which may rise before the hold ends.
  ExpiredRecords preview(WallTime now) const;

  // Serves DeleteRecords, and lets a follower adopt the leader's log start offset. Fails with
  // OFFSET_OUT_OF_RANGE above the high watermark. The next apply() removes the segments.
  Status raise_log_start(Offset offset) { return offsets_.raise_log_start(offset); }
  // Raises the log start offset past the segments that apply() would remove, and returns whether
  // there are any. Once it is checkpointed, a power failure cannot bring back only some of these
  // segments.
  bool raise_log_start_past_expired(WallTime now);
  // Removes the segments below the log start offset and, with cleanup.policy=delete, those beyond
  // retention.ms or retention.bytes. Records at or above the high watermark always stay. The files
  // are only renamed; the caller removes them. The DeletionHold suspends both limits.
  Result<RemovedSegments> apply(WallTime now);
  // For a full disk, on which the log start offset may be impossible to checkpoint. Removes the
  // oldest segment if it is below that offset, even if it is the active one. It fsyncs the
  // directory between its steps, so that a power failure leaves no gap and no segment without its
  // indexes.
  Result<RemovedSegments> remove_oldest_in_order(WallTime now);
  // Rolls the active segment if all its records are below the log start offset.
  Status roll_if_unreadable(WallTime now);
  // Forgets the producers that were idle for producer.id.expiration.ms.
  void expire_producers(WallTime now) { producers_.expire(now); }

 private:
  // The number of oldest segments that may be removed. The active one counts unless it is empty.
  size_t expired_segments(WallTime now) const;
  // Counts those that retention.ms or retention.bytes gives up, and that end at or below `end`.
  size_t segments_beyond_retention(Offset end, WallTime now) const;
  bool may_have_unexpired_remote_records(WallTime now) const;

  LogFiles& files_;
  LocalLog& local_;
  LogOffsets& offsets_;
  ProducerStates& producers_;
  const LogCompaction& compaction_;
  const TierMark& tier_mark_;
  const LogConfigPtr& config_;
};

}  // namespace quokka
