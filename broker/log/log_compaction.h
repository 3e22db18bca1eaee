// The hand-over between a log and the cleaner (broker/cleaner): one compacted segment replaces
// several old ones.
//
//   begin_replacement   renames <base>.{log,index,timeindex[,txnindex]}.cleaned to .swap
//   (directory fsync)   from here on, the loader completes the replacement after a crash
//   retire_replaced     renames the files of the old segments to .deleted, oldest first
//   (directory fsync)   otherwise an old segment could reappear beside the new one
//   finish_replacement  removes the suffix .swap
//
// If a crash leaves one of its .cleaned files, the loader discards the new segment.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/log/local_log.h"
#include "broker/log/log_config.h"
#include "broker/log/log_files.h"
#include "broker/log/log_offsets.h"
#include "broker/log/purged_records.h"
#include "protocol/base/result.h"

namespace quokka {

// A snapshot of the log from which the cleaner plans its work.
struct CompactionView {
  std::shared_ptr<const SegmentList> segments;
  // The number of leading segments that are sealed, fsynced and below the last stable offset.
  size_t rewritable = 0;
  std::vector<AbortedEntry> aborted_in_active;
  Offset log_start;
  Offset log_end;
  std::optional<Offset> first_dirty;  // see LogCompaction::first_dirty
  LogConfigPtr config;
};

// Consecutive sealed segments and the compacted segment that replaces them. The new segment has the
// base offset of the first old one. Its files are complete and fsynced, and end in .cleaned.
struct SegmentReplacement {
  SegmentList old;  // pinned (Segment::pin)
  SegmentPtr by;
  bool has_aborted = false;  // the new segment has a .txnindex
  bool purges = false;       // it lacks tombstones or markers, see PurgedRecords
};

// Swaps compacted segments into a log so that a crash leaves either the old segments or the new
// one. Log owns it. The cleaner calls it on a pool thread with the partition lock, and fsyncs the
// directory without the lock before each step. Retention waits until a replacement is finished.
class LogCompaction {
 public:
  LogCompaction(LogFiles& files, LocalLog& local, const LogOffsets& offsets,
                const LogConfigPtr& config)
      : files_(files), local_(local), offsets_(offsets), config_(config) {}

  CompactionView view() const;
  // All records below this offset are compacted. nullopt if the log was never compacted.
  std::optional<Offset> first_dirty() const { return first_dirty_; }
  void set_first_dirty(std::optional<Offset> offset) { first_dirty_ = offset; }
  PurgedRecords& purged() { return purged_; }
  const PurgedRecords& purged() const { return purged_; }
  // True if the log is not fenced and contains these segments, one directly after the other.
  bool holds(const SegmentList& row) const;
  // True if a replacement is in progress.
  bool replacing() const { return replacing_.has_value(); }

  // Returns false, and does nothing, if the log no longer holds the old segments or another
  // replacement is in progress. KAFKA_STORAGE_ERROR means that the log directory is offline.
  Result<bool> begin_replacement(SegmentReplacement replacement);
  // Returns nullopt if a truncation has undone the replacement or the log is fenced. The caller
  // fsyncs the directory and removes the renamed files.
  Result<std::optional<RemovedSegments>> retire_replaced();
  // Does nothing unless the old segments are retired.
  Status finish_replacement();
  // Cancels a replacement whose old segments are not retired yet.
  Status undo_replacement();
  // Durably undoes a replacement, or finishes it if the old segments are retired. A truncation
  // calls this first, because a crash must not bring back the records that it removes.
  Status settle_replacement();

 private:
  LogFiles& files_;
  LocalLog& local_;
  const LogOffsets& offsets_;
  const LogConfigPtr& config_;
  std::optional<Offset> first_dirty_;
  PurgedRecords purged_;
  std::optional<SegmentReplacement> replacing_;  // its files end in .swap
  bool replaced_are_retired_ = false;
};

}  // namespace quokka
