#include "broker/log/log_table.h"

#include <algorithm>
#include <iterator>

#include "broker/log/log_placement.h"
#include "broker/log/record_copy.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

// Blocks while another thread flushes the log. Only pool threads may call it.
void await_flush(const PartitionLogPtr& log) {
  MutexLock lock(*log->mutex);
  while (log->log->flusher().flushing()) log->await_flush_event();
}

// Fences the log and waits for the flush in progress. That flush uses the directory's current name,
// which is about to disappear or to pass to another log.
void end_flushes(const PartitionLogPtr& log) {
  {
    MutexLock lock(*log->mutex);
    log->log->fence();
  }
  if (guard_on("deletion")) await_flush(log);
}

// Runs the Flush that `begin` returns for each log, and passes its result to `end`. Returns false
// if anything fails.
template <class Begin, class End>
bool run_flushes(Disk& disk, const LogDirectory& directory,
                 const std::vector<PartitionLogPtr>& logs, Begin begin, End end) {
  bool all_good = true;
  std::vector<std::pair<PartitionLogPtr, Flush>> begun;
  for (const PartitionLogPtr& each : logs) {
    MutexLock lock(*each->mutex);
    Result<std::optional<Flush>> flush = begin(*each->log);
    if (!flush)
      all_good = false;
    else if (*flush)
      begun.emplace_back(each, **std::move(flush));
  }
  std::vector<Flush*> flushes;
  for (auto& [log, flush] : begun) flushes.push_back(&flush);
  const std::vector<Status> results = Flush::run_all(disk, directory.path(), flushes);
  for (size_t i = 0; i < begun.size(); ++i) {
    PartitionLog& log = *begun[i].first;
    MutexLock lock(*log.mutex);
    if (!end(*log.log, std::move(begun[i].second), results[i])) all_good = false;
    log.notify_flush_event();
  }
  return all_good;
}

// A log that was truncated to nothing may still have indexes, which closing it must replace.
bool lacks_only_empty_indexes(const Log& log) {
  if (log.log_end() != Offset(0) || log.local().changes().closed() || log.files().fenced() ||
      log.config()->preallocate)
    return false;
  const Result<bool> has_index =
      log.files().disk().exists(log.local().active().segment()->path(".index"));
  return has_index && !*has_index;
}

// Assigns new logs to the online directories that do not hang, preferably those that are not full
// and then those that are not slow, or to the `wanted` one only.
class Placement {
 public:
  Placement(Disk& disk, std::deque<LogDirectory>& directories,
            const std::optional<std::string>& wanted) {
    const auto is_usable = [](const LogDirectory& each) {
      return !each.offline() && !each.health()->hangs();
    };
    const auto has_room = [&](const LogDirectory& each) {
      return is_usable(each) && each.health()->space().level() == SpaceLevel::ample;
    };
    const bool needs_room = !wanted && std::ranges::any_of(directories, has_room);
    const auto fits = [&](const LogDirectory& each) {
      return needs_room ? has_room(each) : is_usable(each);
    };
    const auto is_quick = [&](const LogDirectory& each) {
      return fits(each) && each.health()->activity().condition == DiskCondition::responsive;
    };
    std::vector<LogDirectory*> allowed;
    for (LogDirectory& directory : directories)
      if (wanted ? directory.path() == *wanted : is_quick(directory)) allowed.push_back(&directory);
    if (allowed.empty() && !wanted)
      for (LogDirectory& directory : directories) allowed.push_back(&directory);
    for (LogDirectory* const candidate : allowed) {
      LogDirectory& directory = *candidate;
      if (!fits(directory)) continue;
      const Result<DiskSpace> space = disk.space(directory.path());
      if (!space) {
        directory.health()->fail(space.error().message);
        continue;
      }
      candidates_.push_back(&directory);
      loads_.push_back({0, space->free_bytes, space->total_bytes});
    }
  }

