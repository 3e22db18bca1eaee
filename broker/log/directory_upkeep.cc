#include "broker/log/directory_upkeep.h"

#include <utility>

#include "protocol/base/log.h"

namespace quokka {

DirectoryUpkeep::DirectoryUpkeep(Disk& disk, LogScheduler& scheduler, LogTable& logs,
                                 LogDirectory& directory, Settings settings,
                                 std::function<void()> on_failure)
    : disk_(disk),
      scheduler_(scheduler),
      logs_(logs),
      directory_(directory),
      recovery_points_(settings.recovery_points),
      on_failure_(std::move(on_failure)),
      pool_(scheduler.pool(), settings.threads_max),
      flusher_(disk, scheduler, pool_, directory, on_failure_) {}

void DirectoryUpkeep::flush_all() {
  if (directory_.offline()) return;
  std::vector<PartitionLogPtr> due;
  const auto logs = logs_.all();
  for (const PartitionLogPtr& log : *logs) {
    if (!*log->may_need_flush || log->health() != directory_.health()) continue;
    MutexLock lock(*log->mutex);
    if (log->log->flusher().fully_flushed())
      *log->may_need_flush = false;
    else
      due.push_back(log);
  }
  if (!std::exchange(has_flushed_, false) && due.empty()) return;
  flusher_.flush_in_background(due, [this] {
    if (recovery_points_ == RecoveryPoints::with_flush)
      write_checkpoint(Checkpoint::recovery_point);
  });
}

void DirectoryUpkeep::flush_due() {
  if (directory_.offline()) return;
  std::vector<PartitionLogPtr> due;
  const MonoTime now = scheduler_.now();
  const auto logs = logs_.all();
  for (const PartitionLogPtr& log : *logs) {
    if (!*log->may_need_flush || log->health() != directory_.health()) continue;
    MutexLock lock(*log->mutex);
    const LogFlusher& flusher = log->log->flusher();
    const bool has_elapsed = (now - log->last_flush).to_millis() >= log->log->config()->flush_ms;
    if (has_elapsed ? !flusher.fully_flushed() : flusher.has_changed_files()) due.push_back(log);
  }
  if (due.empty()) return;
  has_flushed_ = true;
  flusher_.flush_in_background(due, [] {});
}

void DirectoryUpkeep::tend_descriptors() {
  if (directory_.offline()) return;
  directory_.renew_lock();
  if (directory_.offline()) return on_failure_();
  if (wants_descriptors_.exchange(false)) close_idle_segments();
}

void DirectoryUpkeep::close_idle_segments() {
  for (const PartitionLogPtr& each : logs_.all_in(directory_)) {
    std::shared_ptr<const SegmentList> segments;
    {
      MutexLock lock(*each->mutex);
      segments = each->log->local().segments();
    }
    for (const SegmentPtr& segment : *segments) segment->drop_if_idle();
  }
}

void DirectoryUpkeep::tend_space() {
  if (directory_.offline()) return;
  DirectorySpace& space = directory_.health()->space();
  space.probe(disk_);
  if (!is_full()) return;
  directory_.removals().remove_all(disk_);
  remove_expired(scheduler_.wall_now());
  directory_.removals().remove_all(disk_);
  space.measure(disk_);
}

void DirectoryUpkeep::write_checkpoint(Checkpoint which) {
  if (directory_.offline() || !logs_.write_checkpoint(directory_, which)) on_failure_();
}

// Collecting the offsets of 100,000 logs every few seconds would keep an idle broker busy.
void DirectoryUpkeep::checkpoint_high_watermarks() {
  const auto logs = logs_.all();
  const bool has_changed = directory_.health()->take_high_watermark_change() ||
                           checkpointed_logs_.lock() != logs || !logs_.futures().empty();
  if (directory_.offline()) return on_failure_();
  if (!has_changed) return;
  checkpointed_logs_.reset();
  if (!logs_.write_checkpoint(directory_, Checkpoint::high_watermark)) return on_failure_();
  checkpointed_logs_ = logs;
}

void DirectoryUpkeep::apply_retention(WallTime now) {
  remove_expired(now);
  close_idle_segments();
}

void DirectoryUpkeep::remove_expired(WallTime now) {
  std::vector<PartitionLogPtr> logs;
  for (const PartitionLogPtr& each : logs_.all_in(directory_)) {
    if (directory_.offline()) return on_failure_();
    if (raise_log_start(each, now)) logs.push_back(each);
  }
  if (logs.empty()) return;
  if (logs_.write_checkpoint(directory_, Checkpoint::log_start)) {
    for (const PartitionLogPtr& each : logs) remove_expired_segments(each, now, true);
  } else if (is_full()) {
    for (const PartitionLogPtr& each : logs)
      while (remove_expired_segments(each, now, false)) continue;
  }
  if (directory_.offline()) on_failure_();
}

bool DirectoryUpkeep::raise_log_start(const PartitionLogPtr& log, WallTime now) const {
  std::shared_ptr<const SegmentList> segments;
  LogConfigPtr config;
  {
    MutexLock lock(*log->mutex);
    // A config that turns tiering off may have waited for the DeletionHold.
    if (const TierMark& mark = log->log->tiering().mark(); mark.record())
      log->log->set_config(mark.wanted());
    segments = log->log->local().segments();
    config = log->log->config();
  }
  LogRetention::load_timestamps(*segments, *config, now);
  MutexLock lock(*log->mutex);
  // As in Kafka, DeleteRecords leaves the active segment, unless its space is needed.
  if (is_full()) (void)log->log->retention().roll_if_unreadable(now);
  return log->log->retention().raise_log_start_past_expired(now);
}

bool DirectoryUpkeep::remove_expired_segments(const PartitionLogPtr& log, WallTime now,
                                              bool is_checkpointed) {
  RemovedSegments removed;
  Offset log_start;
  LogConfigPtr config;
  {
    MutexLock lock(*log->mutex);
    config = log->log->config();
    LogRetention& retention = log->log->retention();
    auto applied = is_checkpointed ? retention.apply(now) : retention.remove_oldest_in_order(now);
    if (applied) removed = *std::move(applied);
    log_start = log->log->log_start();
  }
  if (removed.segments > 0)
    log_info(
        "Deleted {} segments of {} with {} bytes because of retention; the log start offset is {} "
        "now",
        removed.segments, log->partition, removed.bytes, log_start);
  if (!removed.paths.empty())
    logs_.remove_later(std::move(removed.paths), Duration::millis(config->file_delete_delay_ms));
  return removed.segments > 0;
}

void DirectoryUpkeep::expire_producers() {
  for (const PartitionLogPtr& each : logs_.all_in(directory_)) {
    MutexLock lock(*each->mutex);
    each->log->retention().expire_producers(scheduler_.wall_now());
  }
}

}  // namespace quokka
