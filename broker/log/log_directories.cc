#include "broker/log/log_directories.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "broker/log/directory_upkeep.h"
#include "broker/log/foreign_shutdown.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

bool any_has_cluster_id(const std::deque<LogDirectory>& directories) {
  return std::ranges::any_of(
      directories, [](const LogDirectory& each) { return each.meta().cluster_id.has_value(); });
}

// Returns the stamp with the highest count, without peers if it is outdated. It has the lowest
// generation, so that a disk which was offline during a recovery is recovered later.
MetadataStamp combined_stamp(Disk& disk, std::deque<LogDirectory>& directories) {
  MetadataStamp newest;
  int32_t generation = INT32_MAX;
  for (LogDirectory& directory : directories) {
    MetadataStamp stamp = directory.replicas().header().stamp;
    if (directory.offline() || stamp.count <= 0) continue;
    if (has_foreign_shutdown(disk, directory.path())) stamp.peers.clear();
    generation = std::min(generation, stamp.generation);
    if (std::tuple(stamp.count, stamp.peers.empty(), stamp.term, stamp.foreign_count) >
        std::tuple(newest.count, newest.peers.empty(), newest.term, newest.foreign_count))
      newest = std::move(stamp);
  }
  newest.generation = std::min(newest.generation, generation);
  if (!any_has_cluster_id(directories)) newest.peers.clear();
  return newest;
}

// A directory that is new or was offline has a lower stamp count, and outdated mirrors.
DirectoryHeader newest_header(std::deque<LogDirectory>& directories) {
  DirectoryHeader newest;
  for (LogDirectory& directory : directories) {
    DirectoryHeader header = directory.replicas().header();
    if (std::pair(header.stamp.count, header.mirrors.size()) >
        std::pair(newest.stamp.count, newest.mirrors.size()))
      newest = std::move(header);
  }
  return newest;
}

// Must precede the change that removes the evidence against the stamp.
Status invalidate_stamp(LogDirectory& directory) {
  directory.replicas().change_header([](DirectoryHeader& header) { header.stamp.peers.clear(); });
  return directory.replicas().sync();
}

// The marker stays until the logs are loaded. If the start fails before that, it must not count
// against the stamps that this start has stored.
void replace_foreign_shutdown(Disk& disk, LogDirectory& directory) {
  if (!has_foreign_shutdown(disk, directory.path()) || !invalidate_stamp(directory)) return;
  const std::string path = directory.path() + "/" + kCleanShutdownMark;
  const auto old = disk.read_file(path);
  if (!old) return directory.on_error(old.error());
  const Status status = disk.replace_file(
      path,
      bytes_of(old->value_or("").empty() ? kEmptyShutdownWithStamp : kCleanShutdownWithStamp));
  if (!status) directory.on_error(status.error());
}

}  // namespace

LogDirectories::LogDirectories(Disk& disk, Pool& pool, Loop& loop, Random& random,
                               Settings settings)
    : disk_(disk),
      loop_(loop),
      random_(random),
      settings_(std::move(settings)),
      scheduler_(pool, loop),
      logs_(disk, scheduler_, random, directories_),
      upkeep_(disk, scheduler_, logs_,
              settings_.recovery_point_interval.us > 0 ? RecoveryPoints::by_timer
                                                       : RecoveryPoints::with_flush),
      moves_({disk, scheduler_, directories_, logs_, upkeep_},
             std::max(1, settings_.move_threads.value_or(
                             static_cast<int32_t>(settings_.log_dirs.size())))) {
  // A disk that hangs must leave threads for the other disks.
  const size_t threads_max = settings_.pool_threads / (settings_.log_dirs.size() > 1 ? 2 : 1);
  for (const std::string& path : settings_.log_dirs)
    upkeep_.add(directories_.emplace_back(disk, path), std::max<size_t>(1, threads_max));
  for (LogDirectory& each : directories_) each.health()->set_deletion_hold(deletion_hold_);
}

LogDirectories::~LogDirectories() { scheduler_.stop(); }

