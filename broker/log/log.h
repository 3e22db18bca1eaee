// The log of one partition, in Kafka's files: it appends batches, plans reads, truncates, and removes old segments. PartitionLog owns it.
//
// Log has no lock of its own. Each method says where it may run:
//   Lock   the caller holds the lock of the partition (PartitionLog::mutex). The method is quick: it touches at most the page cache.
//   Pool   the method may wait for the device and runs on a pool thread, with the lock where it says so.
// Reads and flushes are prepared under the lock (ReadPlan, Flush) and performed outside it.
//
// The state is kept by the classes that the members below name: the segments, the active one among them, the leader epochs, the producers, and what
// is not synced yet. Log keeps them consistent with each other.
//
// If an append fails with an I/O error, the log is fenced: every further append and flush answers KAFKA_STORAGE_ERROR, and its whole directory is
// offline (DirectoryHealth) until the broker starts again. An operation that finds no file descriptor (kOutOfDescriptors) before it has changed
// anything also answers KAFKA_STORAGE_ERROR, but may be repeated. A truncation that finds none half-way fences this log only.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/epochs/leader_epochs.h"
#include "broker/log/active_segment.h"
#include "broker/log/append_run.h"
#include "broker/log/checkpoints.h"
#include "broker/log/directory_health.h"
#include "broker/log/flush.h"
#include "broker/log/log_config.h"
#include "broker/log/log_epochs.h"
#include "broker/log/log_read.h"
#include "broker/log/log_segments.h"
#include "broker/log/segment.h"
#include "broker/log/unsynced_changes.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/base/uuid.h"
#include "protocol/records/validate.h"

namespace quokka {

struct AppendResult {
  Offset base_offset;             // of the first batch; of the batch appended before if duplicate
  Offset last_offset;
  int64_t log_append_time = -1;   // ms; -1 unless the topic's timestamps are append times (of a duplicate: the timestamp of the original)
  Offset log_start;
  Offset log_end;
  bool duplicate = false;         // nothing was written: the batch was in the log
  bool rolled = false;            // a new segment began, so a flush is due (LogUpkeep does it within a second)
};

// Segments that have left the log. Their files have the suffix .deleted and are removed after file.delete.delay.ms.
struct RemovedSegments {
  std::vector<std::string> paths;
  size_t segments = 0;
  int64_t bytes = 0;
};

// A snapshot of the log from which a cleaner (broker/cleaner) plans its work.
struct CompactionView {
  std::shared_ptr<const SegmentList> segments;
  size_t rewritable = 0;  // the first ones: sealed, below the last stable offset, and on the device
  std::vector<AbortedEntry> aborted_in_active;
  Offset log_start;
  Offset log_end;
  std::optional<Offset> first_dirty;  // everything below it was compacted; nullopt: never
  LogConfigPtr config;
};

// Consecutive sealed segments and the compacted one that replaces them. It has the base offset of the first, and its files are complete, synced, and
// have the suffix .cleaned.
struct SegmentReplacement {
  SegmentList old;  // pinned (Segment::pin)
  SegmentPtr by;
  bool has_aborted = false;  // there is a .txnindex
};

class Log {
 public:
  struct Opening {
    std::string directory;            // ".../<topic>-<partition>"; must exist
    TopicPartition partition;
    LogConfigPtr config;
    std::shared_ptr<DirectoryHealth> health;
    bool clean = false;               // the directory was shut down cleanly: no recovery
    Offset recovery_point{0};         // from the checkpoints, clamped here
    Offset log_start{0};
    Offset high_watermark{0};
    std::optional<Offset> first_dirty;  // see CompactionView
    WallTime now;
    uint64_t jitter_draw = 0;         // random: takes part in segment.jitter.ms
    bool is_elsewhere = false;        // DirectoryEntry::is_elsewhere
    bool has_recovery_point = false;  // the checkpoint has an entry for this log
    std::shared_ptr<OpenSegments> open_segments;  // nullptr: no bound
  };
  // What was done to open the log.
  struct Recovery {
    bool recovered = false;       // batches were read again
    int64_t truncated_bytes = 0;  // of an incomplete end
    int64_t bytes_read = 0;
    std::vector<std::string> notes;   // for the log, each a sentence
    std::vector<std::string> marked_deleted;  // paths of .deleted files, to be removed after file.delete.delay.ms
  };

