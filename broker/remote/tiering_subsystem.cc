#include "broker/remote/tiering_subsystem.h"

#include <algorithm>

#include "broker/config/topic_settings.h"
#include "broker/fetch/fetch_reader.h"
#include "broker/peers/leader_epoch_requester.h"
#include "broker/recovery/pending_deletions.h"
#include "broker/remote/diagnosis/tiering_metrics.h"
#include "broker/remote/lost_config.h"
#include "broker/remote/recall_guard.h"
#include "broker/remote/remote_timestamps.h"
#include "broker/remote/tier_scheduler.h"
#include "broker/remote/topic_sweeper.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr Duration kPollIntervalMin = Duration::millis(10),
                   kPollIntervalMax = Duration::millis(500);

TierSettings tier_settings(const BrokerConfig& config) {
  return {Duration::millis(config.remote_log_manager_task_interval_ms),
          Duration::millis(config.remote_log_manager_task_retry_backoff_ms),
          Duration::millis(config.remote_log_manager_task_retry_backoff_max_ms),
          config.remote_log_manager_task_retry_jitter,
          config.quokka_remote_segment_ms,
          Duration::millis(std::min(config.quokka_remote_grace_period_ms, INT64_MAX / 2000))};
}

ByteBudget copy_quota(const BrokerConfig& config, MonoTime now) {
  return {config.remote_log_manager_copy_max_bytes_per_second,
          Duration::seconds(int64_t{config.remote_log_manager_copy_quota_window_num} *
                            config.remote_log_manager_copy_quota_window_size_seconds),
          now};
}

std::optional<RemoteTopic> describe_tiered_topic(NodeContext& node, const TopicId& id) {
  const ClusterViewPtr view = node.view().get();
  const TopicView* known = view->topic(id);
  if (known == nullptr || known->partitions.empty()) return std::nullopt;
  RemoteTopic topic{known->name,
                    id,
                    known->partitions.back().index.value + 1,
                    INT16_MAX,
                    node.topic_configs().overrides_of(known->name),
                    {}};
  if (topic.configs.empty() || topic.configs == cautious_topic_settings()) return std::nullopt;
  // A reassignment adds replicas for a while, so the smallest partition counts.
  for (const PartitionView& partition : known->partitions) {
    topic.replication_factor =
        std::clamp(static_cast<int32_t>(partition.replicas.size()), 1, topic.replication_factor);
  }
  const LogConfigPtr config = node.topic_configs().settings_of(known->name);
  for (const auto& [key, value] : {std::pair("retention.ms", config->retention_ms),
                                   {"retention.bytes", config->retention_bytes},
                                   {"local.retention.ms", config->local_retention_ms},
                                   {"local.retention.bytes", config->local_retention_bytes}})
    if (!topic.configs.contains(key)) topic.inherited_configs[key] = std::to_string(value);
  return topic;
}

}  // namespace

struct TieringSubsystem::Parts {
  Parts(NodeContext& node, const Services& services, const RemotePorts& ports)
      : identity(ports.store, services.get<const BrokerIdentity>().cluster_id),
        context{tier_settings(node.config()),
                ports.store,
                identity,
                services.get<LogDirectories>(),
                node.loop(),
                node.ports().random,
                {node.metrics(), "Copy"},
                {node.metrics(), "Fetch"},
                {node.metrics(), "Delete"},
                [&node](const TopicId& id) { return describe_tiered_topic(node, id); }},
        monitor(context, services.get<ZookeeperSession>(), ports.upkeep),
        scheduler(context, ports, services.get<ReplicaTable>(), monitor,
                  copy_quota(node.config(), node.loop().now())),
        sweeper(context, services.get<ZookeeperSession>(), ports.upkeep, node.view()),
        recall_guard(context, services.get<ZookeeperSession>(), scheduler),
        timestamps(ports.store, disk_cache, ports.reads, tiered) {}

  StoreIdentity identity;
  TierContext context;
  StoreMonitor monitor;
  TierScheduler scheduler;
  TopicSweeper sweeper;
  RecallGuard recall_guard;
  const TieredLookup tiered = std::bind_front(&TierScheduler::tiered, &scheduler);
  DiskCache disk_cache;
  RemoteTimestamps timestamps;
  RemoteSource* source = nullptr;  // FetchReader owns it.
};

