// The part of LogTable that manages future logs and replaced logs.

#include "broker/log/log_table.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {

FutureLogPtr LogTable::find_future(const TopicPartition& partition) const {
  MutexLock lock(mutex_);
  const auto found = future_logs_.find(partition);
  return found == future_logs_.end() ? nullptr : found->second;
}

std::vector<FutureLogPtr> LogTable::futures() const {
  MutexLock lock(mutex_);
  std::vector<FutureLogPtr> futures;
  for (const auto& [partition, future] : future_logs_) futures.push_back(future);
  return futures;
}

Result<FutureLogPtr> LogTable::create_future(const PartitionLogPtr& original,
                                             LogDirectory& directory) {
  const TopicPartition& partition = original->partition;
  const std::string name =
      marked_directory_name(partition, draw_unique(), DirectoryName::Kind::future);
  if (name.size() > kDirectoryNameMax)
    return Error{
        ErrorCode::INVALID_TOPIC_EXCEPTION,
        "the topic name of " + partition.str() + " is too long for moves between log directories"};
  const std::string taken = directory.path() + "/" + partition.str();
  if (const auto is_taken = disk_.exists(taken); is_taken && *is_taken)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 taken + " exists and is not the log of " + partition.str() + ": move it away"};
  LogConfigPtr config;
  std::optional<PartitionMetadata> topic;
  {
    StateLock lock(*original->mutex);
    config = original->log->config();
    topic = original->log->topic().metadata();
  }
  auto log = create_in(directory, name, partition, std::move(config), topic);
  if (!log) return log.error();
  auto future = std::make_shared<FutureLog>(*std::move(log));
  MutexLock lock(mutex_);
  future_logs_[partition] = future;
  return future;
}

void LogTable::add_future(const FutureLogPtr& future) {
  {
    MutexLock lock(mutex_);
    if (future_logs_.emplace(future->partition, future).second) return;
  }
  // A second future log exists if the destination was changed just before the broker stopped.
  (void)future->give_up();
  remove_files(*future);
}

void LogTable::give_up_future(const TopicPartition& partition) {
  FutureLogPtr future;
  {
    MutexLock lock(mutex_);
    const auto found = future_logs_.find(partition);
    if (found == future_logs_.end()) return;
    future = std::move(found->second);
    future_logs_.erase(found);
  }
  if (future->give_up()) remove_files(*future);
}

void LogTable::forget_future(const FutureLogPtr& future) {
  MutexLock lock(mutex_);
  const auto found = future_logs_.find(future->partition);
  if (found != future_logs_.end() && found->second == future) future_logs_.erase(found);
}

void LogTable::remove_files(FutureLog& future) {
  if (!future.has_log() || future.health->offline()) return;
  const std::string path =
      future.health->path() + "/" +
      marked_directory_name(future.partition, draw_unique(), DirectoryName::Kind::deleted);
  const Status status = rename_marked(*future.log().files().place(), future.partition, path, 0);
  if (!status) directory_of(future.health).on_error(status.error());
}

Status LogTable::remove_replaced(Log& log) {
  const std::string path =
      log.files().health()->path() + "/" +
      marked_directory_name(log.files().partition(), draw_unique(), DirectoryName::Kind::deleted);
  const Status status = rename_marked(*log.files().place(), log.files().partition(), path,
                                      log.config()->file_delete_delay_ms);
  if (!status) directory_of(log.files().health()).on_error(status.error());
  if (status) directory_of(log.files().health()).replicas().erase(replica_key(log));
  return status;
}