  bool has_choice() const { return candidates_.size() > 1; }
  void count(const std::map<TopicPartition, PartitionLogPtr>& logs,
             const std::map<TopicPartition, FutureLogPtr>& futures,
             const std::map<TopicPartition, LogDirectory*>& prepared) {
    for (const auto& [partition, log] : logs) count_in(log->health());
    for (const auto& [partition, future] : futures) count_in(future->health);
    for (const auto& [partition, directory] : prepared) count_in(directory->health());
  }
  // Returns the directory for one more log, or nullptr if none is online.
  LogDirectory* next() {
    if (candidates_.empty()) return nullptr;
    const size_t chosen = least_loaded_directory(loads_);
    ++loads_[chosen].partitions;
    return candidates_[chosen];
  }

 private:
  void count_in(const DirectoryHealthPtr& health) {
    for (size_t i = 0; i < candidates_.size(); ++i)
      if (candidates_[i]->health() == health) ++loads_[i].partitions;
  }

  std::vector<LogDirectory*> candidates_;
  std::vector<DirectoryLoad> loads_;  // in the order of candidates_
};

}  // namespace

PartitionLogPtr LogTable::find(const TopicPartition& partition) const {
  MutexLock lock(mutex_);
  const auto found = logs_.find(partition);
  return found == logs_.end() ? nullptr : found->second;
}

std::shared_ptr<const std::vector<PartitionLogPtr>> LogTable::all() const {
  MutexLock lock(mutex_);
  if (!listed_) {
    std::vector<PartitionLogPtr> logs;
    logs.reserve(logs_.size());
    for (const auto& [partition, log] : logs_) logs.push_back(log);
    listed_ = std::make_shared<const std::vector<PartitionLogPtr>>(std::move(logs));
  }
  return listed_;
}

std::vector<PartitionIndex> LogTable::partitions_of(const std::string& topic) const {
  std::vector<PartitionIndex> found;
  MutexLock lock(mutex_);
  for (auto at = logs_.lower_bound({topic, PartitionIndex(0)});
       at != logs_.end() && at->first.topic == topic; ++at)
    found.push_back(at->first.partition);
  return found;
}

std::vector<PartitionLogPtr> LogTable::all_in(const LogDirectory& directory) const {
  const auto logs = all();
  std::vector<PartitionLogPtr> found;
  std::copy_if(logs->begin(), logs->end(), std::back_inserter(found),
               [&](const PartitionLogPtr& log) { return is_in(*log, directory); });
  return found;
}

FailedDirectory LogTable::describe_failure(const LogDirectory& directory) const {
  FailedDirectory failed{directory.path(), directory.health()->reason(), {}};
  for (const PartitionLogPtr& log : all_in(directory)) failed.partitions.push_back(log->partition);
  return failed;
}

LogDirectory& LogTable::directory_of(const DirectoryHealthPtr& health) const {
  const auto found =
      std::find_if(directories_.begin(), directories_.end(),
                   [&](const LogDirectory& each) { return each.health() == health; });
  QUOKKA_CHECK(found != directories_.end(), "the log is in none of log.dirs");
  return *found;
}

std::vector<OfflineLog> LogTable::offline_logs() const {
  MutexLock lock(mutex_);
  std::vector<OfflineLog> logs;
  for (const auto& [partition, log] : offline_logs_) logs.push_back(log);
  return logs;
}

bool LogTable::is_offline(const TopicPartition& partition) const {
  MutexLock lock(mutex_);
  return offline_logs_.contains(partition);
}

std::optional<PartitionMetadata> LogTable::offline_topic(const TopicPartition& partition) const {
  MutexLock lock(mutex_);
  const auto found = offline_logs_.find(partition);
  return found == offline_logs_.end() ? std::nullopt : found->second.topic;
}

