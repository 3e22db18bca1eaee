#include "broker/queues/share_state_subsystem.h"

#include <algorithm>
#include <utility>

#include "broker/log/log_directories.h"
#include "broker/peers/peer_router.h"
#include "broker/topics/topic_creation.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace share_state_subsystem {
namespace {

ShareCoordinator::Settings coordinator_settings(const BrokerConfig& config) {
  ShareCoordinator::Settings settings;
  settings.core.updates_per_snapshot =
      config.share_coordinator_snapshot_update_records_per_snapshot;
  settings.core.idle_snapshot_interval =
      Duration::millis(config.share_coordinator_cold_partition_snapshot_interval_ms);
  settings.journal.load_bytes_max =
      static_cast<size_t>(std::min(config.share_coordinator_load_buffer_size, 1 << 20));
  settings.journal.write_timeout = Duration::millis(config.share_coordinator_write_timeout_ms);
  settings.journal.compression.codec =
      static_cast<CompressionCodec>(config.share_coordinator_state_topic_compression_codec);
  settings.prune_interval =
      Duration::millis(config.share_coordinator_state_topic_prune_interval_ms);
  return settings;
}

ShareStateRouter::Settings router_settings(const NodeContext& context) {
  // A coordinator that is alive responds within its write timeout.
  const Duration timeout =
      Duration::millis(context.config().share_coordinator_write_timeout_ms) + Duration::seconds(2);
  return {context.self(), context.link_settings("share-state", timeout)};
}

ShareStateRouter::Ports router_ports(NodeContext& context, ShareCoordinator& coordinator) {
  std::vector<ShareStateRouter::Network> networks;
  for (const LoopWithStreams& each : context.ports().loops)
    networks.push_back({each.loop, each.streams});
  const auto create_topic = [&context] {
    const std::string broker = "broker-" + std::to_string(context.self().value);
    context.services().get<TopicCreator>().create_for_coordinator(
        kShareGroupStateTopic, {broker, "localhost", broker + "-share-state"});
  };
  const auto& features = context.services().get<const Kafka4Features>();
  return {std::move(networks),
          context.view(),
          coordinator,
          features.offered,
          features.gate,
          create_topic,
          &context.services().get<PeerRouter>()};
}

}  // namespace
}  // namespace share_state_subsystem

ShareStateSubsystem::ShareStateSubsystem(NodeContext& context)
    : context_(context),
      loads_(context.metrics(), "kafka_server_share_coordinator_metrics"),
      journal_logs_(context.services().get<ReplicaTable>(), context.loop()),
      topic_(kShareGroupStateTopic, context.view(),
             coordinator_topic_reader(context.services().get<ZookeeperSession>(), context.loop())),
      coordinator_(
          share_state_subsystem::coordinator_settings(context.config()),
          {add_shard_loops(context.ports().loops, shard_loops_), context.pool(), journal_logs_,
           topic_, context.services().get<LogDirectories>().deletion_hold()}),
      router_(share_state_subsystem::router_settings(context),
              share_state_subsystem::router_ports(context, coordinator_)) {
  context.services().provide(coordinator_, router_);
  context.metrics().describe("kafka_server_share_coordinator_metrics",
                             "Partitions of __share_group_state that this broker coordinates, and "
                             "their load times in ms in the last minute");
}

// An error does not end the start, because the partition count is read again on first use.
void ShareStateSubsystem::prepare(StepDone done) {
  topic_.learn_at_start([done = std::move(done)](const Status&) mutable { done({}); });
}

void ShareStateSubsystem::tick() {
  if (load_count_.is_due(context_.loop().now()))
    coordinator_.loads([this](CoordinatorLoads loads) { loads_.set(std::move(loads)); });
}

void ShareStateSubsystem::on_replicas_offline(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& each : partitions) {
    if (each.topic == kShareGroupStateTopic) coordinator_.resign(each.partition, std::nullopt);
  }
}

// Other subsystems may write share state while they drain, so the coordinator serves until now.
void ShareStateSubsystem::stop(Task done) {
  router_.stop();
  coordinator_.stop(
      [this, done = std::move(done)]() mutable { context_.loop().post(std::move(done)); });
}

}  // namespace quokka