Result<PartitionLogPtr> LogTable::adopt_future(const TopicPartition& partition,
                                               const std::optional<PartitionMetadata>& topic,
                                               const std::optional<std::string>& wanted) {
  const FutureLogPtr future = find_future(partition);
  if (!future) return PartitionLogPtr();
  future->stop_work();
  const bool fits = future->has_log() && !future->health->offline() &&
                    (!wanted || *wanted == future->health->path());
  if (!fits || (topic && !future->log().topic().set(*topic))) {
    give_up_future(partition);
    return PartitionLogPtr();
  }
  Log& log = future->log();
  // Recovery keeps any gap below the cleaner offset. This log has its original's cleaner offset, so
  // a power failure could leave a hole in the part that is not flushed.
  if (const auto first_dirty = log.compaction().first_dirty()) {
    log.compaction().set_first_dirty(std::min(*first_dirty, log.local().recovery_point()));
    future->update_view();
    if (auto written = write_checkpoint(directory_of(future->health), Checkpoint::first_dirty);
        !written)
      return written.error();
  }
  if (auto stored = directory_of(future->health).replicas().sync(replica_key(log)); !stored)
    return stored.error();
  const std::string path = future->health->path() + "/" + partition.str();
  Status status = log.files().place()->rename(disk_, path);
  if (status) status = disk_.sync_directory(future->health->path());
  if (!status) {
    directory_of(future->health).on_error(status.error());
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
  }
  if (status = note_offline_directories(log); !status) return status.error();
  log_warn(
      "The log of {} is gone, and the copy that was to take its place in {} is not complete: it is "
      "used as it is, with offsets {} to {}",
      partition, future->health->path(), log.log_start(), log.log_end());
  forget_future(future);
  auto adopted = std::make_shared<PartitionLog>(future->hand_over());
  MutexLock lock(mutex_);
  return changing_logs().emplace(partition, std::move(adopted)).first->second;
}

// A log that is created while a directory is offline may have a predecessor in that directory. The
// marker file keeps the predecessor from being used when the directory comes back.
Status LogTable::note_offline_directories(const Log& log) {
  std::string paths;
  for (const LogDirectory& directory : directories_)
    if (directory.offline()) paths += directory.path() + "/" + log.files().partition().str() + "\n";
  if (paths.empty()) return {};
  const Status status = disk_.replace_file(
      log.files().directory() + "/" + std::string(kReplacedDirectories), bytes_of(paths));
  if (status) return {};
  directory_of(log.files().health()).on_error(status.error());
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, status.error().message};
}

void LogTable::remove_replaced_logs() {
  if (!guard_on("H70 c") || directories_.size() < 2) return;
  std::map<TopicPartition, std::vector<std::string>> paths;
  for (const LogDirectory& directory : directories_) {
    if (directory.offline()) continue;
    const auto entries = disk_.list(directory.path());
    if (!entries) continue;  // DirectoryLoader reports the error
    for (const DirectoryEntry& entry : *entries) {
      const auto name = parse_directory_name(entry.name);
      if (name && name->kind == DirectoryName::Kind::partition)
        paths[name->partition].push_back(directory.path() + "/" + entry.name);
    }
  }
  for (const auto& [partition, all] : paths)
    for (const std::string& path : all)
      if (all.size() > 1) remove_replaced_by(partition, path, all);
}

// Returns true if the marker file of the log in `path` names the log in `other` as replaced.
bool LogTable::names_as_replaced(const std::string& path, const std::string& other) {
  const auto text = disk_.read_file(path + "/" + std::string(kReplacedDirectories));
  if (!text || !text->has_value()) return false;
  std::string_view rest = **text;
  while (const auto replaced = next_line(rest))
    if (*replaced == other) return true;
  return false;
}

// If anything fails here, the partition keeps two logs and is offline until an operator removes
// one.
void LogTable::remove_replaced_by(const TopicPartition& partition, const std::string& path,
                                  const std::vector<std::string>& all) {
  const auto topic_of = [this](const std::string& directory) {
    const auto stored = disk_.read_file(directory + "/partition.metadata");
    if (!stored || !stored->has_value()) return TopicId();
    const auto decoded = decode_partition_metadata(**stored);
    return decoded ? decoded->topic_id : TopicId();
  };
  for (const std::string& replaced : all) {
    if (replaced == path || !names_as_replaced(path, replaced) || names_as_replaced(replaced, path))
      continue;
    // A log of an earlier topic with the same name is kept as a stray for the operator.
    const auto kind = topic_of(replaced) == topic_of(path) ? DirectoryName::Kind::deleted
                                                           : DirectoryName::Kind::stray;
    const std::string after =
        parent_directory(replaced) + "/" + marked_directory_name(partition, draw_unique(), kind);
    Status status = disk_.rename(replaced, after);
    if (status) status = disk_.sync_directory(parent_directory(after));
    if (!status)
      return log_error("The log in {} was replaced by the one in {} and could not be removed: {}",
                       replaced, path, status.error().message);
    log_info(
        "Removed the log in {}, whose place the one in {} had taken when the broker ended: it was "
        "renamed to {}",
        replaced, path, after);
    if (kind == DirectoryName::Kind::stray)
      note_stray(partition, after, StrayReason::topic_replaced);
  }
}

}  // namespace quokka