void LogTable::remove_later(std::vector<std::string> paths, Duration delay) {
  if (paths.empty()) return;
  const auto found = std::ranges::find_if(directories_, [&](const LogDirectory& each) {
    return paths.front().starts_with(each.path() + "/");
  });
  LogDirectory& directory = found == directories_.end() ? directories_.front() : *found;
  const PendingRemovals::Id id = directory.removals().add(std::move(paths));
  scheduler_.run_after(delay, [&disk = disk_, &queue = removals_in(directory), &directory, id] {
    queue.run([&disk, &directory, id] { directory.removals().remove(disk, id); });
  });
}

Serial& LogTable::removals_in(const LogDirectory& directory) {
  MutexLock lock(mutex_);
  return removals_.try_emplace(directory.path(), scheduler_.pool()).first->second;
}

Result<PartitionLogPtr> LogTable::create(const TopicPartition& partition,
                                         const std::optional<PartitionMetadata>& topic,
                                         LogConfigPtr config,
                                         const std::optional<std::string>& wanted) {
  if (!is_valid_topic_name(partition.topic) || partition.partition.value < 0)
    return Error{ErrorCode::INVALID_TOPIC_EXCEPTION,
                 "no log can have the name '" + partition.str() + "'"};
  if (PartitionLogPtr existing = find(partition)) {
    MutexLock lock(*existing->mutex);
    if (topic)
      if (auto status = existing->log->topic().set(*topic); !status) return status.error();
    // The topic's config may have changed, or come back, since the log was loaded.
    existing->log->set_config(std::move(config));
    return existing;
  }
  if (auto status = refuse_offline(partition, topic); !status) return status.error();
  if (auto adopted = adopt_future(partition, topic, wanted); !adopted || *adopted) return adopted;
  LogDirectory* prepared = take_prepared(partition);
  if (prepared != nullptr && prepared->offline()) {
    // When the directory comes back, the partition must not have two logs.
    (void)disk_.remove_tree(prepared->path() + "/" + partition.str());
    prepared = nullptr;
  }
  const auto directory = prepared != nullptr ? prepared : choose(wanted);
  if (!directory) return directory.error();
  auto log = create_in(**directory, partition.str(), partition, std::move(config), topic,
                       prepared != nullptr);
  if (!log) return log.error();
  if (auto status = note_offline_directories(**log); !status) return status.error();
  auto created = std::make_shared<PartitionLog>(*std::move(log));
  MutexLock lock(mutex_);
  return changing_logs().emplace(partition, std::move(created)).first->second;
}

// The directory of a log is not chosen yet, so all directories get its record for the time being.
void LogTable::expect_recreated(std::set<ReplicaKey> keys) {
  for (LogDirectory& directory : directories_) {
    ReplicaFile& file = directory.replicas();
    for (const ReplicaKey& key : keys)
      file.set(key, {LogIntegrity::recreated, file.find(key).purged_end});
  }
  {
    MutexLock lock(mutex_);
    expected_recreated_.swap(keys);
  }
  for (const ReplicaKey& key : keys) {
    const PartitionLogPtr log = find(key.partition);
    for (LogDirectory& directory : directories_)
      if (log && !is_in(*log, directory)) directory.replicas().erase(key);
  }
}

Status LogTable::store_first_record(LogDirectory& directory, const ReplicaKey& key) {
  ReplicaRecord record;
  {
    MutexLock lock(mutex_);
    if (expected_recreated_.contains(key)) record.integrity = LogIntegrity::recreated;
  }
  directory.replicas().set(key, record);
  return directory.replicas().sync(key);
}

