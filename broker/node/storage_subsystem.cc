#include "broker/node/storage_subsystem.h"

#include <algorithm>

#include "broker/control/control_requests.h"
#include "coord/registration/cluster_setup.h"
#include "coord/registration/sole_replicas.h"
#include "coord/znodes/admin.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

LogDirectories::Settings log_settings(const BrokerConfig& config) {
  LogDirectories::Settings settings;
  settings.log_dirs = config.log_dirs;
  settings.recovery_threads_per_directory = config.num_recovery_threads_per_data_dir;
  if (config.num_replica_alter_log_dirs_threads)
    settings.move_threads = *config.num_replica_alter_log_dirs_threads;
  settings.recovery_point_interval =
      Duration::millis(config.log_flush_offset_checkpoint_interval_ms.value_or(0));
  settings.high_watermark_interval =
      Duration::millis(config.replica_high_watermark_checkpoint_interval_ms);
  settings.log_start_interval =
      Duration::millis(config.log_flush_start_offset_checkpoint_interval_ms);
  settings.retention_interval = Duration::millis(config.log_retention_check_interval_ms);
  settings.producer_expiry_interval =
      Duration::millis(config.producer_id_expiration_check_interval_ms);
  settings.initial_delay = Duration::millis(config.log_initial_task_delay_ms);
  settings.flush_interval = Duration::millis(config.quokka_log_sync_interval_ms);
  settings.flush_check_interval =
      Duration::millis(std::clamp<int64_t>(config.log_flush_scheduler_interval_ms, 10, 1000));
  settings.pool_threads = static_cast<size_t>(std::max(2, config.background_threads));
  return settings;
}

LogCleaner::Settings cleaner_settings(const BrokerConfig& config) {
  LogCleaner::Settings settings;
  const int32_t threads = std::max(1, config.log_cleaner_threads);
  settings.threads = threads;
  settings.cleaning.map_bytes_max =
      static_cast<size_t>(config.log_cleaner_dedupe_buffer_size / threads);
  settings.cleaning.map_load = config.log_cleaner_io_buffer_load_factor;
  // Each thread uses half of its share for reading and half for writing.
  settings.cleaning.buffer_bytes =
      static_cast<size_t>(std::max(config.log_cleaner_io_buffer_size / threads / 2, 4096));
  settings.bytes_per_second = config.log_cleaner_io_max_bytes_per_second;
  settings.backoff = Duration::millis(config.log_cleaner_backoff_ms);
  return settings;
}

// Logs ten lines for a directory that needs recovery, and one for a clean one.
void log_load_progress(const LogDirectories::Progress& progress) {
  const auto tenths = [&](size_t partitions) {
    return partitions * 10 / progress.partitions_total;
  };
  const size_t loaded = progress.partitions_done;
  if (loaded == progress.partitions_total ||
      (progress.recovery.recovered && tenths(loaded) > tenths(loaded - 1)))
    log_info("Loading logs in {}: {} of {} partitions loaded", progress.directory, loaded,
             progress.partitions_total);
  for (const std::string& note : progress.recovery.notes) log_warn("{}", note);
}

}  // namespace

StorageSubsystem::StorageSubsystem(NodeContext& context, Subsystem& all)
    : context_(context),
      all_(all),
      directories_(context.ports().disk, context.pool(), context.loop(), context.ports().random,
                   log_settings(context.config())) {
  directories_.upkeep().time_flushes(
      context.metrics().timing("kafka_log_LogFlushStats", "LogFlushRateAndTimeMs"));
  context.services().provide(directories_);
}

Async<Status> StorageSubsystem::open() {
  const auto open_all = [this] { return directories_.open(); };
  Result<LogDirectories::Identity> found = co_await context_.on_pool(open_all);
  if (!found) co_return found.error();
  identity_ = *std::move(found);
  const BrokerId configured = context_.config().broker_id;
  if (!identity_.broker_id || configured.value < 0 || *identity_.broker_id == configured)
    co_return Status();
  co_return Error{ErrorCode::INVALID_CONFIG,
                  "broker.id is " + std::to_string(configured.value) +
                      ", but log.dirs store broker.id " +
                      std::to_string(identity_.broker_id->value) +
                      " in meta.properties: correct broker.id or log.dirs"};
}

Async<Status> StorageSubsystem::detect_missing_disks() {
  if (!identity_.has_empty_directory) co_return Status();
  const auto found = co_await find_sole_replicas(context_.zookeeper(), context_.self());
  if (!found) co_return found.error();
  const auto expect = [this, partitions = *found] { return directories_.expect_logs(partitions); };
  co_return co_await context_.on_pool(expect);
}

Async<Status> StorageSubsystem::bind_identity(const std::string& cluster_id) {
  return context_.on_pool(
      [this, cluster_id] { return directories_.bind_identity(cluster_id, context_.self()); });
}

Async<Status> StorageSubsystem::count_start() {
  const Result<int32_t> count = co_await count_broker_start(context_.zookeeper(), context_.self());
  if (!count) co_return count.error();
  directories_.set_start_count(*count);
  co_return Status();
}

