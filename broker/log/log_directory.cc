#include "broker/log/log_directory.h"

#include <algorithm>

#include "broker/log/foreign_shutdown.h"
#include "broker/log/log_names.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr std::string_view kRecoveryPoints = "recovery-point-offset-checkpoint";
constexpr std::string_view kHighWatermarks = "replication-offset-checkpoint";
constexpr std::string_view kLogStarts = "log-start-offset-checkpoint";
constexpr std::string_view kFirstDirtyOffsets = "cleaner-offset-checkpoint";

}  // namespace

// Like Kafka, Quokka creates the cleaner's checkpoint only after the first compaction.
LogDirectory::LogDirectory(Disk& disk, const std::string& path)
    : disk_(disk),
      health_(std::make_shared<DirectoryHealth>(path)),
      checkpoints_{{{disk, path, kRecoveryPoints},
                    {disk, path, kHighWatermarks},
                    {disk, path, kLogStarts},
                    {disk, path, kFirstDirtyOffsets, CheckpointFile::WhenEmpty::leave_out}}} {}

void LogDirectory::on_error(const Error& error) {
  if (!health_->note_shortage(error)) return health_->fail(error.message);
  if (error.code == kOutOfDescriptors) log_error_every(Duration::seconds(10), "{}", error.message);
}

Status LogDirectory::open() {
  const auto go_offline = [this](const Error& error) {
    health_->fail(error.message);
    return Status();
  };
  if (auto status = disk_.make_directories(path()); !status) return go_offline(status.error());
  auto lock = disk_.lock(path() + "/.lock");
  if (!lock) return go_offline(lock.error());
  if (*lock == nullptr)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 "another process has locked " + path() + " (" + path() +
                     "/.lock): a broker runs on this log directory; stop it first. Deleting .lock "
                     "does not help"};
  {
    MutexLock held(mutex_);
    lock_ = std::move(*lock);
  }
  const std::string file = path() + "/meta.properties";
  const auto text = disk_.read_file(file);
  if (!text) return go_offline(text.error());
  const bool is_there = text->has_value();
  if (is_there && trimmed(**text).empty()) {
    log_warn("Rewriting {}: the file is empty, probably because of a power failure", file);
  } else if (is_there) {
    if (auto status = read_identity(**text); !status) return status;
  }
  if (auto status = replicas_.read(); !status)
    return status.code() == ErrorCode::UNSUPPORTED_VERSION ? status : go_offline(status.error());
  if (meta_.broker_id) return {};
  const auto entries = disk_.list(path());
  if (!entries) return go_offline(entries.error());
  has_unowned_logs_ =
      std::any_of(entries->begin(), entries->end(), [](const DirectoryEntry& entry) {
        return entry.is_directory && parse_directory_name(entry.name);
      });
  is_empty_ = !is_there && !has_unowned_logs_;
  return {};
}

Status LogDirectory::read_identity(std::string_view text) {
  const std::string file = path() + "/meta.properties";
  auto meta = decode_meta_properties(text);
  if (!meta) return Error{ErrorCode::INVALID_CONFIG, file + ": " + meta.error().message};
  if (meta->version != 0)
    return Error{ErrorCode::INVALID_CONFIG,
                 file + " has version " + std::to_string(meta->version) +
                     ": it belongs to a KRaft broker, not to one with ZooKeeper"};
  meta_ = *std::move(meta);
  if (meta_.cluster_id == "") meta_.cluster_id.reset();
  return {};
}

std::string LogDirectory::lock_place() {
  MutexLock held(mutex_);
  return lock_ ? lock_->place() : std::string();
}

