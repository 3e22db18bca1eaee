#include "broker/log/log_moves.h"

#include <algorithm>
#include <utility>

#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

namespace {

constexpr Duration kIoPauseMax = Duration::seconds(1);  // then the rate is checked again
constexpr Duration kLater = Duration::millis(500);      // the wait for the cleaner, or for space
constexpr Duration kAfterFailure = Duration::seconds(30);
constexpr int kLastSteps = 16;

}  // namespace

// --- Scheduling of moves

void LogMoves::resume() {
  for (const FutureLogPtr& future : ports_.logs.futures()) {
    const PartitionLogPtr original = ports_.logs.find(future->partition);
    if (!original) continue;  // LogTable::create uses the copy
    log_info("Resuming the move of {} from {} to {}, which was unfinished at the last shutdown",
             future->partition, original->health()->path(), future->health->path());
    enqueue(std::make_shared<Move>(original, future));
  }
}

Status LogMoves::move(const PartitionLogPtr& log, const std::string& directory) {
  const auto wanted = std::find_if(ports_.directories.begin(), ports_.directories.end(),
                                   [&](const auto& each) { return each.path() == directory; });
  if (wanted == ports_.directories.end())
    return Error{ErrorCode::LOG_DIR_NOT_FOUND, directory + " is not one of log.dirs"};
  if (const FutureLogPtr future = ports_.logs.find_future(log->partition);
      future && future->health->path() != directory) {
    log_info("The move of {} to {} was ended, because it is to be in {}", log->partition,
             future->health->path(), directory);
    ports_.logs.give_up_future(log->partition);
  }
  {
    // A copy that was abandoned too late replaces the log under this lock.
    StateLock lock(*log->mutex);
    if (log->log->files().health() == wanted->health()) return {};
  }
  if (ports_.logs.find_future(log->partition)) return {};
  for (const LogDirectory& each : ports_.directories)
    if (each.offline())
      return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                   log->partition.str() + " is not moved while log directory " + each.path() +
                       " is offline: correct the cause, or take it out of log.dirs, and restart "
                       "this broker"};
  if (wanted->health()->space().level() != SpaceLevel::ample)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "log directory " + directory + " is full"};
  auto future = ports_.logs.create_future(log, *wanted);
  if (!future) return future.error();
  log_info("Moving {} from {} to {}", log->partition, log->health()->path(), directory);
  enqueue(std::make_shared<Move>(log, *std::move(future)));
  return {};
}

void LogMoves::enqueue(MovePtr move) {
  {
    MutexLock lock(mutex_);
    waiting_.push_back(std::move(move));
  }
  begin_next();
}

void LogMoves::begin_next() {
  MovePtr next;
  {
    MutexLock lock(mutex_);
    if (running_ >= threads_ || waiting_.empty()) return;
    ++running_;
    next = std::move(waiting_.front());
    waiting_.pop_front();
  }
  continue_with(std::move(next), {});
}

void LogMoves::continue_with(MovePtr move, Duration pause) {
  Task next = [this, move = std::move(move)] { step(move); };
  if (pause.us > 0)
    ports_.scheduler.run_after(pause, std::move(next));
  else
    ports_.scheduler.run(std::move(next));
}

void LogMoves::end(const MovePtr& move, Duration again_after) {
  {
    MutexLock lock(mutex_);
    --running_;
  }
  begin_next();
  if (again_after.us > 0) ports_.scheduler.run_after(again_after, [this, move] { enqueue(move); });
}

Duration LogMoves::io_pause() const {
  MutexLock lock(mutex_);
  if (bytes_per_second_ <= 0) return kIoPauseMax;
  return std::min(io_free_at_ - ports_.scheduler.now(), kIoPauseMax);
}

void LogMoves::count_io(int64_t bytes) {
  MutexLock lock(mutex_);
  const bool is_for_balancer = bytes_per_second_ == INT64_MAX && balancer_bytes_per_second_ > 0;
  const int64_t rate = is_for_balancer ? balancer_bytes_per_second_ : bytes_per_second_;
  const double seconds =
      static_cast<double>(bytes) / static_cast<double>(std::max<int64_t>(rate, 1));
  io_free_at_ = std::max(io_free_at_, ports_.scheduler.now()) +
                Duration::micros(static_cast<int64_t>(seconds * 1e6));
}

void LogMoves::set_rate(int64_t bytes_per_second) {
  MutexLock lock(mutex_);
  if (bytes_per_second == bytes_per_second_) return;
  bytes_per_second_ = bytes_per_second;
  io_free_at_ = ports_.scheduler.now();
  if (bytes_per_second_ <= 0)
    log_warn(
        "No replica moves between log directories while "
        "replica.alter.log.dirs.io.max.bytes.per.second is {}",
        bytes_per_second_);
}

