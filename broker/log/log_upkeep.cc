#include "broker/log/log_upkeep.h"

#include "broker/metrics/registry.h"
#include "protocol/base/log.h"

namespace quokka {

void LogUpkeep::flush_soon(PartitionLogPtr log) {
  scheduler_.run([this, log = std::move(log)] { (void)flush(log); });
}

void LogUpkeep::report_failures() {
  for (LogDirectory& directory : directories_) {
    if (!directory.take_failure()) continue;
    scheduler_.post([this, failed = logs_.describe_failure(directory)] {
      if (on_offline_) on_offline_(failed);
    });
  }
}

std::optional<LogUpkeep::Begun> LogUpkeep::begin_flush(const PartitionLogPtr& log) {
  MutexLock lock(*log->mutex);
  if (log->flushes_held) return std::nullopt;
  log->flush_wanted = false;
  log->last_flush = scheduler_.now();
  std::optional<Flush> flush = log->log->flusher().begin_flush();
  if (!flush) return std::nullopt;
  return Begun{log, log->log, *std::move(flush)};
}

Offset LogUpkeep::end_flush(Begun begun, const Status& status) {
  std::function<void()> on_flushed;
  Offset recovery_point;
  {
    MutexLock lock(*begun.log->mutex);
    begun.flushed->flusher().end_flush(std::move(begun.flush), status);
    recovery_point = begun.log->log->local().recovery_point();
    on_flushed = begun.log->on_flushed;
  }
  begun.log->notify_flush_event();
  if (on_flushed) on_flushed();
  return recovery_point;
}

Result<Offset> LogUpkeep::flush(const PartitionLogPtr& log) {
  std::optional<Begun> begun = begin_flush(log);
  if (!begun) {
    MutexLock lock(*log->mutex);
    if (!log->flushes_held && log->health()->offline())
      return Error{ErrorCode::KAFKA_STORAGE_ERROR, log->health()->reason()};
    return log->log->local().recovery_point();
  }
  const MonoTime began = scheduler_.now();
  const Status status = begun->flush.run();
  if (flush_times_ != nullptr) flush_times_->record(scheduler_.now() - began);
  const Offset recovery_point = end_flush(*std::move(begun), status);
  if (status) return recovery_point;
  report_failures();
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
}

void LogUpkeep::flush_logs(const LogDirectory& directory,
                           const std::vector<PartitionLogPtr>& logs) {
  std::vector<PartitionLogPtr> without_batches;
  for (const PartitionLogPtr& log : logs) {
    bool has_batches = false;
    {
      MutexLock lock(*log->mutex);
      has_batches = log->log->local().has_unsynced_batches();
    }
    if (!has_batches)
      without_batches.push_back(log);
    else if (!flush(log))
      return;
  }
  std::vector<Begun> begun;
  for (const PartitionLogPtr& log : without_batches)
    if (auto each = begin_flush(log)) begun.push_back(*std::move(each));
  std::vector<Flush*> flushes;
  for (Begun& each : begun) flushes.push_back(&each.flush);
  const std::vector<Status> results = Flush::run_all(disk_, directory.path(), flushes);
  for (size_t i = 0; i < begun.size(); ++i) end_flush(std::move(begun[i]), results[i]);
}

void LogUpkeep::hold_flushes(const PartitionLogPtr& log) {
  MutexLock lock(*log->mutex);
  log->flushes_held = true;
  while (log->log->flusher().flushing()) log->await_flush_event();
}

void LogUpkeep::release_flushes(const PartitionLogPtr& log) {
  std::function<void()> on_flushed;
  {
    MutexLock lock(*log->mutex);
    log->flushes_held = false;
    on_flushed = log->on_flushed;
  }
  log->notify_flush_event();
  (void)flush(log);
  if (on_flushed)
    on_flushed();  // even if nothing was flushed, because the log may have been replaced
}

Status LogUpkeep::finish_truncation(const PartitionLogPtr& log) {
  const auto failed = [&log](const Error& error) {
    // Fence the log, because a power failure could bring truncated records back under new ones.
    MutexLock lock(*log->mutex);
    log->log->fence();
    return error;
  };
  while (true) {
    if (auto flushed = flush(log); !flushed) return failed(flushed.error());
    MutexLock lock(*log->mutex);
    if (log->log->flusher().fully_flushed()) break;
    if (log->log->files().fenced())
      return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                   "the log of " + log->partition.str() + " is closed for changes"};
    // Another thread is flushing the log, or is moving it to another log directory.
    if (log->log->flusher().flushing() || log->flushes_held) log->await_flush_event();
  }
  if (auto status =
          logs_.write_checkpoint(logs_.directory_of(log->health()), Checkpoint::recovery_point);
      !status)
    return failed(status.error());
  // A truncation can lower the log start offset, and a stale one would hide records after a crash.
  if (auto status =
          logs_.write_checkpoint(logs_.directory_of(log->health()), Checkpoint::log_start);
      !status)
    return failed(status.error());
  // The records that will be appended at the truncated offsets must count as dirty.
  if (auto status = checkpoint_first_dirty(log); !status) return failed(status.error());
  return {};
}

