#include "broker/log/log_upkeep.h"

#include <algorithm>

#include "broker/log/directory_upkeep.h"
#include "broker/log/gap_evidence.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

// The loader leaves kReindexingFile if the disk is full. Call it when the log is fully flushed.
Status finish_reindexing(const PartitionLogPtr& log, LogDirectory& directory) {
  MutexLock lock(*log->mutex);
  if (!log->log->truncation().awaits_sync() || log->log->files().fenced()) return {};
  const LogFiles& files = log->log->files();
  const Status status =
      log->mutex->while_blocking([&] { return end_reindexing(files.disk(), files.directory()); });
  if (status) return {};
  directory.on_error(status.error());
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
}

}  // namespace

LogUpkeep::LogUpkeep(Disk& disk, LogScheduler& scheduler, LogTable& logs,
                     RecoveryPoints recovery_points)
    : disk_(disk), scheduler_(scheduler), logs_(logs), recovery_points_(recovery_points) {}

LogUpkeep::~LogUpkeep() = default;

void LogUpkeep::add(LogDirectory& directory, size_t threads_max) {
  directories_.push_back(std::make_unique<DirectoryUpkeep>(
      disk_, scheduler_, logs_, directory, DirectoryUpkeep::Settings{threads_max, recovery_points_},
      [this] { report_failures(); }));
}

DirectoryUpkeep& LogUpkeep::of(const DirectoryHealthPtr& health) const {
  const auto found = std::ranges::find_if(
      directories_, [&](const auto& each) { return each->directory().health() == health; });
  QUOKKA_CHECK(found != directories_.end(), "the log is in none of log.dirs");
  return **found;
}

void LogUpkeep::time_flushes(Timing& times) {
  for (const auto& each : directories_) each->flusher().time_flushes(times);
}

void LogUpkeep::flush_soon(PartitionLogPtr log) {
  DirectoryFlusher& flusher = of(log->health()).flusher();
  flusher.flush_soon(std::move(log));
}

void LogUpkeep::report_failures() {
  for (const auto& each : directories_) {
    if (!each->directory().take_failure()) continue;
    scheduler_.post([this, failed = logs_.describe_failure(each->directory())] {
      if (on_offline_) on_offline_(failed);
    });
  }
}

Result<Offset> LogUpkeep::flush(const PartitionLogPtr& log) {
  return of(log->health()).flusher().flush(log);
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
  uint64_t failed_before = 0;
  {
    MutexLock lock(*log->mutex);
    failed_before = log->log->truncation().failed_syncs();
  }
  const Status status = sync_truncation(log);
  MutexLock lock(*log->mutex);
  if (status)
    log->log->truncation().on_synced(failed_before);
  else if (guard_on("S3"))
    log->log->truncation().on_sync_failed();
  if (!status) log->health()->want_truncations_synced();
  return status;
}

Status LogUpkeep::sync_truncation(const PartitionLogPtr& log) {
  while (true) {
    if (auto flushed = flush(log); !flushed) return flushed.error();
    MutexLock lock(*log->mutex);
    if (log->log->flusher().fully_flushed()) break;
    if (log->log->files().fenced())
      return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                   "the log of " + log->partition.str() + " is closed for changes"};
    // Another thread is flushing the log, or is moving it to another log directory.
    if (log->log->flusher().flushing() || log->flushes_held) log->await_flush_event();
  }
  if (auto status = finish_reindexing(log, logs_.directory_of(log->health())); !status)
    return status;
  // A truncation can lower the log start offset, and a stale one would hide records after a crash.
  // The records that will be appended at the truncated offsets must count as dirty.
  for (const Checkpoint which :
       {Checkpoint::recovery_point, Checkpoint::log_start, Checkpoint::first_dirty})
    if (auto status = logs_.write_checkpoint(logs_.directory_of(log->health()), which); !status)
      return status;
  return store_record(log);
}

std::pair<LogDirectory*, ReplicaKey> LogUpkeep::update_record(const PartitionLogPtr& log) {
  StateLock lock(*log->mutex);
  LogDirectory& directory = logs_.directory_of(log->health());
  const ReplicaKey key = replica_key(*log->log);
  // The key of a deleted log may belong to its successor by now.
  if (!log->log->files().fenced()) directory.replicas().set(key, log->record());
  return {&directory, key};
}

Status LogUpkeep::store_record(const PartitionLogPtr& log) {
  const auto [directory, key] = update_record(log);
  return directory->replicas().sync(key);
}

void LogUpkeep::store_record_soon(const PartitionLogPtr& log) {
  const auto [directory, key] = update_record(log);
  if (directory->replicas().is_durable(key) || directory->health()->hangs()) return;
  scheduler_.post([&upkeep = of(directory->health())] {
    upkeep.directory().replicas().sync_soon(upkeep.pool());
  });
}

void LogUpkeep::store_record_then(const PartitionLogPtr& log, Task done) {
  const LogDirectory* directory = update_record(log).first;
  scheduler_.post([&upkeep = of(directory->health()), done = std::move(done)]() mutable {
    // Clients wait for this write, so the disk counts as hung if it does not end.
    auto pending = upkeep.directory().health()->activity().compound.begin();
    upkeep.directory().replicas().sync_soon(
        upkeep.pool(),
        [pending = std::move(pending), done = std::move(done)](const Status&) mutable { done(); });
  });
}

void LogUpkeep::retry_truncations(const LogDirectory& directory) {
  if (directory.offline() || !directory.health()->take_wants_truncations_synced()) return;
  for (const PartitionLogPtr& log : logs_.all_in(directory)) {
    {
      MutexLock lock(*log->mutex);
      if (!log->log->truncation().awaits_sync() || log->log->files().fenced()) continue;
    }
    if (!finish_truncation(log)) return;
  }
}

Status LogUpkeep::record_purge(const PartitionLogPtr& log, Offset end) {
  {
    StateLock lock(*log->mutex);
    log->log->compaction().purged().raise_end(end);
  }
  return store_record(log);
}

Status LogUpkeep::checkpoint_first_dirty(const PartitionLogPtr& log) {
  return logs_.write_checkpoint(logs_.directory_of(log->health()), Checkpoint::first_dirty);
}

void LogUpkeep::give_back_descriptors() {
  bool is_short = false;
  for (const auto& each : directories_)
    is_short = each->directory().health()->take_wants_descriptors() || is_short;
  if (!is_short) return;
  for (const auto& each : directories_) each->want_descriptors();
  logs_.open_segments()->relieve_shortage();
}

void LogUpkeep::flush_all() {
  for (const auto& each : directories_) each->flush_all();
  report_failures();
}

void LogUpkeep::write_checkpoints(Checkpoint which) {
  for (const auto& each : directories_) each->write_checkpoint(which);
}

void LogUpkeep::apply_retention(WallTime now) {
  for (const auto& each : directories_) each->apply_retention(now);
}

}  // namespace quokka
