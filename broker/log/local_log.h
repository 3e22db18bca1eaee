// The segments of one log that are on the local disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/log/active_segment.h"
#include "broker/log/log_config.h"
#include "broker/log/log_files.h"
#include "broker/log/log_segments.h"
#include "broker/log/unsynced_changes.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// Segments that have left the log. Their files have the suffix .deleted, and the caller removes
// them after file.delete.delay.ms.
struct RemovedSegments {
  std::vector<std::string> paths;
  size_t segments = 0;
  int64_t bytes = 0;
};

// Keeps the list of local segments consistent with their files, and records which changes still
// need an fsync. It creates, rolls and deletes segments, but does not decide when to do so. Log
// owns it and hands it out read-only. All calls need the partition lock.
class LocalLog {
 public:
  LocalLog(LogFiles& files, const LogConfigPtr& config) : files_(files), config_(config) {}

  // The local log start offset: the base offset of the oldest local segment. It is not the log
  // start offset (Log::log_start), which decides what clients may read and can lie inside a
  // segment.
  Offset start_offset() const { return segments_.front()->base_offset(); }
  Offset end_offset() const { return active_.next_offset(); }
  int64_t size_bytes() const { return segments_.sealed_bytes() + active_.bytes(); }
  size_t segment_count() const { return segments_.size(); }
  // A snapshot that may be used after the lock is released.
  std::shared_ptr<const SegmentList> segments() const { return segments_.list(); }
  // The same list, valid only until the segments change.
  const SegmentList& list() const { return *segments_.list(); }
  // All records below this offset are fsynced.
  Offset recovery_point() const { return changes_.recovery_point(); }
  int64_t unflushed_messages() const { return end_offset() - recovery_point(); }
  // If this is false, a flush has only small files to write.
  bool has_unsynced_batches() const {
    return recovery_point() < end_offset() || changes_.has_sealed();
  }

  const ActiveSegment& active() const { return active_; }
  ActiveSegment& active() { return active_; }
  const UnsyncedChanges& changes() const { return changes_; }
  UnsyncedChanges& changes() { return changes_; }

  // Seals the active segment and starts a new one at `base`. The next flush makes the sealed
  // segment durable and writes a snapshot of `producers`.
  Status roll_at(Offset base, const ProducerStates& producers, WallTime now);
  // Creates the file of a new segment. A file of that name that a crash left behind is emptied,
  // and its indexes are removed.
  Result<std::shared_ptr<File>> open_segment(Offset base);
  // Adds an empty active segment with the file from open_segment().
  Status start_segment(Offset base, std::shared_ptr<File> file, WallTime now);
  // Makes the last segment, `old`, the active one. Its file is `bytes` long. The batches after the
  // last index entry are read again.
  Status adopt(SegmentPtr old, int64_t bytes, Offset next_offset, SegmentIndexes indexes);

  // These two change only the list. The caller is responsible for the files.
  void assign(SegmentList segments) { segments_.assign(std::move(segments)); }
  // Puts `by`, unless it is nullptr, in place of `count` segments from index `first` on.
  void replace(size_t first, size_t count, SegmentPtr by) {
    segments_.replace(first, count, std::move(by));
  }

  // Takes the `count` oldest segments, which must be sealed, out of the log.
  Result<RemovedSegments> remove_oldest(size_t count);
  // Takes the newest segment out of the log and deletes its files durably.
  Status drop_last_segment();
  // Deletes the files of the segment and fsyncs the directory. The list does not change.
  Status remove_durably(const Segment& segment);
  // Adds the suffix .deleted to the files of the segment. Readers that have them open continue.
  Status rename_deleted(const Segment& segment, RemovedSegments& removed,
                        bool with_snapshot = true);
  // The same for one file, if it exists. A full disk may have no room for the longer name, and the
  // file is then deleted at once.
  Status rename_deleted(const std::string& path, RemovedSegments& removed);
  // Deletes the producer snapshots above `end`, written or pending. -1 deletes all of them.
  Status remove_snapshots_above(Offset end);

 private:
  Status remove_files(const Segment& segment);

  LogFiles& files_;
  const LogConfigPtr& config_;
  LogSegments segments_;
  ActiveSegment active_;  // the last of segments_
  UnsyncedChanges changes_;
};

}  // namespace quokka