  // Pool. Opens the log in the directory, or creates its first segment in an empty one. An incomplete end is truncated to the last valid batch.
  // Missing or damaged indexes are rebuilt, and the producer state is restored from snapshots and batches (LogLoader).
  static Result<std::unique_ptr<Log>> open(Disk& disk, Opening opening, Recovery* recovery = nullptr);

  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;
  ~Log();

  // Constant. Any thread.
  const TopicPartition& partition() const { return partition_; }
  const std::shared_ptr<DirectoryHealth>& health() const { return health_; }
  const std::shared_ptr<LogPlace>& place() const { return place_; }
  std::string directory() const { return place_->directory(); }

  // --- State. Lock.
  Offset log_start() const { return log_start_; }
  Offset log_end() const { return active_.next_offset(); }
  WallTime last_modified() const { return active_.modified(); }
  Offset recovery_point() const { return changes_.recovery_point(); }  // everything below is on the device
  Offset high_watermark() const { return high_watermark_; }
  // Called by the replica. The value is kept within [log_start, log_end].
  void set_high_watermark(Offset high_watermark);
  // All transactions below it are committed or aborted. Never above the high watermark.
  Offset last_stable_offset() const;
  const LeaderEpochs& epochs() const { return epochs_.all(); }
  LeaderEpoch stored_epoch() const { return epochs_.stored_epoch(); }
  EpochEnd end_of_epoch(LeaderEpoch asked) const { return epochs().end_of(asked, log_end()); }
  const ProducerStates& producers() const { return producers_; }
  const LogConfigPtr& config() const { return config_; }
  void set_config(LogConfigPtr config);
  std::optional<TopicId> topic_id() const { return topic_ ? std::optional(topic_->topic_id) : std::nullopt; }
  const std::optional<PartitionMetadata>& topic() const { return topic_; }
  int64_t size_bytes() const { return segments_.sealed_bytes() + active_.bytes(); }
  size_t segment_count() const { return segments_.size(); }
  bool fenced() const { return fenced_ || health_->offline(); }
  // No flush is running and none is due, so every change is durable, also that of a truncation.
  bool fully_flushed() const { return changes_.none(log_end()) && !epochs_.changed(); }
  bool flushing() const { return changes_.flushing(); }
  // Otherwise a flush has only small files to write.
  bool has_unsynced_batches() const { return recovery_point() < log_end() || changes_.has_sealed(); }
  int64_t unflushed_messages() const { return log_end() - recovery_point(); }

  // --- Append. Lock.
  // `batch` was validated outside the lock (validate_append). Its offsets and its leader epoch are set in place, and its bytes are written unchanged.
  // Errors: RECORD_LIST_TOO_LARGE, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, TRANSACTION_COORDINATOR_FENCED,
  // CORRUPT_MESSAGE (nothing was written), KAFKA_STORAGE_ERROR.
  Result<AppendResult> append_as_leader(BatchToAppend& batch, LeaderEpoch leader_epoch, AppendOrigin origin, WallTime now, TransactionGuard guard = {});
  // The same for several batches that are written together: each is added to the same run, and write() follows before the lock is released. If it
  // fails, the batches at and above log_end() are not known to be written.
  Result<AppendResult> add_as_leader(BatchToAppend& batch, LeaderEpoch leader_epoch, AppendOrigin origin, WallTime now, TransactionGuard guard,
                                     AppendRun& run);
  Status write(AppendRun& run, WallTime now);
  // See ProducerStates::begin_verification.
  std::optional<TransactionGuard> begin_verification(const ProducerBatch& batch, WallTime now) {
    return producers_.begin_verification(batch, now);
  }
  // `batches` are as the leader sent them, and the caller has checked their CRCs. An incomplete batch at the end is ignored.
  // Errors: OFFSET_OUT_OF_RANGE if they begin below the log end, CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR.
  Result<AppendResult> append_as_follower(Bytes batches, WallTime now);
  // This replica leads from now on, and `epoch` begins at the log end.
  void assign_epoch(LeaderEpoch epoch) { epochs_.lead(epoch, log_end()); }
  // The log follows a leader of `epoch` from now on. Higher epochs in the log come from a flipped bit, or from before ZooKeeper was rebuilt and
  // epochs began again. The leader does not know them, so they are forgotten. Their batches stay. Returns true if there were any.
  bool follow_epoch(LeaderEpoch epoch) { return epochs_.follow(epoch); }
  // Begins a new segment unless the active one is empty.
  Status roll(WallTime now);

