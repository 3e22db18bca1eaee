#include "broker/log/directory_flusher.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/metrics/registry.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// A background flush syncs fewer logs than this one after another, which disturbs appends least.
constexpr size_t kManyLogsFrom = 8;

void start_writeback_of(const PartitionLogPtr& log) {
  std::shared_ptr<File> file;
  {
    MutexLock lock(*log->mutex);
    file = log->log->local().active().file();
  }
  file->start_writeback(0, 0);  // A length of 0 reaches the end of the file.
}

}  // namespace

DirectoryFlusher::DirectoryFlusher(Disk& disk, LogScheduler& scheduler, BoundedPool& pool,
                                   LogDirectory& directory, std::function<void()> on_failure)
    : disk_(disk),
      scheduler_(scheduler),
      pool_(pool),
      directory_(directory),
      on_failure_(std::move(on_failure)),
      queue_(pool.threads_max()) {}

void DirectoryFlusher::open() {
  Status status = group_commit_sync_.open(disk_, directory_.path());
  if (status) status = background_sync_.open(disk_, directory_.path());
  if (status)
    log_info("Flushing the logs in {} with one syncfs whenever that is faster than fdatasync",
             directory_.path());
  else
    log_info("Flushing each log in {} with fdatasync: {}", directory_.path(),
             status.error().message);
}

std::optional<DirectoryFlusher::Begun> DirectoryFlusher::begin_flush(const PartitionLogPtr& log) {
  MutexLock lock(*log->mutex);
  if (log->flushes_held) return std::nullopt;
  log->flush_wanted = false;
  log->last_flush = scheduler_.now();
  std::optional<Flush> flush = log->log->flusher().begin_flush();
  if (!flush) return std::nullopt;
  // The log may have moved to another log directory while it was waiting.
  if (log->log->files().health() != directory_.health()) flush->set_elsewhere();
  const bool is_durable = log->log->config()->durable();
  DiskActivity& activity = log->log->files().health()->activity();
  return Begun{log, log->log, *std::move(flush), is_durable,
               is_durable ? activity.compound.begin() : nullptr};
}