Result<LogDirectories::Identity> LogDirectories::open() {
  if (auto status = refuse_duplicates(); !status) return status.error();
  Identity identity;
  std::string reasons;
  size_t usable = 0;
  for (LogDirectory& directory : directories_) {
    if (auto status = directory.open(); !status) return status.error();
    if (directory.offline()) {
      reasons += "; " + directory.health()->reason();
      continue;
    }
    ++usable;
    upkeep_.of(directory.health()).flusher().open();
    const MetaProperties& meta = directory.meta();
    if (meta.cluster_id && identity.cluster_id && *meta.cluster_id != *identity.cluster_id)
      return Error{ErrorCode::INCONSISTENT_CLUSTER_ID,
                   directory.path() + "/meta.properties has cluster.id " + *meta.cluster_id +
                       ", but another of log.dirs has " + *identity.cluster_id};
    if (meta.broker_id && identity.broker_id && *meta.broker_id != *identity.broker_id)
      return Error{ErrorCode::INVALID_CONFIG, directory.path() + "/meta.properties has broker.id " +
                                                  std::to_string(meta.broker_id->value) +
                                                  ", but another of log.dirs has " +
                                                  std::to_string(identity.broker_id->value)};
    if (meta.cluster_id) identity.cluster_id = meta.cluster_id;
    if (meta.broker_id) identity.broker_id = meta.broker_id;
    identity.has_unowned_logs |= directory.has_unowned_logs();
    identity.has_empty_directory |= directory.is_empty();
    if (&directory == &directories_.front()) identity.first_place = directory.lock_place();
  }
  if (usable == 0)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "none of log.dirs can be used" + reasons};
  identity.stamp = combined_stamp(disk_, directories_);
  if (identity.stamp.peers.empty() && (identity.broker_id || identity.has_unowned_logs))
    identity.stamp.foreign_count = MetadataStamp::kNextCount;
  return identity;
}

Status LogDirectories::refuse_duplicates() {
  std::map<std::string, std::string> paths;  // keyed by Disk::identity
  for (const LogDirectory& directory : directories_) {
    const std::string& path = directory.path();
    if (!disk_.make_directories(path)) continue;  // LogDirectory::open reports it
    const auto identity = disk_.identity(path);
    if (!identity) continue;
    const auto [first, is_new] = paths.emplace(*identity, path);
    if (!is_new)
      return Error{ErrorCode::INVALID_CONFIG, "log.dirs has one directory twice, as " +
                                                  first->second + " and as " + path +
                                                  ": name it once"};
  }
  return {};
}

Status LogDirectories::expect_logs(const std::vector<TopicPartition>& partitions) {
  if (any_offline()) return {};  // the partitions may be in the offline directory
  std::vector<std::string> missing;
  for (const TopicPartition& partition : partitions) {
    const bool is_there =
        std::any_of(directories_.begin(), directories_.end(), [&](const LogDirectory& directory) {
          const auto exists = disk_.exists(directory.path() + "/" + partition.str());
          return !exists || *exists;
        });
    if (!is_there) missing.push_back(partition.str());
  }
  if (missing.empty()) return {};
  std::string reasons;
  for (const LogDirectory& directory : directories_) {
    if (!guard_on("H28 i") || !directory.is_empty()) continue;
    const std::string reason = fmt::format(
        "{0} is empty, but this broker is the only running in-sync replica of {1} partitions that "
        "are in none of log.dirs, for example {2}. "
        "Mount the disk that is missing, or start the brokers of the other replicas first. If the "
        "records are lost, create an empty file "
        "{0}/meta.properties, and the broker will use the empty directory",
        directory.path(), missing.size(), missing.front());
    directory.health()->fail(reason);
    reasons += (reasons.empty() ? "" : "; ") + reason;
  }
  const bool any_left =
      std::any_of(directories_.begin(), directories_.end(),
                  [](const LogDirectory& directory) { return !directory.offline(); });
  return any_left ? Status() : Status(Error{ErrorCode::KAFKA_STORAGE_ERROR, reasons});
}

Status LogDirectories::bind_identity(const std::string& cluster_id, BrokerId broker_id) {
  if (!any_has_cluster_id(directories_))
    for (LogDirectory& directory : directories_) (void)invalidate_stamp(directory);
  for (LogDirectory& directory : directories_) {
    if (directory.offline()) continue;
    if (auto status = directory.bind_identity(cluster_id, broker_id, scheduler_.wall_now());
        !status)
      return status;
    replace_foreign_shutdown(disk_, directory);
  }
  return {};
}

void LogDirectories::load(std::function<LogConfigPtr(const std::string& topic)> config_of,
                          DirectoryLoader::OnProgress progress, DirectoryLoader::OnLoaded done) {
  const DirectoryLoader::Ports ports{disk_, scheduler_, random_, directories_, logs_};
  DirectoryLoader::Settings settings{settings_.recovery_threads_per_directory,
                                     std::move(config_of)};
  auto loader = std::make_shared<DirectoryLoader>(ports, std::move(settings), std::move(progress),
                                                  std::move(done));
  scheduler_.run([this, loader = std::move(loader)] {
    for (LogDirectory& directory : directories_)
      if (!directory.offline()) directory.health()->space().measure(disk_);
    logs_.remove_replaced_logs();
    loader->start();
  });
}