  // --- Read. Plan: lock. Perform: any thread, see log_read.h.
  // Error: OFFSET_OUT_OF_RANGE outside [log_start, log_end].
  Result<ReadPlan> plan_read(const ReadRequest& request) const;
  // ListOffsets by timestamp; nullopt: the record with the largest one.
  TimestampPlan plan_timestamp_search(std::optional<int64_t> timestamp) const;
  TimestampedOffset earliest() const;  // timestamp -1
  TimestampedOffset latest(Offset end) const;  // timestamp -1; `end`: high watermark, last stable offset or log end

  // --- Truncate. Pool, with the lock, although files are read: nobody uses a replica while it truncates its log. Before the next append
  // LogUpkeep::finish_truncation has to make the truncation durable.
  // Removes everything at and above `offset`. Leader epochs are truncated even if the log ends there already.
  Status truncate_to(Offset offset, WallTime now);
  // Removes everything. The log is empty and begins at `offset`.
  Status truncate_fully_and_start_at(Offset offset, WallTime now);

  // --- Copies of this log in another directory (log_moves.h). Lock.
  // The lowest end of a truncation since the last call, -1 if everything was removed; nullopt if there was none.
  std::optional<Offset> take_truncation() { return std::exchange(truncated_to_, std::nullopt); }
  // The log goes on at `offset`, because the original has nothing between its last batch and there.
  Status skip_to(Offset offset, WallTime now);
  // This log has the batches of `original` and takes its place: all that is known beside them is handed over. Nobody uses the original any more.
  void take_over(Log& original);

  // --- Retention. Lock.
  // For DeleteRecords, and for the log start of the leader in a follower. OFFSET_OUT_OF_RANGE above the high watermark. The next retention removes
  // the segments.
  Status raise_log_start(Offset offset);
  // Removes segments by size and time (cleanup.policy=delete) and below the log start, never above the high watermark. The files are renamed here,
  // and the caller removes them.
  Result<RemovedSegments> apply_retention(WallTime now);
  // Raises the log start offset over the segments that apply_retention() would remove, and returns whether it rose. Once it is checkpointed, a
  // power failure cannot bring back some of these segments without the others.
  bool raise_log_start_for_retention(WallTime now);
  void expire_producers(WallTime now) { producers_.expire(now); }

  // --- Compaction. Lock. The caller begins a replacement, retires the old segments and finishes the replacement, and syncs the directory without
  // the lock before each step. A crash leaves either the old segments or the new one. A truncation in between undoes the replacement, or finishes it
  // if the old segments are retired. Retention waits until it is finished.
  CompactionView compaction_view() const;
  void set_first_dirty(std::optional<Offset> offset) { first_dirty_ = offset; }
  std::optional<Offset> first_dirty() const { return first_dirty_; }
  // True if the log can still be changed and has these segments, one directly after the other.
  bool holds(const SegmentList& row) const;
  // False: nothing was done, because the log does not hold the old segments any more. KAFKA_STORAGE_ERROR: the directory is offline.
  Result<bool> begin_replacement(SegmentReplacement replacement);
  // nullopt: a truncation has undone it. The files of the old segments are renamed here; the caller syncs the directory and removes them.
  Result<std::optional<RemovedSegments>> retire_replaced();
  // Does nothing unless the old segments are retired.
  Status finish_replacement();
  // Takes back a replacement whose old segments are not retired yet.
  Status undo_replacement();

  // --- Flush. The caller runs the Flush on any thread without the lock, and passes it to end_flush with the result.
  // Lock. nullopt if nothing has changed or a flush is running.
  std::optional<Flush> begin_flush();
  // Lock. Raises the recovery point, or fences the log if a sync has failed. If there was no file descriptor, the next flush tries again.
  void end_flush(Flush flush, const Status& status);