Offset DirectoryFlusher::end_flush(Begun begun, const Status& status) {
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

Result<Offset> DirectoryFlusher::flush_alone(const PartitionLogPtr& log, SharedSync* costs) {
  std::optional<Begun> begun = begin_flush(log);
  if (!begun) {
    MutexLock lock(*log->mutex);
    if (!log->flushes_held && log->health()->offline())
      return Error{ErrorCode::KAFKA_STORAGE_ERROR, log->health()->reason()};
    return log->log->local().recovery_point();
  }
  const MonoTime began = scheduler_.now();
  if (begun->is_durable && !begun->flush.has_files_to_write()) begun->pending = log->begin_append();
  const Status status = begun->flush.run();
  const Duration took = scheduler_.now() - began;
  if (flush_times_ != nullptr) flush_times_->record(took);
  if (costs != nullptr) costs->on_separate_sync(took);
  const Offset recovery_point = end_flush(*std::move(begun), status);
  if (status) return recovery_point;
  on_failure_();
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
}

std::vector<DirectoryFlusher::Begun> DirectoryFlusher::sync_together(
    std::vector<PartitionLogPtr> logs, SharedSync& shared) {
  if (shared.needs_sample()) {
    (void)flush_alone(logs.back(), &shared);
    logs.pop_back();
  }
  std::vector<Begun> sharing;
  std::vector<Begun> unfinished;
  for (const PartitionLogPtr& log : logs) {
    if (auto begun = begin_flush(log))
      (begun->flush.is_elsewhere() ? unfinished : sharing).push_back(*std::move(begun));
  }
  if (sharing.empty()) return unfinished;
  const MonoTime began = scheduler_.now();
  const Status status = shared.sync(sharing.size());
  const Duration took = scheduler_.now() - began;
  for (Begun& each : sharing) {
    if (flush_times_ != nullptr) flush_times_->record(took);
    if (status) each.flush.on_file_system_synced();
    if (status && each.flush.has_files_to_write())
      unfinished.push_back(std::move(each));
    else
      end_flush(std::move(each), status);
  }
  if (!status) on_failure_();
  return unfinished;
}

void DirectoryFlusher::finish_flushes(std::vector<Begun> begun) {
  std::vector<Flush*> flushes;
  flushes.reserve(begun.size());
  for (Begun& each : begun) flushes.push_back(&each.flush);
  const std::vector<Status> results = Flush::run_all(disk_, directory_.path(), flushes);
  for (size_t i = 0; i < begun.size(); ++i) end_flush(std::move(begun[i]), results[i]);
  if (std::ranges::any_of(results, [](const Status& each) { return !each.ok(); })) on_failure_();
}

void DirectoryFlusher::flush_in_background(const std::vector<PartitionLogPtr>& logs, Task done) {
  std::vector<PartitionLogPtr> with_batches;
  std::vector<PartitionLogPtr> without_batches;
  for (const PartitionLogPtr& log : logs) {
    bool has_batches = false;
    bool is_durable = false;
    {
      MutexLock lock(*log->mutex);
      if (log->flush_wanted) continue;  // The group commit is about to take it.
      has_batches = log->log->local().has_unsynced_batches();
      is_durable = log->log->config()->durable();
    }
    // Producers wait for a durable log, so it must not be tied up in the flush of many others.
    if (has_batches && is_durable)
      (void)flush(log);
    else
      (has_batches ? with_batches : without_batches).push_back(log);
  }
  std::vector<Begun> unfinished;
  if (with_batches.size() >= kManyLogsFrom && background_sync_.is_favored())
    unfinished = sync_together(std::exchange(with_batches, {}), background_sync_);
  for (const PartitionLogPtr& log : without_batches)
    if (auto begun = begin_flush(log)) unfinished.push_back(*std::move(begun));
  finish_flushes(std::move(unfinished));
  flush_overlapping(std::move(with_batches), std::move(done));
}

void DirectoryFlusher::flush_overlapping(std::vector<PartitionLogPtr> logs, Task done) {
  if (logs.empty()) return done();
  struct Round {
    std::vector<PartitionLogPtr> logs;
    Task done;
    std::atomic<size_t> started{0};
    std::atomic<size_t> finished{0};
  };
  const auto round = std::make_shared<Round>();
  round->logs = std::move(logs);
  round->done = std::move(done);
  const auto work = [this, round] {
    for (size_t i = round->started++; i < round->logs.size(); i = round->started++) {
      (void)flush_alone(round->logs[i], &background_sync_);
      if (++round->finished == round->logs.size()) round->done();
    }
  };
  if (round->logs.size() >= kManyLogsFrom) {
    // The disk gets all writes at once, and one journal commit can serve many of the fsyncs.
    for (const PartitionLogPtr& log : round->logs) start_writeback_of(log);
    // Half of the threads remain for group commit and checkpoints.
    for (size_t i = 1; i < pool_.threads_max() / 2; ++i) pool_.run(work);
  }
  work();
}

void DirectoryFlusher::flush_soon(PartitionLogPtr log) {
  bool is_durable = false;
  {
    const StateLock lock(*log->mutex);
    is_durable = log->log->config()->durable();
  }
  {
    MutexLock lock(mutex_);
    if (is_durable && !queue_wait_) queue_wait_ = directory_.health()->activity().compound.begin();
    queue_.add(std::move(log), scheduler_.now());
  }
  start_workers();
}

bool DirectoryFlusher::group_commit_shares() {
  {
    MutexLock lock(mutex_);
    if (!queue_.is_crowded(scheduler_.now())) return false;
  }
  return group_commit_sync_.is_favored();
}

void DirectoryFlusher::start_workers() {
  const bool shares = group_commit_shares();
  size_t workers = 0;
  {
    MutexLock lock(mutex_);
    while (queue_.claim_worker(shares)) ++workers;
  }
  for (; workers > 0; --workers) pool_.run([this] { commit_waiting_logs(); });
}

void DirectoryFlusher::commit_waiting_logs() {
  const bool shares = group_commit_shares();
  std::vector<PartitionLogPtr> logs;
  {
    MutexLock lock(mutex_);
    logs = queue_.take(shares);
    if (!queue_.has_waiting())
      queue_wait_.reset();
    else if (queue_wait_ && !logs.empty())
      queue_wait_ = directory_.health()->activity().compound.begin();
  }
  const size_t count = logs.size();
  if (count == 0) return;
  std::vector<Begun> unfinished;
  if (count == 1)
    (void)flush_alone(logs.front(), &group_commit_sync_);
  else
    unfinished = sync_together(std::move(logs), group_commit_sync_);
  {
    MutexLock lock(mutex_);
    queue_.on_synced(count);
  }
  // The next round starts before the indexes of a rolled segment are written. It is a new task, so
  // that the directory's periodic work gets its turn.
  start_workers();
  if (!unfinished.empty()) finish_flushes(std::move(unfinished));
}

}  // namespace quokka