void LogMoves::set_balancer_rate(int64_t bytes_per_second) {
  MutexLock lock(mutex_);
  if (std::exchange(balancer_bytes_per_second_, bytes_per_second) != bytes_per_second)
    io_free_at_ = ports_.scheduler.now();
}

void LogMoves::step(const MovePtr& move) {
  if (const Duration pause = io_pause(); pause.us > 0) return continue_with(move, pause);
  if (!move->future->begin_work()) return end(move, {});  // abandoned, or shutting down
  const Result<Outcome> outcome = work(*move);
  count_io(move->copying.take_copied_bytes());
  if (move->future->end_work()) {
    ports_.logs.remove_files(*move->future);
    return end(move, {});
  }
  if (!outcome) return on_failure(move, outcome.error());
  if (*outcome == Outcome::going_on) return continue_with(move, {});
  if (*outcome == Outcome::done) ports_.logs.forget_future(move->future);
  end(move, *outcome == Outcome::later ? kLater : Duration());
}

void LogMoves::on_failure(const MovePtr& move, const Error& error) {
  const std::string from = move->original->health()->path(), to = move->future->health->path();
  if (move->future->health->offline()) {
    log_error("Stopped moving {} from {} to {}, which is offline: {}", move->original->partition,
              from, to, error.message);
    ports_.logs.forget_future(move->future);
    ports_.upkeep.report_failures();
    return end(move, {});
  }
  if (move->original->health()->offline()) {
    // Keep the copy, because it may hold the only remaining records (see LogTable::create).
    log_error("Stopped moving {} from {}, which is offline, to {}", move->original->partition, from,
              to);
    return end(move, {});
  }
  log_warn("Failed to move {} from {} to {}. Retrying in {} s. Cause: {}",
           move->original->partition, from, to, kAfterFailure.to_millis() / 1000, error.message);
  end(move, kAfterFailure);
}

void LogMoves::collect(MetricSink& sink) const {
  int64_t lag_max = 0;
  for (const FutureLogPtr& future : ports_.logs.futures()) {
    const PartitionLogPtr original = ports_.logs.find(future->partition);
    if (!original) continue;
    StateLock lock(*original->mutex);
    lag_max = std::max<int64_t>(lag_max, original->log->log_end() - future->view().log_end);
  }
  sink.gauge("kafka_server_ReplicaAlterLogDirsManager", "MaxLag",
             {{"clientId", "ReplicaAlterLogDirs"}}, static_cast<double>(lag_max));
}

// --- One move

Result<LogMoves::Outcome> LogMoves::work(Move& move) {
  if (move.future->health->space().level() != SpaceLevel::ample) return Outcome::later;
  const auto copied = move.copying.step(ports_.scheduler.wall_now());
  if (!copied) return copied.error();
  if (*copied == LogCopy::Outcome::truncated)
    if (auto status = settle_truncation(move); !status) return status.error();
  if (move.copying.wants_flush())
    if (auto status = move.copying.flush(); !status) return status.error();
  return *copied == LogCopy::Outcome::caught_up ? take_place(move) : Outcome::going_on;
}

// Makes a truncation of the copy durable. Otherwise a power failure could bring the truncated
// records back below the recovery point, where recovery trusts them.
Status LogMoves::settle_truncation(Move& move) {
  if (auto status = move.copying.flush(); !status) return status;
  move.future->update_view();
  return ports_.logs.write_checkpoint(ports_.logs.directory_of(move.future->health),
                                      Checkpoint::recovery_point);
}

Result<LogMoves::Outcome> LogMoves::take_place(Move& move) {
  {
    MutexLock lock(*move.original->mutex);
    if (move.original->being_cleaned) return Outcome::later;
  }
  if (auto status = prepare(move); !status) return status.error();
  // Freeze the recovery point of the original, so that the copy can be fsynced at least as far.
  ports_.upkeep.hold_flushes(move.original);
  const auto replaced = replace(move);
  Status synced;
  if (replaced && *replaced && guard_on("H70 d"))
    synced = ports_.disk.sync_directory(move.future->health->path());
  if (!synced) (void)fail(move.future->health, synced.error());
  ports_.upkeep.release_flushes(move.original);
  if (!replaced) {
    if (move.future->health->offline()) note_that_original_stays(move);
    return replaced.error();
  }
  if (!*replaced) return Outcome::going_on;
  if (synced) finish(move, **replaced);
  return Outcome::done;
}

namespace {

// Puts the record of `original` into the table of its copy, and returns true if it is durable
// there. The copy has an earlier topic id if that was replaced during the move.
bool copy_replica_record(const PartitionLog& original, Log& copy, ReplicaFile& records)
    REQUIRES(*original.mutex) {
  const ReplicaKey key = replica_key(*original.log), of_copy = replica_key(copy);
  if (!of_copy.topic_id.is_zero()) records.set(of_copy, original.record());
  records.set(key, original.record());
  return records.is_durable(key) && records.is_durable(of_copy);
}

}  // namespace