Status LogDirectory::bind_identity(const std::string& cluster_id, BrokerId broker_id,
                                   WallTime now) {
  const std::string file = path() + "/meta.properties";
  if (meta_.cluster_id && *meta_.cluster_id != cluster_id)
    return Error{ErrorCode::INCONSISTENT_CLUSTER_ID,
                 file + " belongs to cluster " + *meta_.cluster_id +
                     ", but ZooKeeper has the cluster " + cluster_id +
                     ": check zookeeper.connect and log.dirs"};
  if (meta_.broker_id && *meta_.broker_id != broker_id)
    return Error{ErrorCode::INVALID_CONFIG,
                 file + " belongs to broker " + std::to_string(meta_.broker_id->value) +
                     ", but this broker has broker.id " + std::to_string(broker_id.value) +
                     ": correct broker.id or log.dirs"};
  if (meta_.cluster_id && meta_.broker_id) return {};
  meta_.cluster_id = cluster_id;
  meta_.broker_id = broker_id;
  if (auto status = disk_.replace_file(file, bytes_of(encode_meta_properties(meta_, now))); !status)
    health_->fail(status.error().message);
  return {};
}

Result<std::vector<std::string>> LogDirectory::begin_loading(
    const std::vector<DirectoryEntry>& entries) {
  was_clean_ = std::any_of(entries.begin(), entries.end(), [](const auto& entry) {
    return entry.name == kCleanShutdownMark && !entry.is_directory;
  });
  if (auto status = previous_run_.read(start_count_); !status) return status.error();
  if (was_clean_) {
    if (auto status =
            guard_on("H59 a") ? disk_.remove(path() + "/" + kCleanShutdownMark) : Status();
        !status)
      return status.error();
    if (auto status = guard_on("H59 b") ? disk_.sync_directory(path()) : Status(); !status)
      return status.error();
  }
  std::vector<std::string> notes;
  for (CheckpointFile& checkpoint : checkpoints_) {
    const Status status = checkpoint.read();
    if (status.ok()) continue;
    if (status.code() == kOutOfDescriptors) return status.error();
    notes.push_back("Ignoring the checkpoint " + checkpoint.path() +
                    " because it is damaged: " + status.error().message);
  }
  return notes;
}

// Matches "<name>.tmp" and "<name>.<number>.tmp".
bool LogDirectory::is_unfinished(std::string_view name) {
  if (name == DirectorySpace::kProbeFile) return true;
  if (!name.ends_with(".tmp") || name == kRunWitness) return false;
  name.remove_suffix(4);
  // The broker may be storing its metadata stamp in this file while the logs are loaded. If a crash
  // has left the temporary file, the next write replaces it.
  if (name == ReplicaFile::kName) return false;
  if (name == kCleanShutdownMark || name == "meta.properties" || name.starts_with("quokka-"))
    return true;
  const auto names = {kRecoveryPoints, kHighWatermarks, kLogStarts, kFirstDirtyOffsets};
  return std::any_of(names.begin(), names.end(), [&](std::string_view checkpoint) {
    if (!name.starts_with(checkpoint)) return false;
    const std::string_view rest = name.substr(checkpoint.size());
    return rest.empty() || (rest[0] == '.' && number_in<uint64_t>(rest.substr(1)));
  });
}

void LogDirectory::renew_lock() {
  Status renewed;
  {
    MutexLock held(mutex_);
    if (lock_) renewed = lock_->renew();
  }
  if (!renewed) health_->fail(renewed.error().message);
}

void LogDirectory::mark_clean_shutdown() {
  const bool has_records = loaded_ || previous_run_.closed_the_table();
  if (start_count_ && (loaded_ || previous_run_.is_current()))
    replicas_.change_header([&](DirectoryHeader& header) { header.start_count = *start_count_; });
  if (!replicas_.sync()) return;
  previous_run_.remove_witness();
  (void)disk_.replace_file(
      path() + "/" + kCleanShutdownMark,
      bytes_of(has_records ? kCleanShutdownWithRecords : kCleanShutdownWithStamp));
}

void LogDirectory::remove_lock_file() { (void)disk_.remove(path() + "/.lock"); }

void LogDirectory::unlock() {
  MutexLock held(mutex_);
  lock_.reset();
}

}  // namespace quokka
