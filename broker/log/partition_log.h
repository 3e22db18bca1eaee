// The log of one partition with the lock that protects it. LogTable creates and keeps it; the
// replica of the partition (broker/replica/partition.h) uses the same lock for its own state.
#pragma once

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>

#include "broker/log/log.h"
#include "broker/log/replica_records.h"
#include "protocol/base/log_integrity.h"
#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"
#include "protocol/base/time.h"

namespace quokka {

inline ReplicaKey replica_key(Log& log) {
  return {log.files().partition(), log.topic().id().value_or(TopicId())};
}

// The records that this replica has acknowledged with acks=1 before they were replicated. It must
// keep a copy of those that it truncates or deletes above the high watermark.
struct UnreplicatedAcks {
  // Only the epoch is stored, so after a restart all records of that epoch count as acknowledged.
  static UnreplicatedAcks restored(LeaderEpoch epoch, const Log& log) {
    epoch = std::min(epoch, log.epochs().latest());
    if (epoch.value < 0) return {};
    return {epoch, log.reader().end_of_epoch(epoch).end_offset};
  }

  LeaderEpoch epoch;  // the latest leader epoch with such a record
  Offset end{0};
};

class PartitionLog {
 public:
  explicit PartitionLog(std::shared_ptr<Log> opened)
      : partition(opened->files().partition()),
        log(std::move(opened)),
        health_(with_own_count(log->files().health())) {
    log->attach(mutex, may_need_flush);
  }

  const std::shared_ptr<PartitionMutex> mutex = std::make_shared<PartitionMutex>();
  // The periodic flushes skip the log without taking its lock while this is false. They clear it
  // under the lock, when the log is fully flushed.
  const std::shared_ptr<std::atomic<bool>> may_need_flush = std::make_shared<std::atomic<bool>>();
  const TopicPartition partition;
  // The replica maintains it and reports it to the controller. Only a clean shutdown preserves
  // `intact`. LogUpkeep::store_record stores the other values.
  std::atomic<LogIntegrity> integrity{LogIntegrity::unverified};
  // A future log may replace it, see replace_log(). An operation must finish on the same Log object
  // on which it started.
  std::shared_ptr<Log> log GUARDED_BY(*mutex);
  // Group commit: a flush was requested and has not begun. It will include everything that is
  // appended until then.
  bool flush_wanted GUARDED_BY(*mutex) = false;
  // Set while the log is being replaced (log_moves.h). No flush starts, so the recovery point does
  // not advance.
  bool flushes_held GUARDED_BY(*mutex) = false;
  // Set while the cleaner works on the segments. The log is not replaced during that time.
  bool being_cleaned GUARDED_BY(*mutex) = false;
  MonoTime last_flush GUARDED_BY(*mutex);
  UnreplicatedAcks acks GUARDED_BY(*mutex);
  // Called after every flush, even a failed one, on the flushing thread and without the lock.
  std::function<void()> on_flushed GUARDED_BY(*mutex);
  // The number of times that a promotion has ended the mirroring into this log (MirrorLog::seal).
  std::atomic<uint32_t> seals{0};
  // Tiered storage sets it to truncate_remote_log(). Call a copy, on the pool and without the lock.
  using RemoteTruncation =
      std::function<Result<RemotePrefix>(LeaderEpoch, Offset, bool is_dry_run)>;
  RemoteTruncation truncate_remote GUARDED_BY(*mutex);

  // The facts that must survive a crash.
  ReplicaRecord record() const REQUIRES(*mutex) {
    const bool is_recreated = integrity == LogIntegrity::recreated;
    return {is_recreated ? LogIntegrity::recreated : LogIntegrity::unverified,
            log->compaction().purged().end(), Offset(-1), acks.epoch};
  }

  // Any thread. Returns the health of the log directory that currently holds the log.
  DirectoryHealthPtr health() const EXCLUDES(health_mutex_) {
    MutexLock lock(health_mutex_);
    return health_;
  }
  // Any thread. Registers an append with DiskActivity until the result is destroyed. Call it before
  // taking the partition lock, so that a hang is also detected while the append waits for the lock.
  [[nodiscard]] PendingOperations::Operation begin_append() const EXCLUDES(health_mutex_) {
    MutexLock lock(health_mutex_);
    return health_->activity().simple.begin();
  }
  // Returns the previous log.
  std::shared_ptr<Log> replace_log(std::shared_ptr<Log> by) REQUIRES(*mutex) {
    MutexLock lock(health_mutex_);
    health_->on_high_watermark_change();
    health_ = with_own_count(by->files().health());
    health_->on_high_watermark_change();
    by->attach(mutex, may_need_flush);
    return std::exchange(log, std::move(by));
  }

  // Any thread. Returns the disk under which an append is given to Loop::run_disk_work. It stays
  // the same until all queued appends have ended, so that they keep their order if the log moves.
  const void* queue_append() EXCLUDES(health_mutex_) {
    MutexLock lock(health_mutex_);
    if (queued_appends_++ == 0) append_disk_ = health_.get();
    return append_disk_;
  }
  void end_queued_appends(size_t count) EXCLUDES(health_mutex_) {
    MutexLock lock(health_mutex_);
    queued_appends_ -= count;
  }

  // Pool. Releases the lock until a flush ends or flushes_held is cleared. It may return early, so
  // the caller checks its condition again.
  void await_flush_event() REQUIRES(*mutex) { flush_event_.wait(*mutex); }
  // Must follow every LogFlusher::end_flush, and every reset of flushes_held.
  void notify_flush_event() { flush_event_.notify_all(); }

 private:
  std::condition_variable_any flush_event_;
  mutable Mutex health_mutex_;  // No other lock is taken under it.
  DirectoryHealthPtr health_ GUARDED_BY(health_mutex_);
  size_t queued_appends_ GUARDED_BY(health_mutex_) = 0;
  const void* append_disk_ GUARDED_BY(health_mutex_) = nullptr;
};
using PartitionLogPtr = std::shared_ptr<PartitionLog>;

}  // namespace quokka