void StorageSubsystem::load(StepDone done) {
  is_loading_ = true;
  // A dynamic config may have changed the number since the constructor ran.
  directories_.set_recovery_threads(context_.config().num_recovery_threads_per_data_dir);
  directories_.set_reserve(context_.config().quokka_log_dir_reserve_bytes);
  directories_.load(
      [this](const std::string& topic) { return context_.topic_configs().settings_of(topic); },
      log_load_progress,
      [this, done = std::move(done)](Result<LogDirectories::LoadReport> report) mutable {
        is_loading_ = false;
        if (!report) return done(report.error());
        on_loaded(*report);
        done({});
      });
}

void StorageSubsystem::on_loaded(const LogDirectories::LoadReport& report) {
  for (const std::string& note : report.notes) log_info("{}", note);
  for (const auto& failed : report.offline)
    log_error("Not serving replicas: log directory {} is offline: {}", failed.directory,
              failed.reason);
  for (const auto& log : report.offline_logs)
    log_error("Partition {} is offline on this broker: {}", log.partition, log.reason);
  if (context_.config().log_cleaner_enable) {
    const NodePorts& ports = context_.ports();
    cleaner_ = std::make_unique<LogCleaner>(
        cleaner_settings(context_.config()),
        LogCleaner::Ports{ports.disk, directories_, ports.pool, context_.loop(), ports.random});
  }
  context_.metrics().collect([this](MetricSink& sink) { collect(sink); });
}

void StorageSubsystem::collect(MetricSink& sink) {
  if (cleaner_) cleaner_->collect(sink);
  directories_.moves().collect(sink);
  double offline = 0;
  for (const DirectoryHealthPtr& directory : directories_.directories()) {
    offline += directory->offline() ? 1 : 0;
    sink.gauge("kafka_log_LogManager", "LogDirectoryOffline", {{"logDirectory", directory->path()}},
               directory->offline() ? 1 : 0);
    sink.gauge("kafka_log_LogManager", "LogDirectoryHung", {{"logDirectory", directory->path()}},
               directory->hangs() ? 1 : 0);
  }
  sink.gauge("kafka_log_LogManager", "OfflineLogDirectoryCount", {}, offline);
}

void StorageSubsystem::start() {
  directories_.start(
      [this](const LogDirectories::Failed& failed) { on_directory_offline(failed); });
  if (cleaner_) cleaner_->start();
}

// The space level of a replica changes with that of its directory, and when the replica moves to
// another directory. The controller is also notified when a hung disk has recovered, so that it
// repeats the requests that failed meanwhile.
void StorageSubsystem::tick() {
  if (context_.is_stopping()) return;
  const std::vector<DirectoryHealthPtr> directories = directories_.directories();
  uint64_t changes = 0;
  size_t logs = 0;
  for (const DirectoryHealthPtr& each : directories) {
    changes += each->space().changes() + each->activity().recoveries;
    if (directories.size() > 1 && each->space().level() != SpaceLevel::ample)
      logs += directories_.logs().all_in(directories_.logs().directory_of(each)).size();
  }
  if (changes == space_changes_ && logs == logs_on_full_disks_) return;
  space_changes_ = changes;
  logs_on_full_disks_ = logs;
  notify_controller();
}

void StorageSubsystem::reconfigure(const BrokerConfig& config) {
  directories_.set_reserve(config.quokka_log_dir_reserve_bytes);
  if (cleaner_) cleaner_->reconfigure(cleaner_settings(config));
  directories_.moves().set_rate(config.replica_alter_log_dirs_io_max_bytes_per_second);
}

void StorageSubsystem::on_directory_offline(const LogDirectories::Failed& failed) {
  log_error(
      "Stopped serving replicas: log directory {} is offline until the next start: {}. Correct the "
      "cause, then restart this broker",
      failed.directory, failed.reason);
  context_.services().get<ControlRequests>().run(
      [this, partitions = failed.partitions] { all_.on_replicas_offline(partitions); });
  notify_controller();
  if (std::ranges::all_of(directories_.directories(),
                          [](const auto& health) { return health->offline(); }))
    context_.fail("all log directories are offline");
}

void StorageSubsystem::notify_controller() {
  context_.services().get<ZookeeperSession>().create(
      znodes::log_dir_event_prefix(), znodes::encode_log_dir_event(context_.self()),
      CreateMode::persistent_sequential, [this](ZkOutcome outcome, const std::string&) {
        // A duplicate notification is harmless, but a lost one prevents the failover.
        if (outcome == ZkOutcome::connection_loss) return notify_controller();
        if (outcome != ZkOutcome::ok)
          log_warn(
              "The controller was not notified of a change of a log directory or of remote "
              "storage: {}. If partitions do not fail over, restart this broker",
              outcome);
      });
}

void StorageSubsystem::stop(Task done) {
  directories_.stop();
  if (!cleaner_) return done();
  cleaner_->stop(std::move(done));
}

void StorageSubsystem::close(Task done) {
  // Pool threads still work on logs that are loading. The next start recovers those logs.
  if (is_loading_) return done();
  context_.pool().run([this, done = std::move(done)]() mutable {
    directories_.close();
    context_.loop().post(std::move(done));
  });
}

}  // namespace quokka