TieringSubsystem::TieringSubsystem(NodeContext& context) : context_(context) {
  Services& services = context.services();
  const std::optional<RemotePorts>& ports = context.ports().remote;
  if (!ports) {
    services.provide(no_tiering_);
    return;
  }
  parts_ = std::make_unique<Parts>(context, services, *ports);
  parts_->context.request_leader_epoch =
      std::bind_front(&LeaderEpochRequester::request, &services.get<LeaderEpochRequester>());
  parts_->context.look_for_config = [this](const std::string& topic,
                                           const RetentionRecord& recorded) {
    polling_.post([this, topic, recorded] {
      report_if_config_is_lost(context_.services().get<ZookeeperSession>(), polling_,
                               parts_->context.directories.deletion_hold(), topic, recorded);
    });
  };
  services.provide(parts_->scheduler);
  auto source = std::make_unique<RemoteSource>(parts_->context, context.config(), ports->reads,
                                               parts_->disk_cache, parts_->tiered);
  parts_->source = source.get();
  auto& reader = services.get<FetchReader>();
  reader.add_source(std::move(source));
  reader.timestamps().set_remote(std::bind_front(&RemoteTimestamps::search, &parts_->timestamps));
  context.metrics().gauge("kafka_log_remote_RemoteLogManager", "CachedBytes", {},
                          [this] { return static_cast<double>(parts_->source->cached_bytes()); });
  context.metrics().collect(
      [this](MetricSink& sink) { write_tiering_metrics(diagnosis_.facts(), sink); });
  context.metrics().describe(
      "kafka_log_remote_RemoteLogManager",
      "Tiered storage: 1 if the store is available, partitions that fail, bytes in the read cache, "
      "and seconds until a log directory is full while uploads are behind");
}

TieringSubsystem::~TieringSubsystem() = default;

void TieringSubsystem::prepare(StepDone done) {
  const int64_t bytes = context_.config().quokka_remote_cache_disk_bytes;
  if (!parts_ || bytes == 0) return done({});
  const auto open = [this, bytes] {
    const Status opened =
        parts_->disk_cache.open(context_.ports().disk, context_.config().log_dirs.front(), bytes);
    if (!opened)
      log_warn("Remote storage works without its disk cache: {}", opened.error().message);
    return Status();
  };
  context_.on_pool(open, std::move(done));
}

void TieringSubsystem::start() {
  if (parts_) poll();
}

void TieringSubsystem::poll() {
  parts_->recall_guard.poll();
  parts_->monitor.poll();
  parts_->scheduler.poll();
  // The threads of tiered storage may all be waiting for the store.
  for (const PartitionPtr& partition : parts_->scheduler.overdue_leaders())
    context_.pool().run([partition] { PartitionTier(*partition).lead_if_overdue(); });
  const bool is_controller = context_.view().get()->controller() == context_.self();
  if (is_controller && parts_->monitor.is_usable()) parts_->sweeper.poll();
  parts_->scheduler.set_topic_deletion_error(is_controller ? parts_->sweeper.error()
                                                           : std::nullopt);
  parts_->source->drop_idle();
  const Duration delay{parts_->context.settings.interval.us / 4};
  polling_.call_after(std::clamp(delay, kPollIntervalMin, kPollIntervalMax), [this] { poll(); });
}

void TieringSubsystem::find_problems(const Question& question, Function<void(Problems)> done) {
  if (!parts_ || !question.is_about_everything() || !parts_->context.hold().awaits_confirmation())
    return diagnosis_.explain(question, std::move(done));
  std::vector<std::string> deleted;
  if (context_.view().get()->controller() == context_.self())
    deleted = parts_->sweeper.held_topics();
  Problems pending =
      pending_remote_deletions(parts_->scheduler.held_records(), deleted, context_.self());
  if (const auto topics = parts_->scheduler.uncounted_topics(); !topics.empty())
    pending.push_back(
        {"restore-plan-pending", Severity::warning, brokers_text({context_.self()}), std::nullopt,
         "The broker has not counted the remote records that the confirmation would delete from " +
             list_text({topics.begin(), topics.end()}) + ".",
         "Try again in a minute. If this lasts, fix the other problems of these topics."});
  auto add = [pending = std::move(pending), done = std::move(done)](Problems found) mutable {
    found.insert(found.end(), pending.begin(), pending.end());
    done(std::move(found));
  };
  diagnosis_.explain(question, std::move(add));
}

void TieringSubsystem::reconfigure(const BrokerConfig& config) {
  if (!parts_) return;
  parts_->scheduler.set_copy_rate(config.remote_log_manager_copy_max_bytes_per_second);
  parts_->source->reconfigure(config);
}

void TieringSubsystem::stop(Task done) {
  if (!parts_) return done();
  polling_.close();
  parts_->monitor.stop();
  parts_->sweeper.stop();
  parts_->context.store.close();
  parts_->scheduler.stop(std::move(done));
}

}  // namespace quokka
