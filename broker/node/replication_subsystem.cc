#include "broker/node/replication_subsystem.h"

#include <algorithm>
#include <map>

#include "broker/config/protocol_version.h"
#include "broker/node/shutdown_takers.h"
#include "broker/peers/peer_router.h"
#include "broker/replica/leader_change.h"
#include "broker/replica/replica_control.h"
#include "protocol/base/log.h"
#include "protocol/messages/controlled_shutdown.h"

namespace quokka {
namespace {

constexpr Duration kShutdownRetryInterval = Duration::millis(200);
constexpr int64_t kShutdownBackoffMaxMs = 3600'000;

ReplicaFetchers::Settings fetcher_settings(const NodeContext& context) {
  const BrokerConfig& config = context.config();
  ReplicaFetchers::Settings settings;
  settings.self = context.self();
  settings.versions = inter_broker_versions(config.inter_broker_protocol_version);
  settings.link =
      context.link_settings("fetcher", Duration::millis(config.replica_socket_timeout_ms));
  settings.fetchers_per_source = config.num_replica_fetchers;
  settings.wait_max = Duration::millis(config.replica_fetch_wait_max_ms);
  settings.bytes_min = config.replica_fetch_min_bytes;
  settings.response_bytes_max = config.replica_fetch_response_max_bytes;
  settings.partition_bytes_max = config.replica_fetch_max_bytes;
  settings.backoff = Duration::millis(config.replica_fetch_backoff_ms);
  return settings;
}

Pool& control_pool(const NodeContext& context) {
  Pool* const own = context.ports().control_pool;
  return own != nullptr ? *own : context.pool();
}

LinkSettings controller_link(const NodeContext& context) {
  return context.link_settings("controller", Duration::millis(context.config().request_timeout_ms));
}

std::vector<ReplicaFetchers::Lane> fetcher_lanes(const NodePorts& ports) {
  std::vector<ReplicaFetchers::Lane> lanes;
  for (const LoopWithStreams& each : ports.loops) lanes.push_back({each.loop, each.streams});
  return lanes;
}

// The partitions that this broker still leads after a ControlledShutdown request.
Result<std::vector<TopicPartition>> remaining_partitions(
    const Result<Answer<ControlledShutdownResponse>>& answer) {
  if (!answer) return answer.error();
  const ControlledShutdownResponse& response = answer->message;
  if (response.error_code != ErrorCode::NONE)
    return Error{response.error_code, std::string(name(response.error_code))};
  std::vector<TopicPartition> remaining;
  for (const auto& each : response.remaining_partitions)
    remaining.push_back({std::string(each.topic_name), each.partition_index});
  return remaining;
}

}  // namespace

ReplicationSubsystem::ReplicationSubsystem(NodeContext& context)
    : context_(context),
      control_queue_(control_pool(context)),
      control_requests_({control_queue_, control_pool(context), context.loop(),
                         context.services().get<ZookeeperSession>(), context.broker_epoch(),
                         context.services().get<RestoreGuard>()}),
      throttles_(context.configuration().get()->config, context.self(), context.topic_configs()),
      controller_channel_(context.loop(), context.services().get<PeerRouter>().inter_broker(),
                          context.view(), controller_link(context)),
      isr_proposer_(
          context.self(), context.broker_epoch(), context.loop(), controller_channel_,
          context.services().get<ZookeeperSession>(), context.services().get<RestoreGuard>(),
          inter_broker_versions(context.config().inter_broker_protocol_version).alter_partition),
      epoch_requester_(context.self(), context.broker_epoch(), context.loop(), controller_channel_),
      fetchers_(fetcher_settings(context),
                {fetcher_lanes(context.ports()), context.pool(), context.view(),
                 context.broker_epoch(), throttles_.follower(), context.metrics()}),
      replicas_(
          context.self(), Duration::millis(context.config().replica_lag_time_max_ms),
          {context.services().get<LogDirectories>(), isr_proposer_, fetchers_, context.loop(),
           context.metrics()},
          [this](const std::string& topic) { return context_.topic_configs().settings_of(topic); }),
      partition_metrics_(replicas_, context.services().get<LogDirectories>().logs()),
      lag_check_(Duration::millis(context.config().replica_lag_time_max_ms / 2)) {
  if (const auto link = context.on_control_plane(controller_link(context)))
    controller_channel_.use_control_plane(context.services().get<PeerRouter>().control_plane(),
                                          *link);
  context.services().provide(replicas_, throttles_, throttles_.leader(), control_requests_,
                             controller_channel_, epoch_requester_, fetchers_);
  context.metrics().collect([this](MetricSink& sink) {
    throttles_.collect(sink, context_.loop().now());
    replicas_.collect(sink);
    fetchers_.collect(sink, context_.loop().now());
  });
  context.metrics().collect([this](MetricSink& sink) { partition_metrics_.collect(sink); },
                            Registry::Detail::with_partitions);
}

void ReplicationSubsystem::tick() {
  if (lag_check_.is_due(context_.loop().now()))
    context_.pool().run([this] { replicas_.on_tick(); });
}

// Log configs change in the queue that also creates replicas, so that a replica which is being
// created cannot keep the old ones.
void ReplicationSubsystem::reconfigure(const BrokerConfig& config) {
  throttles_.set_rates(config);
  fetchers_.resize(config.num_replica_fetchers);
  control_queue_.run([this] {
    std::map<std::string, LogConfigPtr> by_topic;
    for (const PartitionPtr& partition : replicas_.all()) {
      LogConfigPtr& wanted = by_topic[partition->name().topic];
      if (!wanted) wanted = context_.topic_configs().settings_of(partition->name().topic);
      if (*partition->config() != *wanted) partition->control().set_config(wanted);
    }
  });
}

void ReplicationSubsystem::reconfigure_topic(const std::string& topic, const znodes::ConfigMap&) {
  control_queue_.run(
      [this, topic] { replicas_.reconfigure(topic, context_.topic_configs().settings_of(topic)); });
}

void ReplicationSubsystem::on_registration_lost(BrokerEpoch epoch) {
  replicas_.on_registration_lost(epoch);
}

void ReplicationSubsystem::on_replicas_offline(const std::vector<TopicPartition>& partitions) {
  const std::vector<PartitionMetrics::FailedReplica> failed =
      partition_metrics_.last_values(partitions);
  replicas_.on_directory_offline(partitions);
  partition_metrics_.keep(failed);
}

// controlled.shutdown.max.retries and controlled.shutdown.retry.backoff.ms only set the deadline.
// Retries are more frequent, because brokers leave and controllers change within a second.
void ReplicationSubsystem::drain(Task done) {
  const BrokerConfig& config = context_.config();
  if (!config.controlled_shutdown_enable)
    return prepare_leader_change(
        replicas_.all(), context_.loop(),
        [this, done = std::move(done)](bool) mutable { end_drain(std::nullopt, std::move(done)); });
  const int retries = std::max(0, config.controlled_shutdown_max_retries - 1);
  const int64_t backoff_ms =
      std::min(config.controlled_shutdown_retry_backoff_ms, kShutdownBackoffMaxMs);
  Task request = [this, wait = Duration::millis(backoff_ms * retries),
                  done = std::move(done)]() mutable {
    request_controlled_shutdown(context_.loop().now() + wait, std::move(done));
  };
  // The controller of Kafka or of an earlier release does not send PrepareLeaderChange.
  const ClusterViewPtr view = context_.view().get();
  const BrokerView* own = view->broker(context_.self());
  if (own == nullptr || own->has_heartbeats) return request();
  prepare_leader_change(replicas_.all(), context_.loop(),
                        [request = std::move(request)](bool) mutable { request(); });
}

void ReplicationSubsystem::request_controlled_shutdown(MonoTime deadline, Task done) {
  ControlledShutdownRequest request;
  request.broker_id = context_.self();
  request.broker_epoch = BrokerEpoch(context_.broker_epoch().load());
  if (request.broker_epoch.value < 0) return end_drain(std::nullopt, std::move(done));
  controller_channel_.ask<ControlledShutdownResponse>(
      request, 3, [this, deadline, done = std::move(done)](auto answer) mutable {
        const auto remaining = remaining_partitions(answer);
        if (!should_retry_shutdown(remaining, deadline))
          return end_drain(remaining ? std::optional(*remaining) : std::nullopt, std::move(done));
        context_.loop().call_after(kShutdownRetryInterval,
                                   [this, deadline, done = std::move(done)]() mutable {
                                     request_controlled_shutdown(deadline, std::move(done));
                                   });
      });
}

// The listeners close next, so neither a follower's fetch nor a LeaderAndIsr request that is still
// in flight would end the waiting writes. A hold of acks=1 would even expire with a success.
void ReplicationSubsystem::end_drain(std::optional<std::vector<TopicPartition>> unmoved,
                                     Task done) {
  if (unmoved) std::ranges::sort(*unmoved);
  control_requests_.run_without_zookeeper([this, unmoved = std::move(unmoved)] {
    for (const PartitionPtr& each : replicas_.all()) {
      const Partition::State state = each->state();
      // The controller may know of an ISR member that this leader has only proposed.
      const bool has_moved =
          unmoved && state.replicas > 1 && !std::ranges::binary_search(*unmoved, each->name());
      if (state.is_leader && (has_moved || state.in_sync > 1))
        each->control().stop(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    }
  });
  done();
}

// Also logs the result of the attempt.
bool ReplicationSubsystem::should_retry_shutdown(
    const Result<std::vector<TopicPartition>>& remaining, MonoTime deadline) const {
  const ClusterViewPtr view = context_.view().get();
  if (remaining && remaining->empty()) {
    log_info("Controlled shutdown succeeded: all leaderships were moved to other brokers");
    return false;
  }
  if (remaining && !has_takers(*view, context_.self(), *remaining)) {
    log_info(
        "Controlled shutdown: {} partitions remain to be moved, but no other live broker has a "
        "replica of them",
        remaining->size());
    return false;
  }
  if (!remaining && !has_others(*view, context_.self())) return false;
  if (context_.loop().now() >= deadline) {
    log_warn(
        "Controlled shutdown failed: stopping with leaderships that could not be moved{}. They "
        "fail over when the "
        "ZooKeeper session ends",
        remaining ? "" : ": " + remaining.error().message);
    return false;
  }
  if (remaining) {
    log_info_every(Duration::seconds(5), "Controlled shutdown: {} partitions remain to be moved",
                   remaining->size());
  } else {
    log_info_every(Duration::seconds(5), "Retrying controlled shutdown: {}",
                   remaining.error().message);
  }
  return true;
}

void ReplicationSubsystem::stop(Task done) {
  fetchers_.stop(
      [this, done = std::move(done)]() mutable { context_.loop().post(std::move(done)); });
}

}  // namespace quokka