void LogTable::prepare(const std::vector<NewLog>& logs) {
  Placement placement(disk_, directories_, std::nullopt);
  if (placement.has_choice()) {
    MutexLock lock(mutex_);
    placement.count(logs_, future_logs_, prepared_);
  }
  std::map<LogDirectory*, std::vector<const NewLog*>> by_directory;
  for (const NewLog& each : logs) {
    if (!is_valid_topic_name(each.partition.topic) || find(each.partition) ||
        find_future(each.partition) || is_offline(each.partition))
      continue;
    LogDirectory* directory = placement.next();
    if (directory == nullptr) return;
    by_directory[directory].push_back(&each);
  }
  // The order of the map depends on addresses, which a simulation cannot repeat.
  for (LogDirectory& directory : directories_) {
    const auto news = by_directory.find(&directory);
    if (news == by_directory.end()) continue;
    const auto pending = directory.health()->activity().compound.begin();
    const auto is_recorded = [&](const NewLog* each) {
      return store_first_record(directory, {each->partition, each->topic.topic_id}).ok();
    };
    if (!std::ranges::all_of(news->second, is_recorded)) continue;
    const auto made = make_durable_directories(directory.path(), news->second);
    MutexLock lock(mutex_);
    for (const NewLog* each : made) prepared_[each->partition] = &directory;
  }
}

std::vector<const NewLog*> LogTable::make_durable_directories(
    const std::string& parent, const std::vector<const NewLog*>& logs) {
  constexpr std::string_view kMetadata = "/partition.metadata",
                             kUnfinished = "/partition.metadata.tmp";
  std::vector<const NewLog*> made;
  const auto path = [&](const NewLog* log, std::string_view file) {
    return parent + "/" + log->partition.str() + std::string(file);
  };
  const auto write = [&](std::vector<std::string>& changed) -> Status {
    for (const NewLog* each : logs) {
      const Result<bool> is_there = disk_.exists(path(each, ""));
      if (!is_there) return is_there.error();
      if (*is_there) continue;
      made.push_back(each);
      if (const Status status = disk_.make_directories(path(each, "")); !status) return status;
      // If a power failure kept only later segments, recovery would take the first of them for the
      // start of the log.
      const auto segment =
          disk_.open(path(each, "/" + segment_file_name(Offset(0), ".log")), Disk::Open::create);
      if (!segment) return segment.error();
      const auto file = disk_.open(path(each, kUnfinished), Disk::Open::create_empty);
      if (!file) return file.error();
      if (const Status status =
              (*file)->write_at(bytes_of(encode_partition_metadata(each->topic)), 0);
          !status)
        return status;
      changed.push_back(path(each, kUnfinished));
    }
    changed.push_back(parent);
    return {};
  };
  const auto finish = [&](std::vector<std::string>& changed) -> Status {
    for (const NewLog* each : made) {
      if (const Status status = disk_.rename(path(each, kUnfinished), path(each, kMetadata));
          !status)
        return status;
      changed.push_back(path(each, ""));
    }
    return {};
  };
  // The files get their final names only after their content is durable, so that a crash cannot
  // leave an empty partition.metadata.
  Status status = disk_.sync_all_after(parent, write);
  if (status) status = disk_.sync_all_after(parent, finish);
  if (status) return made;
  for (const NewLog* each : made) (void)disk_.remove_tree(path(each, ""));
  return {};
}

LogDirectory* LogTable::take_prepared(const TopicPartition& partition) {
  MutexLock lock(mutex_);
  const auto node = prepared_.extract(partition);
  return node.empty() ? nullptr : node.mapped();
}

void LogTable::forget_offline(const TopicPartition& partition) {
  MutexLock lock(mutex_);
  if (const auto found = logs_.find(partition);
      found != logs_.end() && found->second->health()->offline())
    changing_logs().erase(found);
}

Status LogTable::refuse_offline(const TopicPartition& partition,
                                const std::optional<PartitionMetadata>& topic) const {
  MutexLock lock(mutex_);
  const auto offline = guard_on("H28 h") ? offline_logs_.find(partition) : offline_logs_.end();
  if (offline == offline_logs_.end()) return {};
  const std::optional<PartitionMetadata>& stored = offline->second.topic;
  const bool of_another_topic = topic && stored && topic->topic_id != stored->topic_id;
  return Error{of_another_topic ? ErrorCode::INCONSISTENT_TOPIC_ID : ErrorCode::KAFKA_STORAGE_ERROR,
               offline->second.reason};
}

