// The log of one partition, in Kafka's files. Log appends batches, and keeps the segments, the leader epochs and the producer state consistent with
// them. Reading, truncation, retention, the compaction hand-over and flushing are classes of their own, which Log owns and hands out.
//
// PartitionLog owns the Log. Neither Log nor its parts have a lock: the caller holds the partition lock (PartitionLog::mutex), and uses a part only
// while it holds that lock. The methods of Log touch at most the page cache. LogFiles describes what happens after an I/O error.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "broker/epochs/leader_epochs.h"
#include "broker/log/append_run.h"
#include "broker/log/directory_health.h"
#include "broker/log/local_log.h"
#include "broker/log/log_compaction.h"
#include "broker/log/log_config.h"
#include "broker/log/log_epochs.h"
#include "broker/log/log_files.h"
#include "broker/log/log_flusher.h"
#include "broker/log/log_offsets.h"
#include "broker/log/log_reader.h"
#include "broker/log/log_retention.h"
#include "broker/log/log_tiering.h"
#include "broker/log/log_topic.h"
#include "broker/log/log_truncation.h"
#include "broker/log/producer_recovery.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/records/validate.h"

namespace quokka {

struct AppendResult {
  Offset base_offset;             // of the first batch; of the batch appended before if duplicate, or -1 if that is no longer known
  Offset last_offset;
  int64_t log_append_time = -1;   // ms; -1 unless the topic's timestamps are append times (of a duplicate: the timestamp of the original)
  Offset log_start;
  Offset log_end;
  bool duplicate = false;         // nothing was written: the batch was in the log
  bool rolled = false;            // a new segment began, so a flush is due (LogUpkeep does it within a second)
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

  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;
  ~Log();

  // --- Parts
  const LogFiles& files() const { return files_; }
  const LocalLog& local() const { return local_; }
  const LogReader& reader() const { return reader_; }
  LogTruncation& truncation() { return truncation_; }
  LogRetention& retention() { return retention_; }
  LogCompaction& compaction() { return compaction_; }
  const LogCompaction& compaction() const { return compaction_; }
  LogTiering& tiering() { return tiering_; }
  LogFlusher& flusher() { return flusher_; }
  LogTopic& topic() { return topic_; }

  // --- State
  // The first offset that clients may read. The local log start offset, at which the local segments begin, is local().start_offset().
  Offset log_start() const { return offsets_.log_start(); }
  Offset log_end() const { return local_.end_offset(); }
  Offset high_watermark() const { return offsets_.high_watermark(); }
  // Called by the replica. The value is kept within [log_start, log_end].
  void set_high_watermark(Offset high_watermark) { offsets_.set_high_watermark(high_watermark); }
  // All transactions below it are committed or aborted. Never above the high watermark.
  Offset last_stable_offset() const { return offsets_.last_stable_offset(); }
  const LeaderEpochs& epochs() const { return epochs_.all(); }
  const ProducerStates& producers() const { return producers_; }
  // It differs from the argument of set_config() while TierMark suspends deletions.
  const LogConfigPtr& config() const { return config_; }
  void set_config(LogConfigPtr config);
  // Refuses further appends, because the partition is deleted or the directory has failed.
  void fence() { files_.fence(); }
  // Refuses appends that are still queued when the broker stops. Unlike fence(), it allows the last flush.
  void end_appends() { has_ended_appends_ = true; }
  // `mutex` is the partition lock, whose readers the log admits while it waits for the disk. For
  // `flush_signal`, see UnsyncedChanges::set_signal.
  void attach(std::shared_ptr<PartitionMutex> mutex, std::shared_ptr<std::atomic<bool>> flush_signal) {
    files_.set_mutex(std::move(mutex));
    local_.changes().set_signal(std::move(flush_signal));
  }

  // --- Append
  // `batch` was validated outside the lock (validate_append). Its offsets and its leader epoch are set in place, and its bytes are written unchanged.
  // Errors: RECORD_LIST_TOO_LARGE, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, TRANSACTION_COORDINATOR_FENCED,
  // CORRUPT_MESSAGE (nothing was written), KAFKA_STORAGE_ERROR.
  // Batches that are written together are added to the same run, and write() follows before the lock is released. If it fails, the batches at and
  // above log_end() are not known to be written.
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
  void assign_epoch(LeaderEpoch epoch);
  // The log follows a leader of `epoch` from now on. Higher epochs in the log come from a flipped bit, or from before ZooKeeper was rebuilt and
  // epochs began again. The leader does not know them, so they are forgotten. Their batches stay. Returns true if there were any.
  bool follow_epoch(LeaderEpoch epoch) { return epochs_.follow(epoch); }
  // Begins a new segment unless the active one is empty.
  Status roll(WallTime now);

  // --- For a copy of a log in another directory (log_moves.h)
  // The log goes on at `offset`, because the original has nothing between its last batch and there.
  Status skip_to(Offset offset, WallTime now);
  // This log has the batches of `original` and takes its place: all that is known beside them is handed over. Nobody uses the original any more.
  void take_over(Log& original);

 private:
  friend class LogLoader;

  Log(Disk& disk, Opening opening);
  Status refuse_append() const;
  // True if a new segment must begin before these batches are written.
  bool must_roll(const AppendRun::Extent& extent, WallTime now) const;
  // Begins a new segment if this one has no room for the run and the batch. Returns whether it did.
  Result<bool> make_room(const BatchView& batch, Offset base, Offset last, WallTime now, AppendRun& run);
  Status write_parts(std::span<const Bytes> parts, WallTime now);
  // Makes kGapsFile durable.
  Status mark_gaps();
  Error undo_write(const Error& error);
  // `behind`: the epoch of the next batch of the same append; -1 if there is none.
  void note_batch(const BatchView& batch, LeaderEpoch behind);

  // Each part holds references to members above it.
  const uint64_t jitter_draw_;
  bool has_ended_appends_ = false;
  bool has_marked_gaps_ = false;  // by this process, because an earlier one may have missed the fsync
  LogConfigPtr config_;
  LogFiles files_;
  LocalLog local_{files_, config_};
  LogEpochs epochs_{local_.changes()};
  ProducerStates producers_;
  LogOffsets offsets_{files_, local_, epochs_, producers_};
  LogTopic topic_{files_, local_.changes()};
  TierMark tier_mark_{local_.changes()};
  ProducerRecovery producer_recovery_{files_, local_, offsets_, producers_};
  LogCompaction compaction_{files_, local_, offsets_, config_};
  LogTruncation truncation_{files_, local_, offsets_, epochs_, producer_recovery_, compaction_};
  LogRetention retention_{files_, local_, offsets_, producers_, compaction_, tier_mark_, config_};
  LogTiering tiering_{files_, local_, compaction_, tier_mark_};
  LogFlusher flusher_{files_, local_, epochs_, producers_, topic_, tier_mark_};
  LogReader reader_{files_, local_, offsets_, epochs_};
};

// Pool. Opens the log in the directory, or creates its first segment in an empty one. An incomplete end is truncated to the last valid batch.
// Missing or damaged indexes are rebuilt, and the producer state is restored from snapshots and batches (LogLoader).
Result<std::unique_ptr<Log>> open_log(Disk& disk, Log::Opening opening, Log::Recovery* recovery = nullptr);

}  // namespace quokka
