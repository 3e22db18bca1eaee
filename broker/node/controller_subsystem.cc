#include "broker/node/controller_subsystem.h"

#include "broker/config/protocol_version.h"
#include "broker/config/topic_configs.h"
#include "broker/peers/peer_router.h"
#include "broker/replica/replica_table.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

ControllerPeers::Settings controller_peer_settings(const NodeContext& context) {
  const LinkSettings link =
      context.link_settings("", Duration::millis(context.config().controller_socket_timeout_ms));
  return {"controller-" + std::to_string(context.self().value),
          link.request_timeout,
          Duration::millis(100),
          link.connect_timeout,
          link.connect_timeout_max,
          context.on_control_plane(link).value_or(link).user};
}

RunnerConfig runner_config(const BrokerConfig& config, const TopicConfigs& topics) {
  RunnerConfig runner;
  runner.controller.min_insync_replicas = [&topics](const std::string& topic) {
    return topics.settings_of(topic)->min_insync_replicas;
  };
  runner.controller.id = config.broker_id;
  runner.controller.auto_leader_rebalance = config.auto_leader_rebalance_enable;
  runner.controller.leader_imbalance_percent = config.leader_imbalance_per_broker_percentage;
  runner.controller.leader_imbalance_check =
      Duration::seconds(config.leader_imbalance_check_interval_seconds);
  runner.controller.delete_topics = config.delete_topic_enable;
  runner.inter_broker_listener = config.listeners.inter_broker;
  runner.control_plane_listener = config.listeners.control_plane;
  runner.versions = inter_broker_versions(config.inter_broker_protocol_version);
  const std::string& version = config.inter_broker_protocol_version;
  runner.feature.version = is_protocol_version_at_least(version, "3.3-IV0") ? 2 : 1;
  runner.feature.status = is_protocol_version_at_least(version, "2.7-IV0") ? 1 : 0;
  return runner;
}

RunnerDefaults runner_defaults(const Configuration& configuration, ReplicaTable& replicas) {
  RunnerDefaults defaults;
  defaults.unclean_leader_election_enable = [&configuration] {
    return configuration.get()->config.unclean_leader_election_enable;
  };
  defaults.topic_id_of_logs = [&replicas](const TopicAssignment& topic) {
    std::vector<PartitionIndex> partitions;
    for (const auto& [index, assignment] : topic.partitions) partitions.push_back(index);
    return replicas.topic_id_of_logs(topic.name, topic.created, partitions);
  };
  return defaults;
}

}  // namespace

ControllerSubsystem::ControllerSubsystem(NodeContext& context)
    : context_(context),
      metrics_(context.metrics()),
      peers_(context.loop(), context.services().get<PeerRouter>().inter_broker(),
             context.services().get<PeerRouter>().control_plane(),
             controller_peer_settings(context)),
      runner_(runner_config(context.config(), context.topic_configs()),
              runner_defaults(context.configuration(), context.services().get<ReplicaTable>()),
              {context.loop(), context.services().get<ZookeeperSession>(), peers_,
               context.ports().random, context.view()}) {
  runner_.on_refused([&context](const std::string& reason) { context.fail(reason); });
  runner_.on_brokers_dealt_with([this](Duration took) { metrics_.on_brokers_dealt_with(took); });
  context.services().provide(runner_);
  context.metrics().gauge("kafka_controller_KafkaController", "ActiveControllerCount", {},
                          [this] { return runner_.is_active() ? 1.0 : 0.0; });
}

void ControllerSubsystem::tick() {
  runner_.counts([this](ControllerCounts counts) {
    if (context_.services().get<ZookeeperSession>().session_id() == 0)
      return metrics_.set_without_session(counts);
    // A controller that has read ZooKeeper counts at least itself.
    if (runner_.is_active() && counts.active_brokers == 0)
      return metrics_.set_while_loading(counts, *context_.view().get());
    metrics_.set(counts);
  });
}

void ControllerSubsystem::reconfigure(const BrokerConfig& config) {
  if (config.unclean_leader_election_enable) runner_.unclean_election_enabled(std::nullopt);
}

void ControllerSubsystem::reconfigure_topic(const std::string& topic,
                                            const znodes::ConfigMap& overrides) {
  const auto unclean = overrides.find("unclean.leader.election.enable");
  if (unclean != overrides.end() && boolean_in(unclean->second) == true)
    runner_.unclean_election_enabled(topic);
}

}  // namespace quokka