Result<LogDirectory*> LogTable::choose(const std::optional<std::string>& wanted) const {
  Placement placement(disk_, directories_, wanted);
  if (placement.has_choice()) {
    MutexLock lock(mutex_);
    placement.count(logs_, future_logs_, prepared_);
  }
  if (LogDirectory* chosen = placement.next()) return chosen;
  const auto is_wanted = [&](const LogDirectory& directory) { return directory.path() == *wanted; };
  if (wanted && std::none_of(directories_.begin(), directories_.end(), is_wanted))
    return Error{ErrorCode::LOG_DIR_NOT_FOUND, *wanted + " is not one of log.dirs"};
  const auto hangs = [](const LogDirectory& directory) { return directory.health()->hangs(); };
  if (std::ranges::any_of(directories_, hangs))
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the online log directories hang"};
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, "no log directory is online"};
}

Result<std::unique_ptr<Log>> LogTable::create_in(LogDirectory& directory, const std::string& name,
                                                 const TopicPartition& partition,
                                                 LogConfigPtr config,
                                                 const std::optional<PartitionMetadata>& topic,
                                                 bool is_prepared) {
  const auto pending = directory.health()->activity().compound.begin();
  const std::string path = directory.path() + "/" + name;
  // A directory that somebody else has made may be a link to another file system.
  const Result<bool> existed = is_prepared ? Result<bool>(false) : disk_.exists(path);
  // A start on the full disk could not complete a half-created log, and would leave it offline.
  const auto abandoned = [&](const Error& error) {
    if (existed && !*existed && directory.health()->space().level() == SpaceLevel::critical)
      (void)disk_.remove_tree(path);
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, error.message};
  };
  const auto failed = [&](const Error& error) {
    directory.on_error(error);
    return abandoned(error);
  };
  const ReplicaKey key{partition, topic ? topic->topic_id : TopicId()};
  if (auto status = store_first_record(directory, key); !status) return abandoned(status.error());
  if (auto status = is_prepared ? Status() : disk_.make_directories(path); !status) {
    // If something else has that name, the disk is not at fault.
    if (const auto taken = disk_.exists(path); taken && *taken)
      return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message + ": move it away"};
    return failed(status.error());
  }
  if (auto status = is_prepared ? Status() : disk_.sync_directory(directory.path()); !status)
    return failed(status.error());
  if (auto status = forget_in_checkpoints(directory, partition); !status)
    return abandoned(status.error());
  Log::Opening opening;
  opening.directory = path;
  opening.partition = partition;
  opening.config = std::move(config);
  opening.health = directory.health();
  opening.is_elsewhere = !existed || *existed;
  opening.open_segments = open_segments_;
  opening.now = scheduler_.wall_now();
  opening.jitter_draw = random_.next();
  auto log = open_log(disk_, std::move(opening));
  if (!log) return failed(log.error());
  if (topic)
    if (auto status = (*log)->topic().set(*topic); !status) return abandoned(status.error());
  return log;
}

Status LogTable::remove(const TopicPartition& partition) {
  const auto path = rename_away(partition, DirectoryName::Kind::deleted);
  return path ? Status() : path.error();
}

Result<std::string> LogTable::set_aside(const TopicPartition& partition, StrayReason reason,
                                        std::optional<Offset> from) {
  const Result<Paths> paths =
      from ? copy_away(partition, *from) : rename_away(partition, DirectoryName::Kind::stray);
  if (!paths) return paths.error();
  for (const std::string& path : *paths) note_stray(partition, path, reason, from);
  return paths->empty() ? std::string() : paths->front();
}