void LogDirectories::start(Function<void(const Failed&)> on_offline) {
  upkeep_.set_on_offline(std::move(on_offline));
  const Duration second = Duration::seconds(1);
  scheduler_.run_every(scheduler_.pool(), second, second, [this] {
    upkeep_.report_failures();
    upkeep_.give_back_descriptors();
  });
  for (LogDirectory& directory : directories_) start_timers(directory);
  moves_.resume();
}

// Each directory has its own timers and threads, so that a disk that hangs delays no other.
void LogDirectories::start_timers(LogDirectory& directory) {
  DirectoryUpkeep& upkeep = upkeep_.of(directory.health());
  const auto every = [&](Duration interval, Task work) {
    scheduler_.run_every(upkeep.pool(), interval, interval, std::move(work));
  };
  const auto checkpoint_every = [&](Duration interval, Checkpoint which) {
    every(interval, [&upkeep, which] { upkeep.write_checkpoint(which); });
  };
  every(Duration::seconds(1), [this, &upkeep] {
    upkeep.tend_descriptors();
    upkeep.directory().replicas().sync_soon(upkeep.pool());
    strays_.remove_due(*upkeep.directory().health(), scheduler_.now());
  });
  every(DirectorySpace::kProbeInterval, [this, &upkeep] {
    upkeep.tend_space();
    upkeep_.retry_truncations(upkeep.directory());
  });
  // One timer serves both intervals, because the background flushes must not overlap.
  const Duration interval = settings_.flush_interval;
  const int64_t checks = (interval.us - 1) / settings_.flush_check_interval.us + 1;
  const Duration step{(interval.us + checks - 1) / checks};
  auto flush = [this, &upkeep, interval, checks, due = scheduler_.now() + interval]() mutable {
    if (checks > 1 && scheduler_.now() < due) return upkeep.flush_due();
    due = scheduler_.now() + interval;
    upkeep.flush_all();
  };
  // A check that came early would find that a log's flush.ms has not quite elapsed.
  scheduler_.run_every(
      upkeep.pool(), step, step, flush,
      checks > 1 ? LogScheduler::Schedule::exact : LogScheduler::Schedule::on_grid);
  if (settings_.recovery_point_interval.us > 0)
    checkpoint_every(settings_.recovery_point_interval, Checkpoint::recovery_point);
  every(settings_.high_watermark_interval, [&upkeep] { upkeep.checkpoint_high_watermarks(); });
  checkpoint_every(settings_.log_start_interval, Checkpoint::log_start);
  scheduler_.run_every(upkeep.pool(), settings_.initial_delay, settings_.retention_interval,
                       [this, &upkeep] { upkeep.apply_retention(scheduler_.wall_now()); });
  every(settings_.producer_expiry_interval, [&upkeep] { upkeep.expire_producers(); });
}

void LogDirectories::store_stamp(const MetadataStamp& stamp, Function<void(Status)> done) {
  DirectoryHeader newest = newest_header(directories_);
  newest.stamp = stamp;
  settle_mirrors(newest);
  const auto change = [&](DirectoryHeader& header) {
    header.stamp = stamp;
    header.mirrors = newest.mirrors;
  };
  store_header(change, std::move(done));
}

// A mirror that has disappeared within one generation was removed on purpose. While deletions are
// held, the generation and the links may be from different sides of a restore.
void LogDirectories::settle_mirrors(DirectoryHeader& header) const {
  if (!has_read_links_ || deletion_hold_.is_active()) return;
  std::erase_if(header.mirrors, [&](const auto& each) {
    return !each.second.is_listed && each.second.generation >= header.stamp.generation;
  });
  for (auto& [topic, mirror] : header.mirrors)
    if (mirror.is_listed) mirror.generation = header.stamp.generation;
}

// A timer of each directory repeats a write that has failed.
void LogDirectories::change_mirrors(const std::function<void(DirectoryHeader&)>& change) {
  DirectoryHeader newest = newest_header(directories_);
  const auto before = newest.mirrors;
  change(newest);
  if (newest.mirrors == before) return;
  store_header([&](DirectoryHeader& header) { header.mirrors = newest.mirrors; }, nullptr);
}

void LogDirectories::store_mirrors(std::map<TopicId, std::string> link_by_topic,
                                   const std::set<TopicId>& known) {
  has_read_links_ = true;
  change_mirrors([&](DirectoryHeader& header) {
    for (const TopicId& topic : known) header.mirrors.erase(topic);
    for (auto& [topic, mirror] : header.mirrors) mirror.is_listed = false;
    for (auto& [topic, link] : link_by_topic)
      header.mirrors[topic] = {header.stamp.generation, true, std::move(link)};
    settle_mirrors(header);
  });
}