  // Pool, with the lock. Writes and syncs everything, also the indexes and the producers. Kafka can open the directory afterwards. Nobody uses the
  // log any more.
  Status close();
  // The two halves of close(), for those who close many logs together. begin_close() returns a Flush if something must still be synced. The caller
  // runs it after all other flushes of the log, and passes its result to end_close().
  Result<std::optional<Flush>> begin_close();
  Status end_close(const Status& written);
  // Lock. Refuses further appends, because the partition is deleted or the directory has failed.
  void fence() { fenced_ = true; }

  // Pool, with the lock. Writes partition.metadata durably if there is none. INCONSISTENT_TOPIC_ID if the log belongs to another topic id.
  Status set_topic(const PartitionMetadata& topic);
  // Lock. The topic of this log has another id now. The next flush writes it.
  void adopt_topic(const PartitionMetadata& topic);
  // Lock. The list stays as it is when the log changes.
  std::shared_ptr<const SegmentList> segments() const { return segments_.list(); }

 private:
  friend class LogLoader;

  Log(Disk& disk, Opening opening);
  // True if a new segment must begin before these batches are written.
  bool must_roll(const AppendRun::Extent& extent, WallTime now) const;
  // Begins a new segment if this one has no room for the run and the batch. Returns whether it did.
  Result<bool> make_room(const BatchView& batch, Offset base, Offset last, WallTime now, AppendRun& run);
  Status write_parts(std::span<const Bytes> parts, WallTime now);
  // `behind`: the epoch of the next batch of the same append; -1 if there is none.
  void note_batch(const BatchView& batch, LeaderEpoch behind);
  Status roll_at(Offset base, WallTime now);
  Result<std::shared_ptr<File>> open_segment(Offset base);
  Status start_segment(Offset base, std::shared_ptr<File> file, WallTime now);
  Status open_segment_of(Offset offset) const;
  Status adopt(SegmentPtr old, int64_t bytes, Offset next_offset, SegmentIndexes indexes);
  Status refuse_if_fenced() const;
  // Fences the log and takes the directory offline, because nobody knows what is on the disk now.
  Error fail(const Error& error);
  // The same for an operation that has not changed anything yet. A missing file descriptor fails only the operation.
  Error refuse(const Error& error);
  Status rebuild_producers(WallTime now);
  Status replay_producers(Offset from, Offset to);
  Status remove_snapshots_above(Offset end);
  void note_truncation(Offset end);
  Status remove_files(const Segment& segment);
  Status remove_durably(const Segment& segment);
  Status drop_last_segment();
  // Before a truncation: undoes or finishes a replacement durably, since a crash must not bring back what the truncation removes.
  Status settle_replacement();
  Status rename_deleted(const Segment& segment, RemovedSegments& removed, bool with_snapshot = true);
  size_t expired_segments(WallTime now) const;
  std::string file_path(std::string_view name) const { return directory() + "/" + std::string(name); }

  Disk& disk_;
  const TopicPartition partition_;
  const std::shared_ptr<DirectoryHealth> health_;
  const uint64_t jitter_draw_;
  const bool is_elsewhere_;
  const std::shared_ptr<LogPlace> place_;

  // Guarded by the lock of the partition.
  LogConfigPtr config_;
  std::optional<PartitionMetadata> topic_;
  LogSegments segments_;
  ActiveSegment active_;  // the last of segments_
  LogEpochs epochs_;
  ProducerStates producers_;
  Offset producers_loaded_at_{0};  // the state of the producers below it comes from a snapshot
  UnsyncedChanges changes_;
  Offset log_start_{0};
  Offset high_watermark_{0};
  std::optional<Offset> first_dirty_;            // see CompactionView
  std::optional<SegmentReplacement> replacing_;  // begun and not finished: its files end in .swap
  bool replaced_are_retired_ = false;            // of replacing_
  std::optional<Offset> truncated_to_;           // see take_truncation()
  bool fenced_ = false;
  bool files_dirty_ = true;  // close() has to write the indexes of the active segment and a snapshot of the producers
};

}  // namespace quokka