// A directory without a note counts as a possible only copy, so a failure here endangers nothing.
void LogTable::note_stray(const TopicPartition& partition, const std::string& path,
                          StrayReason reason, std::optional<Offset> from) {
  const std::string note = encode_stray_note({reason, scheduler_.wall_now()});
  const Status noted = disk_.replace_file(path + "/" + std::string(kStrayNoteFile), bytes_of(note));
  if (!noted) log_warn("Cannot record why {} exists: {}", path, noted.error().message);
  log_warn(
      "The log of {}{} was set aside as {}: {}. To recover or remove the records, run "
      "`quokka stray --directory {}`",
      partition, from ? " from offset " + std::to_string(from->value) + " on" : "", path,
      describe(reason), path);
}

Result<LogTable::Paths> LogTable::rename_away(const TopicPartition& partition,
                                              DirectoryName::Kind kind) {
  give_up_future(partition);
  PartitionLogPtr log;
  std::optional<OfflineLog> offline;
  {
    MutexLock lock(mutex_);
    const auto found = logs_.find(partition);
    const auto found_offline = offline_logs_.find(partition);
    if (found != logs_.end()) {
      log = found->second;
      changing_logs().erase(found);
    } else if (found_offline != offline_logs_.end()) {
      offline = found_offline->second;
      if (!offline->paths.empty()) offline_logs_.erase(found_offline);
    } else {
      return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "there is no log of " + partition.str()};
    }
  }
  if (log) return rename_log(log, kind);
  Result<Paths> paths = rename_offline(*offline, kind);
  if (!paths) add_offline(*std::move(offline));
  return paths;
}

Result<LogTable::Paths> LogTable::rename_log(const PartitionLogPtr& log, DirectoryName::Kind kind) {
  const auto pending = log->health()->activity().compound.begin();
  end_flushes(log);
  // The log is fenced now, so a future log can no longer replace it.
  const std::string path =
      log->health()->path() + "/" + marked_directory_name(log->partition, draw_unique(), kind);
  std::shared_ptr<LogPlace> place;
  LogConfigPtr config;
  std::optional<PartitionMetadata> topic;
  {
    MutexLock lock(*log->mutex);
    place = log->log->files().place();
    config = log->log->config();
    topic = log->log->topic().metadata();
  }
  const Status status = rename_marked(*place, log->partition, path, config->file_delete_delay_ms);
  if (status.ok()) {
    const ReplicaKey key{log->partition, topic ? topic->topic_id : TopicId()};
    directory_of(log->health()).replicas().erase(key);
    return Paths{path};
  }
  // The directory stays online, so the log must stay known until a later rename succeeds.
  const Result<bool> is_left = disk_.exists(place->directory());
  if (status.code() == kOutOfSpace && place->directory() != path && is_left && *is_left)
    add_offline({log->partition, {place->directory()}, status.error().message, config, topic});
  directory_of(log->health()).on_error(status.error());
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
}

Result<LogTable::Paths> LogTable::rename_offline(const OfflineLog& log, DirectoryName::Kind kind) {
  Paths paths;
  for (const std::string& path : log.paths) {
    const std::string after =
        parent_directory(path) + "/" + marked_directory_name(log.partition, draw_unique(), kind);
    LogPlace place(path);
    if (const Status status =
            rename_marked(place, log.partition, after, log.config->file_delete_delay_ms);
        !status)
      return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
    paths.push_back(after);
  }
  return paths;
}

Status LogTable::rename_marked(LogPlace& place, const TopicPartition& partition,
                               const std::string& after, int64_t delete_delay_ms) {
  const Status renamed = place.rename(disk_, after);
  if (renamed.code() == kOutOfSpace && after.ends_with("-delete")) {
    log_info("Deleting the log of {} at once: the disk has no room to rename it", partition);
    const Status removed = disk_.remove_tree(place.directory());
    return removed ? disk_.sync_directory(parent_directory(after)) : removed;
  }
  if (!renamed) return renamed;
  if (auto status = disk_.sync_directory(parent_directory(after)); !status) return status;
  if (!after.ends_with("-delete")) return {};
  log_info("Deleted the log of {}: its directory was renamed to {} and will be removed in {} ms",
           partition, after, delete_delay_ms);
  remove_later({after}, Duration::millis(delete_delay_ms));
  return {};
}