void LogDirectories::forget_lost_mirrors(const std::string& link) {
  change_mirrors([&](DirectoryHeader& header) {
    std::erase_if(header.mirrors, [&](const auto& each) {
      return !each.second.is_listed && each.second.link == link;
    });
  });
}

std::map<TopicId, std::string> LogDirectories::lost_mirrors() {
  const DirectoryHeader header = newest_header(directories_);
  std::map<TopicId, std::string> lost;
  for (const auto& [topic, mirror] : header.mirrors)
    if (!mirror.is_listed && mirror.generation < header.stamp.generation) lost[topic] = mirror.link;
  return lost;
}

std::vector<Uuid> LogDirectories::promoted_mirrors() {
  std::vector<Uuid> all;
  for (LogDirectory& directory : directories_)
    add_promoted_mirrors(all, directory.replicas().header().promoted_mirrors);
  return all;
}

void LogDirectories::store_promoted_mirrors(const std::vector<Uuid>& added,
                                            Function<void(Status)> done) {
  std::vector<Uuid> all = promoted_mirrors();
  add_promoted_mirrors(all, added);
  store_header([&](DirectoryHeader& header) { header.promoted_mirrors = all; }, std::move(done));
}

void LogDirectories::store_header(const std::function<void(DirectoryHeader&)>& change,
                                  Function<void(Status)> done) {
  struct Writes {
    Function<void(Status)> done;
    size_t left = 0;
  };
  const auto writes = std::make_shared<Writes>(Writes{std::move(done)});
  const auto on_written = [writes, &loop = loop_](Status status) {
    loop.post([writes, status = std::move(status)] {
      if ((--writes->left == 0 || status.ok()) && writes->done)
        std::exchange(writes->done, nullptr)(status);
    });
  };
  for (LogDirectory& directory : directories_) {
    directory.replicas().change_header(change);
    if (directory.offline() || directory.health()->hangs()) continue;
    ++writes->left;
    directory.replicas().sync_soon(upkeep_.of(directory.health()).pool(), on_written);
  }
  if (writes->left > 0) return;
  writes->left = 1;
  on_written(Error{ErrorCode::KAFKA_STORAGE_ERROR, "all log directories are offline or hang"});
}

void LogDirectories::set_reserve(std::optional<int64_t> bytes) {
  for (LogDirectory& directory : directories_) directory.health()->space().set_reserve(bytes);
}

std::vector<DirectoryHealthPtr> LogDirectories::directories() const {
  std::vector<DirectoryHealthPtr> all;
  for (const LogDirectory& directory : directories_) all.push_back(directory.health());
  return all;
}

bool LogDirectories::any_offline() const {
  return std::any_of(directories_.begin(), directories_.end(),
                     [](const LogDirectory& directory) { return directory.offline(); });
}

std::vector<LogDirectories::DirectoryView> LogDirectories::describe() const {
  std::vector<DirectoryView> views;
  for (const LogDirectory& directory : directories_) {
    DirectoryView view;
    view.path = directory.path();
    view.offline = directory.offline();
    if (!view.offline) {
      // On some file systems the call would block too, so the last measurement takes its place.
      const DirectoryHealthPtr& health = directory.health();
      if (const Result<DiskSpace> space = health->hangs()
                                              ? Result<DiskSpace>(health->space().status().disk)
                                              : disk_.space(view.path)) {
        view.free_bytes = space->free_bytes;
        view.total_bytes = space->total_bytes;
      }
      for (const PartitionLogPtr& log : logs_.all_in(directory)) {
        StateLock lock(*log->mutex);
        view.partitions.push_back(
            {log->partition, log->log->local().size_bytes(), log->log->log_end(), false});
      }
      for (const FutureLogPtr& future : logs_.futures()) {
        if (future->health != directory.health()) continue;
        const FutureLog::View copy = future->view();
        view.partitions.push_back({future->partition, copy.bytes, copy.log_end, true});
      }
    }
    views.push_back(std::move(view));
  }
  return views;
}

void LogDirectories::stop() { scheduler_.stop(); }

void LogDirectories::close() {
  // Stop the moves first, because a future log could otherwise replace a log that is being closed.
  for (const FutureLogPtr& future : logs_.futures()) future->stop_work();
  for (LogDirectory& directory : directories_) {
    if (directory.offline()) continue;
    if (guard_on("H59 c") && !directory.loaded()) {
      // Nothing was changed, so a directory that was clean is still clean.
      if (directory.was_clean()) directory.mark_clean_shutdown();
    } else if (logs_.close_all_in(directory) && !directory.offline()) {
      directory.mark_clean_shutdown();
      directory.remove_lock_file();
    }
    (void)directory.replicas().sync();  // A pending write must not outlast the lock.
    directory.unlock();
  }
}

}  // namespace quokka