// Does the slow parts of the replacement in advance, while the original is still being flushed.
Status LogMoves::prepare(Move& move) {
  if (auto status = move.copying.flush(); !status) return status;
  ReplicaFile& records = ports_.logs.directory_of(move.future->health).replicas();
  ReplicaKey key;
  std::string original;
  {
    MutexLock lock(*move.original->mutex);
    original = move.original->log->files().directory();
    move.future->log().compaction().purged() = move.original->log->compaction().purged();
    copy_replica_record(*move.original, move.future->log(), records);
    key = replica_key(*move.original->log);
  }
  if (auto status = records.sync(replica_key(move.future->log())); !status) return status;
  if (auto status = records.sync(key); !status || move.is_prepared) return status;
  // If the original once replaced another log, remove its marker file first. Otherwise the two logs
  // could name each other as replaced.
  const std::string file = "/" + std::string(kReplacedDirectories);
  Status status = ports_.disk.remove(original + file);
  if (status) status = ports_.disk.sync_directory(original);
  if (!status) return fail(move.original->health(), status.error());
  status = ports_.disk.replace_file(move.future->log().files().directory() + file,
                                    bytes_of(original + "\n"));
  if (!status) return fail(move.future->health, status.error());
  move.future->update_view();
  for (const Checkpoint which : kRunningCheckpoints)
    if (status = ports_.logs.write_checkpoint(ports_.logs.directory_of(move.future->health), which);
        !status)
      return status;
  move.is_prepared = true;
  return {};
}

Status LogMoves::fail(const DirectoryHealthPtr& directory, const Error& error) {
  ports_.logs.directory_of(directory).on_error(error);
  return error;
}

// The copy's marker file names the original as replaced. This makes the original name the copy too,
// so that the next start removes neither if it finds both under the partition's name.
void LogMoves::note_that_original_stays(Move& move) {
  std::string original;
  {
    MutexLock lock(*move.original->mutex);
    original = move.original->log->files().directory();
  }
  const std::string copy = move.future->health->path() + "/" + move.original->partition.str();
  const Status noted = ports_.disk.replace_file(original + "/" + std::string(kReplacedDirectories),
                                                bytes_of(copy + "\n"));
  if (!noted) (void)fail(move.original->health(), noted.error());
}

Result<std::shared_ptr<Log>> LogMoves::replace(Move& move) {
  for (int i = 0; i < kLastSteps; ++i) {
    const auto copied = move.copying.step(ports_.scheduler.wall_now());
    if (!copied) return copied.error();
    if (*copied == LogCopy::Outcome::truncated) return std::shared_ptr<Log>();
    if (*copied == LogCopy::Outcome::caught_up) break;
  }
  if (auto status = move.copying.flush(); !status) return status.error();
  MutexLock lock(*move.original->mutex);
  Log& original = *move.original->log;
  if (original.files().fenced())
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 "the log of " + original.files().partition().str() + " is closed"};
  if (move.future->is_given_up() || move.original->being_cleaned) return std::shared_ptr<Log>();
  // If the record has changed since prepare(), the next attempt stores it.
  if (!copy_replica_record(*move.original, move.future->log(),
                           ports_.logs.directory_of(move.future->health).replicas()))
    return std::shared_ptr<Log>();
  const auto is_complete = move.copying.finish(original, ports_.scheduler.wall_now());
  if (!is_complete) return is_complete.error();
  if (!*is_complete) return std::shared_ptr<Log>();
  Log& copy = move.future->log();
  if (auto status = copy.files().place()->rename(
          ports_.disk, move.future->health->path() + "/" + copy.files().partition().str());
      !status) {
    // The rename may have reached the disk although the call failed, so the directory must stay
    // offline until the next start examines it.
    move.future->health->fail(status.error().message);
    return status.error();
  }
  copy.take_over(original);
  original.fence();
  return move.original->replace_log(move.future->hand_over());
}

void LogMoves::finish(Move& move, Log& replaced) {
  const std::string from = replaced.files().health()->path();
  // The record may have changed during the rename.
  if (!ports_.upkeep.store_record(move.original)) ports_.upkeep.report_failures();
  if (const Status removed = ports_.logs.remove_replaced(replaced); !removed)
    return ports_.upkeep.report_failures();
  std::string directory;
  {
    MutexLock lock(*move.original->mutex);
    directory = move.original->log->files().directory();
  }
  Status status = ports_.disk.remove(directory + "/" + std::string(kReplacedDirectories));
  if (status) status = ports_.disk.sync_directory(directory);
  if (!status) (void)fail(move.original->health(), status.error());
  log_info("Moved {} from {} to {}", move.original->partition, from,
           move.original->health()->path());
}

}  // namespace quokka