Result<LogTable::Paths> LogTable::copy_away(const TopicPartition& partition, Offset from) {
  const PartitionLogPtr log = find(partition);
  if (!log) return Error{ErrorCode::KAFKA_STORAGE_ERROR, "there is no log of " + partition.str()};
  const auto path_as = [directory = log->health()->path(), &partition,
                        unique = draw_unique()](DirectoryName::Kind kind) {
    return directory + "/" + marked_directory_name(partition, unique, kind);
  };
  // An operator must not take a partial copy for the whole. The next start removes a leftover.
  const std::string partial = path_as(DirectoryName::Kind::deleted),
                    path = path_as(DirectoryName::Kind::stray);
  if (log->health()->space().level() == SpaceLevel::critical)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "log directory " + log->health()->path() +
                                                     " has no room for a copy of the records"};
  Status copied = copy_records(disk_, log, from, partial);
  if (copied) copied = disk_.rename(partial, path);
  if (copied) copied = disk_.sync_directory(parent_directory(path));
  if (copied) return Paths{path};
  // The caller retries, and a partial copy from every attempt would fill the disk.
  for (const std::string& each : {partial, path}) (void)disk_.remove_tree(each);
  return copied.error();
}

Uuid LogTable::draw_unique() {
  const uint64_t high = random_.next();
  return {high, random_.next()};
}

OffsetCheckpoint LogTable::collect(LogDirectory& directory, Checkpoint which) const {
  OffsetCheckpoint offsets;
  if (which == Checkpoint::high_watermark && !guard_on("H22")) return offsets;
  // Future logs are included, so that their entries exist when they replace the originals.
  for (const FutureLogPtr& each : futures())
    if (const auto offset = each->view().checkpointed[static_cast<size_t>(which)];
        offset && each->health == directory.health())
      offsets[each->partition] = *offset;
  const auto logs = all();
  for (const PartitionLogPtr& each : *logs) {
    if (!is_in(*each, directory)) continue;
    MutexLock lock(*each->mutex);
    if (const auto offset = checkpointed_offset(*each->log, which))
      offsets.insert_or_assign(offsets.end(), each->partition, *offset);
  }
  // The offsets of an OfflineLog are kept until an operator repairs it. Its recovery point is
  // dropped, because the whole log must be recovered after the repair.
  if (which == Checkpoint::recovery_point) return offsets;
  MutexLock lock(mutex_);
  for (const auto& [partition, log] : offline_logs_) {
    const auto is_here = [&](const std::string& path) {
      return parent_directory(path) == directory.path();
    };
    const auto stored = directory.checkpoint(which).stored_offset(partition);
    if (stored && std::any_of(log.paths.begin(), log.paths.end(), is_here))
      offsets[partition] = *stored;
  }
  return offsets;
}

Status LogTable::write_checkpoint(LogDirectory& directory, Checkpoint which) {
  const Status status =
      directory.checkpoint(which).write([&] { return collect(directory, which); });
  if (status.ok()) return {};
  directory.on_error(status.error());
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
}

// Removes the checkpoint entries of an earlier log of the same name, which do not apply to the new
// log.
Status LogTable::forget_in_checkpoints(LogDirectory& directory, const TopicPartition& partition) {
  for (const Checkpoint which : kRunningCheckpoints) {
    if (!guard_on("H60 d") || !directory.checkpoint(which).has_entry(partition)) continue;
    if (auto status = write_checkpoint(directory, which); !status) return status;
  }
  return {};
}