Status LogUpkeep::checkpoint_first_dirty(const PartitionLogPtr& log) {
  return logs_.write_checkpoint(logs_.directory_of(log->health()), Checkpoint::first_dirty);
}

void LogUpkeep::renew_locks() {
  for (LogDirectory& directory : directories_)
    if (!directory.offline()) directory.renew_lock();
}

bool LogUpkeep::needs_flush(const PartitionLogPtr& log, bool by_time) const {
  MutexLock lock(*log->mutex);
  if (by_time && (scheduler_.now() - log->last_flush).to_millis() < log->log->config()->flush_ms)
    return false;
  return !log->log->flusher().fully_flushed();
}

void LogUpkeep::flush_due() {
  const auto logs = logs_.all();
  for (const PartitionLogPtr& log : *logs)
    if (needs_flush(log, true)) (void)flush(log);
}

void LogUpkeep::flush_all() {
  const auto logs = logs_.all();
  for (LogDirectory& directory : directories_) {
    if (directory.offline()) continue;
    std::vector<PartitionLogPtr> due;
    for (const PartitionLogPtr& log : *logs)
      if (logs_.is_in(*log, directory) && needs_flush(log, false)) due.push_back(log);
    flush_logs(directory, due);
    if (!due.empty() && recovery_points_ == RecoveryPoints::with_flush && !directory.offline())
      (void)logs_.write_checkpoint(directory, Checkpoint::recovery_point);
    if (directory.health()->take_wants_descriptors()) close_idle_segments();
  }
  report_failures();
}

void LogUpkeep::write_checkpoints(Checkpoint which) {
  for (LogDirectory& directory : directories_)
    if (!directory.offline()) (void)logs_.write_checkpoint(directory, which);
  report_failures();
}

// Closes the sealed segments that have not been read since the last call.
void LogUpkeep::close_idle_segments() {
  logs_.open_segments()->relieve_shortage();
  const auto logs = logs_.all();
  for (const PartitionLogPtr& each : *logs) {
    std::shared_ptr<const SegmentList> segments;
    {
      MutexLock lock(*each->mutex);
      segments = each->log->local().segments();
    }
    for (const SegmentPtr& segment : *segments) segment->drop_if_idle();
  }
}

void LogUpkeep::apply_retention(WallTime now) {
  const auto logs = logs_.all();
  for (LogDirectory& directory : directories_) {
    std::vector<PartitionLogPtr> here;
    bool has_risen = false;
    for (const PartitionLogPtr& each : *logs) {
      if (directory.offline() || !logs_.is_in(*each, directory)) continue;
      here.push_back(each);
      has_risen = raise_log_start(each, now) || has_risen;
    }
    if (has_risen && !logs_.write_checkpoint(directory, Checkpoint::log_start)) continue;
    for (const PartitionLogPtr& each : here) remove_expired_segments(each, now);
  }
  report_failures();
}

bool LogUpkeep::raise_log_start(const PartitionLogPtr& log, WallTime now) {
  std::shared_ptr<const SegmentList> segments;
  LogConfigPtr config;
  {
    MutexLock lock(*log->mutex);
    segments = log->log->local().segments();
    config = log->log->config();
  }
  // Time-based retention needs the timestamps of old segments. Reading them may block, so they are
  // loaded here, without the lock, for the segments that retention will examine.
  for (const SegmentPtr& segment : *segments) {
    if (!segment->sealed() || !config->cleanup_delete || config->retention_ms < 0) break;
    const auto largest = segment->largest_timestamp();
    if (!largest || (*largest >= 0 && now.ms - *largest <= config->retention_ms)) break;
  }
  for (const SegmentPtr& segment : *segments) segment->drop_if_idle();
  MutexLock lock(*log->mutex);
  return log->log->retention().raise_log_start_past_expired(now);
}

void LogUpkeep::remove_expired_segments(const PartitionLogPtr& log, WallTime now) {
  RemovedSegments removed;
  Offset log_start;
  LogConfigPtr config;
  {
    MutexLock lock(*log->mutex);
    config = log->log->config();
    if (auto applied = log->log->retention().apply(now); applied.ok())
      removed = *std::move(applied);
    log_start = log->log->log_start();
  }
  if (removed.segments > 0)
    log_info(
        "Deleted {} segments of {} with {} bytes because of retention; the log start offset is {} "
        "now",
        removed.segments, log->partition, removed.bytes, log_start);
  if (!removed.paths.empty())
    logs_.remove_later(std::move(removed.paths), Duration::millis(config->file_delete_delay_ms));
}

void LogUpkeep::expire_producers() {
  const auto logs = logs_.all();
  for (const PartitionLogPtr& each : *logs) {
    MutexLock lock(*each->mutex);
    each->log->retention().expire_producers(scheduler_.wall_now());
  }
}

}  // namespace quokka
