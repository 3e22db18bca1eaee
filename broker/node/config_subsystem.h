// The subsystem that keeps the configs in force up to date.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/group_config.h"
#include "broker/config/stored_settings.h"
#include "broker/subsystem/node_context.h"
#include "coord/configs/config_store.h"
#include "coord/znodes/cluster_version.h"

namespace quokka {

class ListenerSubsystem;

// Reads the dynamic configs from ZooKeeper, merges them with server.properties, and publishes the
// result in the context's Configuration and TopicConfigs, and in GroupConfigs. It does not know
// what a config means: the other subsystems react in their hooks. The node owns it and calls it on
// the coordination loop.
class ConfigSubsystem final : public Subsystem, private ConfigListener {
 public:
  // `all` receives reconfigure(), reconfigure_topic() and on_entity_config().
  ConfigSubsystem(NodeContext& context, Subsystem& all, ListenerSubsystem& listeners);

  // The steps of the start, in this order.
  // Needs the ZooKeeper session and the broker id. Reads the configs of brokers, topics and groups,
  // so that they are in force before logs are loaded and other parts are built.
  Async<Status> load();
  // Adds what server.properties leaves to the cluster: the protocol version and, in a cluster that
  // was taken over from Kafka 2, the listeners that keys such as host.name stand for.
  Status complete_file(const std::string& protocol_version, const znodes::ClusterVersion& cluster);
  // Reads the configs of all entities, reports each one, and follows changes from then on.
  void watch(StepDone done);

  // Applies a server.properties file that was read again. Before watch(), it only keeps the newest
  // file for that step: until then, the start builds parts from NodeContext::config() and publishes
  // those configs, which would undo the change.
  void reread(const Properties& file);
  void tick() override;

 private:
  void on_config(const znodes::ConfigEntity& entity, const znodes::ConfigMap& config) override;
  bool applies_here(const znodes::ConfigEntity& entity) const;
  void audit_change(const znodes::ConfigEntity& entity, const znodes::ConfigMap& config) const;
  Async<Status> load_topic_configs();
  Async<Status> load_group_configs();
  void apply_group_config(const znodes::ConfigEntity& entity, const znodes::ConfigMap& config);
  void decode_own_configs(const std::optional<Properties>& stored);
  void reencode_passwords();
  Status apply_at_start(const Properties& fixed);
  Properties completed(Properties file) const;
  void apply_while_running(const ConfigSources& known);
  Result<BrokerConfig> config_from(const ConfigSources& sources) const;
  void log_new_remarks(std::vector<std::string> remarks);

  NodeContext& context_;
  Subsystem& all_;
  ListenerSubsystem& listeners_;
  std::unique_ptr<ConfigStore> store_;
  StoredSettings stored_;
  GroupConfigs group_configs_;
  std::string protocol_version_;
  znodes::ClusterVersion cluster_version_;
  bool is_watching_ = false;
  bool has_read_all_ = false;  // from then on, on_config() reports changes
  std::optional<Properties> postponed_file_;
  std::vector<std::string> logged_remarks_;
  TickInterval deleted_topics_check_{Duration::seconds(30)};
};

}  // namespace quokka