bool LogTable::close_all_in(LogDirectory& directory) {
  const std::vector<PartitionLogPtr> logs = all_in(directory);
  for (const PartitionLogPtr& each : logs) {
    MutexLock lock(*each->mutex);
    each->log->end_appends();
  }
  // A flush in progress misses the latest changes, and a second one cannot start until it ends.
  for (const PartitionLogPtr& each : logs) await_flush(each);
  bool closed = run_flushes(
      disk_, directory, logs,
      [](Log& log) -> Result<std::optional<Flush>> { return log.flusher().begin_flush(); },
      [](Log& log, Flush flush, const Status& status) {
        log.flusher().end_flush(std::move(flush), status);
        return status;
      });
  // Writing the empty indexes of 100,000 unused logs would add half a minute to the shutdown, so a
  // large directory skips them. After a rollback, Kafka logs an error for each and creates it.
  constexpr size_t kLogsWithEmptyIndexesMax = 10'000;
  const bool skips_unused = logs.size() > kLogsWithEmptyIndexesMax;
  closed = run_flushes(
               disk_, directory, logs,
               [skips_unused](Log& log) -> Result<std::optional<Flush>> {
                 if (skips_unused && lacks_only_empty_indexes(log)) return std::optional<Flush>();
                 return log.flusher().begin_close();
               },
               [](Log& log, const Flush&, const Status& status) {
                 return log.flusher().end_close(status);
               }) &&
           closed;
  for (const FutureLogPtr& each : futures()) {
    if (each->health != directory.health() || !each->has_log()) continue;
    if (auto status = each->log().flusher().close(); !status) closed = false;
    each->update_view();
  }
  for (const PartitionLogPtr& each : logs) {
    MutexLock lock(*each->mutex);
    ReplicaRecord record{each->integrity, each->record().purged_end};
    if (record.integrity != LogIntegrity::unverified) record.closed_end = each->log->log_end();
    if (each->acks.end > each->log->high_watermark()) {
      record.ack_epoch = each->acks.epoch;
      log_warn_every(Duration::seconds(1),
                     "{} may have acks=1 records that no other replica has. Start this release "
                     "again to keep them, because Kafka and Quokka 0.4.0 would truncate them",
                     each->partition);
    }
    directory.replicas().set(replica_key(*each->log), record);
  }
  return closed && write_checkpoint(directory, Checkpoint::recovery_point).ok() &&
         write_checkpoint(directory, Checkpoint::high_watermark).ok() &&
         write_checkpoint(directory, Checkpoint::log_start).ok();
}

void LogTable::add(const PartitionLogPtr& log) {
  {
    MutexLock lock(mutex_);
    if (!offline_logs_.contains(log->partition) &&
        changing_logs().emplace(log->partition, log).second)
      return;
  }
  OfflineLog second{log->partition, {}, "", nullptr, std::nullopt};
  {
    MutexLock lock(*log->mutex);
    second.paths.push_back(log->log->files().directory());
    second.config = log->log->config();
  }
  add_offline(std::move(second));
}

void LogTable::add_offline(OfflineLog log) {
  MutexLock lock(mutex_);
  if (const auto loaded = logs_.find(log.partition); loaded != logs_.end()) {
    log.paths.push_back(loaded->second->health()->path() + "/" + log.partition.str());
    changing_logs().erase(loaded);
  }
  const auto [place, placed] = offline_logs_.try_emplace(log.partition, log);
  OfflineLog& offline = place->second;
  if (!placed) offline.paths.insert(offline.paths.end(), log.paths.begin(), log.paths.end());
  if (offline.paths.size() < 2) return;
  std::string all;
  for (const std::string& path : offline.paths) all += (all.empty() ? "" : " and ") + path;
  offline.reason = "it has a log in each of " + all +
                   ": keep the right one, move the other away, and restart the broker";
}

}  // namespace quokka
