#include "broker/log/directory_loader.h"

#include <algorithm>
#include <map>

#include "broker/log/log_names.h"
#include "broker/log/log_scan.h"
#include "protocol/base/guard.h"

namespace quokka {

namespace {

constexpr Duration kLoadingTurn = Duration::millis(5);
constexpr int32_t kThreadsWithoutDisk = 4;
// is_in_memory() probes the tail of at most this many logs.
constexpr size_t kLogsProbed = 64;
constexpr int64_t kBytesProbed = 1 << 20;

// Adds the facts of `other` that make a log less trustworthy.
ReplicaRecord merged_cautiously(ReplicaRecord own, const ReplicaRecord& other) {
  const Offset purged_end = std::max(own.purged_end, other.purged_end);
  const LeaderEpoch ack_epoch = std::max(own.ack_epoch, other.ack_epoch);
  if (other.integrity == LogIntegrity::recreated && own.integrity != LogIntegrity::recreated)
    own = other;
  own.purged_end = purged_end;
  own.ack_epoch = ack_epoch;
  return own;
}

// The end of an offline log is unknown. PreviousRun::settle fills it in after the repair.
void distrust_offline_logs(LogDirectory& directory, const LogTable& logs) {
  const auto is_here = [&](const std::string& path) {
    return parent_directory(path) == directory.path();
  };
  for (const OfflineLog& log : logs.offline_logs()) {
    if (!log.paths.empty() && std::ranges::none_of(log.paths, is_here)) continue;
    directory.replicas().set(
        {log.partition, log.topic ? log.topic->topic_id : TopicId()},
        {LogIntegrity::recreated, log.config->cleanup_compact ? PurgedRecords::kNoLimit : Offset(0),
         Offset(-1), kAnyAckEpoch});
  }
}

// Returns true if the log is in another directory, whose table cannot be made durable.
bool is_unrecorded_elsewhere(const LogDirectory& directory, const LogTable& logs,
                             const TopicPartition& partition) {
  const PartitionLogPtr log = logs.find(partition);
  return log && log->health() != directory.health() &&
         !logs.directory_of(log->health()).replicas().sync();
}

// Kafka records no purges, and has no cleaner checkpoint for a compacted log that it has copied.
Offset end_of_unrecorded_purges(LogDirectory& directory, const TopicPartition& partition,
                                const Log& log) {
  // After a crash, the stored high watermark may be from before that copy.
  if (directory.previous_run().may_be_foreign())
    return gapless_from(log.local(), log.high_watermark());
  if (directory.previous_run().closed_the_table()) return Offset(0);
  // Kafka may have fetched, and crashed before its first checkpoint replaced kRunWitness. It has
  // appended above the high watermark, or above the recovery point that it stored for a truncation.
  const Offset recovery_point =
      directory.checkpoint(Checkpoint::recovery_point).stored_offset(partition).value_or(Offset(0));
  const Offset from =
      std::max(std::min(log.high_watermark(), recovery_point), log.local().start_offset());
  const Offset gapless = gapless_from(log.local(), from);
  return gapless > from ? gapless : Offset(0);
}

// Recovery keeps a gap below these two checkpoints, so they must not stay too high while records
// are appended. The recovery point must not be too low or missing either, because recovery needs
// it to recognize the index of a clean shutdown.
void correct_checkpoints(LogDirectory& directory, LogTable& logs) {
  for (const Checkpoint which : {Checkpoint::recovery_point, Checkpoint::first_dirty}) {
    std::vector<PartitionLogPtr> wrong = logs.all_in(directory);
    std::erase_if(wrong, [&](const PartitionLogPtr& log) {
      const auto stored = directory.checkpoint(which).stored_offset(log->partition);
      const MutexLock lock(*log->mutex);
      const auto actual = checkpointed_offset(*log->log, which);
      return stored.value_or(Offset(0)) == actual.value_or(Offset(0));
    });
    if (wrong.empty() || logs.write_checkpoint(directory, which)) continue;
    // As after a truncation, these logs reject appends until LogUpkeep has repeated the write.
    for (const PartitionLogPtr& log : wrong) {
      const MutexLock lock(*log->mutex);
      log->log->truncation().on_sync_failed();
    }
    directory.health()->want_truncations_synced();
  }
}

}  // namespace

DirectoryLoader::DirectoryLoader(const Ports& ports, Settings settings, OnProgress progress,
                                 OnLoaded loaded)
    : ports_(ports),
      settings_(std::move(settings)),
      on_progress_(std::move(progress)),
      on_loaded_(std::move(loaded)),
      directories_left_(ports.directories.size()) {
  for (LogDirectory& directory : ports.directories) parts_.emplace_back(directory);
}

void DirectoryLoader::start() {
  for (Part& part : parts_)
    ports_.scheduler.run([self = shared_from_this(), &part] { self->prepare(part); });
}

void DirectoryLoader::note(std::string text) {
  MutexLock lock(mutex_);
  notes_.push_back(std::move(text));
}

void DirectoryLoader::prepare(Part& part) {
  LogDirectory& directory = part.directory;
  if (!directory.offline())
    if (auto status = find_logs(part); !status) directory.health()->fail(status.error().message);
  // Some disks are slow under concurrent reads, so num.recovery.threads.per.data.dir limits
  // recovery. Loading a clean log reads almost nothing.
  const bool reads_disk = !directory.was_clean() && !directory.offline() && !is_in_memory(part);
  int workers = 0;
  {
    MutexLock lock(part.mutex);
    const auto wanted = static_cast<size_t>(
        std::max(reads_disk ? 1 : kThreadsWithoutDisk, settings_.threads_per_directory));
    workers = directory.offline() ? 0 : static_cast<int>(std::min(wanted, part.to_load.size()));
    part.workers = workers;
  }
  if (workers == 0) return finish_directory(directory);
  for (int i = 0; i < workers; ++i)
    ports_.scheduler.run([self = shared_from_this(), &part] { self->load_some(part); });
}

// If only the broker process crashed, its last writes are still in the page cache. The sample is
// spread over all logs, because empty logs give no evidence and the logs of one topic are adjacent.
bool DirectoryLoader::is_in_memory(Part& part) {
  std::vector<std::string> probed;
  {
    MutexLock lock(part.mutex);
    const size_t step = part.to_load.size() / kLogsProbed + 1;
    for (size_t i = 0; i < part.to_load.size(); i += step)
      probed.push_back(part.directory.path() + "/" + part.to_load[i].name);
  }
  return std::ranges::all_of(probed, [&](const std::string& path) {
    const auto entries = ports_.disk.list(path);
    if (!entries) return false;
    const DirectoryEntry* last = nullptr;
    for (const DirectoryEntry& entry : *entries)
      if (parse_segment_file_name(entry.name, ".log") &&
          (last == nullptr || entry.name > last->name))
        last = &entry;
    if (last == nullptr || last->size == 0) return true;
    const auto file = ports_.disk.open(path + "/" + last->name, Disk::Open::read);
    const int64_t length = std::min(last->size, kBytesProbed);
    return file.ok() && (*file)->is_cached(last->size - length, length);
  });
}

Status DirectoryLoader::find_logs(Part& part) {
  const auto entries = ports_.disk.list(part.directory.path());
  if (!entries) return entries.error();
  auto damaged = part.directory.begin_loading(*entries);
  if (!damaged) return damaged.error();
  for (std::string& text : *damaged) note(std::move(text));
  std::deque<ToLoad> to_load;
  for (const DirectoryEntry& entry : *entries) {
    const auto is_log = examine(part.directory, entry);
    if (!is_log) return is_log.error();
    if (*is_log) to_load.push_back({entry.name, entry.is_elsewhere});
  }
  MutexLock lock(part.mutex);
  part.total = to_load.size();
  part.to_load = std::move(to_load);
  return {};
}

Result<bool> DirectoryLoader::examine(const LogDirectory& directory, const DirectoryEntry& entry) {
  const std::string path = directory.path() + "/" + entry.name;
  const auto name = parse_directory_name(entry.name);
  // Operators sometimes move a partition to another disk and leave a symbolic link.
  const bool is_directory = entry.is_directory || (name && ports_.disk.list(path).ok());
  if (!is_directory) {
    if (LogDirectory::is_unfinished(entry.name))
      if (auto status = ports_.disk.remove(path); !status) return status.error();
    if (name && name->kind == DirectoryName::Kind::partition) {
      const std::string reason = path +
                                 " has the name of a partition's directory but is none: move it "
                                 "away and restart the broker";
      ports_.logs.add_offline(
          {name->partition, {}, reason, settings_.config_of(name->partition.topic), {}});
    }
    return false;
  }
  if (!name) {
    // The development image keeps ZooKeeper's data in .zookeeper.
    if (entry.name != "remote-log-index-cache" && entry.name != ".zookeeper")
      note("Ignoring " + path +
           ": it does not have the name of a partition's directory (topic-partition)");
    return false;
  }
  if (name->partition.topic == "__cluster_metadata") return false;
  switch (name->kind) {
    case DirectoryName::Kind::partition:
    case DirectoryName::Kind::future:
      return true;
    case DirectoryName::Kind::deleted:
      ports_.logs.remove_later(
          {path},
          Duration::millis(settings_.config_of(name->partition.topic)->file_delete_delay_ms));
      return false;
    case DirectoryName::Kind::stray:
      note("Ignoring " + path +
           ", the log of a stray replica. Remove the directory when nobody needs its records");
      return false;
  }
  return false;
}

std::optional<DirectoryLoader::ToLoad> DirectoryLoader::take_next(Part& part) {
  MutexLock lock(part.mutex);
  if (part.directory.offline()) part.to_load.clear();
  if (part.to_load.empty()) return std::nullopt;
  ToLoad next = std::move(part.to_load.front());
  part.to_load.pop_front();
  return next;
}

// Loads at least one log and keeps loading for a few milliseconds. It then continues as a new task,
// so that it does not starve other work on the pool.
void DirectoryLoader::load_some(Part& part) {
  const MonoTime end = ports_.scheduler.now() + kLoadingTurn;
  std::vector<Progress> all;
  std::optional<ToLoad> next;
  do {
    next = take_next(part);
    if (!next) break;
    Progress& progress = all.emplace_back();
    progress.recovery = load(part.directory, *next);
    progress.directory = part.directory.path();
    progress.partition = parse_directory_name(next->name)->partition;
    MutexLock lock(part.mutex);
    progress.partitions_done = ++part.done;
    progress.partitions_total = part.total;
  } while (ports_.scheduler.now() < end);
  if (!all.empty()) {
    ports_.scheduler.post([self = shared_from_this(), all = std::move(all)] {
      if (!self->on_progress_) return;
      for (const Progress& progress : all) self->on_progress_(progress);
    });
  }
  if (next)
    return ports_.scheduler.run([self = shared_from_this(), &part] { self->load_some(part); });
  bool last = false;
  {
    MutexLock lock(part.mutex);
    last = --part.workers == 0;
  }
  if (last) finish_directory(part.directory);
}

Log::Recovery DirectoryLoader::load(LogDirectory& directory, const ToLoad& found) {
  const auto parsed = parse_directory_name(found.name);
  const TopicPartition& partition = parsed->partition;
  const std::string path = directory.path() + "/" + found.name;
  const bool future = parsed->kind == DirectoryName::Kind::future;
  Log::Recovery recovery;
  auto log = open(directory, found, recovery);
  const ReplicaRecord facts = log ? restore_facts(directory, **log) : ReplicaRecord();
  if (log && future) {
    ports_.logs.add_future(std::make_shared<FutureLog>(*std::move(log)));
    return recovery;
  }
  if (log) {
    const auto loaded = std::make_shared<PartitionLog>(*std::move(log));
    loaded->integrity = facts.integrity;
    {
      StateLock lock(*loaded->mutex);
      loaded->acks = UnreplicatedAcks::restored(facts.ack_epoch, *loaded->log);
    }
    ports_.logs.add(loaded);
    return recovery;
  }
  if (log.code() == kOutOfDescriptors) {
    MutexLock lock(mutex_);
    refusal_ = Error{ErrorCode::KAFKA_STORAGE_ERROR,
                     log.error().message + "; the limit of open files is too low (ulimit -n)"};
    return recovery;
  }
  if (directory.offline()) return recovery;
  if (future) {
    note("Ignoring the future log " + path + " because it cannot be used: " + log.error().message);
    return recovery;
  }
  std::optional<PartitionMetadata> topic;
  if (const auto text = ports_.disk.read_file(path + "/partition.metadata");
      text && text->has_value())
    if (const auto decoded = decode_partition_metadata(**text); decoded) topic = *decoded;
  ports_.logs.add_offline(
      {partition, {path}, log.error().message, settings_.config_of(partition.topic), topic});
  return recovery;
}

Result<std::unique_ptr<Log>> DirectoryLoader::open(LogDirectory& directory, const ToLoad& found,
                                                   Log::Recovery& recovery) {
  const auto parsed = parse_directory_name(found.name);
  const TopicPartition& partition = parsed->partition;
  const auto stored = [&](Checkpoint which) {
    return directory.checkpoint(which).stored_offset(partition);
  };
  Log::Opening opening;
  opening.directory = directory.path() + "/" + found.name;
  opening.is_elsewhere = found.is_elsewhere;
  opening.partition = partition;
  opening.config = settings_.config_of(partition.topic);
  opening.health = directory.health();
  opening.clean = directory.was_clean();
  const auto recovery_point = stored(Checkpoint::recovery_point);
  opening.recovery_point = recovery_point.value_or(Offset(0));
  opening.has_recovery_point = recovery_point.has_value();
  opening.open_segments = ports_.logs.open_segments();
  opening.log_start = stored(Checkpoint::log_start).value_or(Offset(0));
  opening.high_watermark = stored(Checkpoint::high_watermark).value_or(Offset(0));
  opening.first_dirty = stored(Checkpoint::first_dirty);
  // A log without a recovery point was an OfflineLog or was copied here by an operator, so the
  // clean shutdown marker does not apply to it.
  if (guard_on("H59 d") && directory.checkpoint(Checkpoint::recovery_point).is_stored() &&
      !recovery_point)
    opening.clean = false;
  opening.now = ports_.scheduler.wall_now();
  opening.jitter_draw = ports_.random.next();
  const Duration delete_delay = Duration::millis(opening.config->file_delete_delay_ms);
  auto log = open_log(ports_.disk, std::move(opening), &recovery);
  if (!recovery.marked_deleted.empty())
    ports_.logs.remove_later(std::move(recovery.marked_deleted), delete_delay);
  return log;
}

ReplicaRecord DirectoryLoader::restore_facts(LogDirectory& directory, Log& log) {
  const ReplicaKey key = replica_key(log);
  // An operator may have moved the log here. Its record is then in the directory that it came from.
  if (!directory.checkpoint(Checkpoint::recovery_point).stored_offset(key.partition)) {
    ReplicaRecord record = directory.replicas().find(key);
    for (LogDirectory& other : ports_.directories)
      record = merged_cautiously(record, other.replicas().find(key));
    directory.replicas().set(key, record);
  }
  if (log.config()->cleanup_compact)
    log.compaction().purged().raise_end(end_of_unrecorded_purges(directory, key.partition, log));
  const ReplicaRecord facts = directory.previous_run().settle(
      key, log.files().directory(), log.log_end(), log.config()->cleanup_compact);
  log.compaction().purged().raise_end(facts.purged_end);
  return facts;
}

// Drops the facts of the last shutdown, and the records of logs that are gone.
void DirectoryLoader::renew_records(LogDirectory& directory) {
  std::map<ReplicaKey, ReplicaRecord> current;
  ReplicaFile& file = directory.replicas();
  for (const PartitionLogPtr& log : ports_.logs.all_in(directory)) {
    StateLock lock(*log->mutex);
    if (log->record() != ReplicaRecord()) current[replica_key(*log->log)] = log->record();
  }
  for (const auto& [key, record] : current) file.set(key, record);
  for (const ReplicaKey& key : file.keys()) {
    const FutureLogPtr future = ports_.logs.find_future(key.partition);
    if (current.contains(key) || (future && future->health == directory.health())) continue;
    const ReplicaRecord stored = file.find(key);
    if (!ports_.logs.is_offline(key.partition) &&
        !is_unrecorded_elsewhere(directory, ports_.logs, key.partition))
      file.erase(key);
    else if (stored.integrity == LogIntegrity::intact)
      file.set(key, {.purged_end = stored.purged_end, .ack_epoch = stored.ack_epoch});
  }
  if (file.header().was_damaged) distrust_offline_logs(directory, ports_.logs);
  file.change_header([](DirectoryHeader& header) { header.was_damaged = false; });
  // A full disk must not stop the start.
  if (file.sync()) directory.previous_run().witness_this_run();
}

void DirectoryLoader::finish_directory(LogDirectory& directory) {
  if (!directory.offline()) directory.finish_loading();
  {
    MutexLock lock(mutex_);
    if (--directories_left_ > 0) return;
  }
  finish();
}

void DirectoryLoader::finish() {
  Report report;
  std::optional<Error> refusal;
  {
    MutexLock lock(mutex_);
    report.notes = std::move(notes_);
    refusal = std::move(refusal_);
  }
  for (LogDirectory& directory : ports_.directories) {
    if (!refusal && !directory.offline()) renew_records(directory);
    if (!refusal && !directory.offline()) correct_checkpoints(directory, ports_.logs);
  }
  report.partitions = ports_.logs.all()->size();
  report.offline_logs = ports_.logs.offline_logs();
  std::string reasons;
  for (LogDirectory& directory : ports_.directories) {
    if (!directory.offline()) continue;
    directory.take_failure();  // the load report includes this failure
    report.offline.push_back(ports_.logs.describe_failure(directory));
    reasons += (reasons.empty() ? "" : "; ") + report.offline.back().reason;
  }
  if (!refusal && report.offline.size() == ports_.directories.size())
    refusal = Error{ErrorCode::KAFKA_STORAGE_ERROR, "none of log.dirs can be used: " + reasons};
  ports_.scheduler.post([self = shared_from_this(), report = std::move(report),
                         refusal = std::move(refusal)]() mutable {
    if (refusal)
      self->on_loaded_(*std::move(refusal));
    else
      self->on_loaded_(std::move(report));
  });
}

}  // namespace quokka
