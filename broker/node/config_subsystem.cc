#include "broker/node/config_subsystem.h"

#include <algorithm>

#include "broker/config/config_key.h"
#include "broker/config/group_overrides.h"
#include "broker/config/kafka2_keys.h"
#include "broker/config/protocol_version.h"
#include "broker/control/tiered_topics.h"
#include "broker/node/deleted_topics.h"
#include "broker/node/listener_subsystem.h"
#include "broker/security/audited_changes.h"
#include "broker/security/stored_passwords.h"
#include "coord/configs/config_writer.h"
#include "coord/configs/group_entities.h"
#include "protocol/base/log.h"

namespace quokka {

ConfigSubsystem::ConfigSubsystem(NodeContext& context, Subsystem& all, ListenerSubsystem& listeners)
    : context_(context),
      all_(all),
      listeners_(listeners),
      group_configs_(default_group_config(context.config())) {
  context.services().provide(group_configs_);
  context.configuration().on_change(
      [this](const ConfigSnapshotPtr& now) { all_.reconfigure(now->config); });
}

Async<Status> ConfigSubsystem::load() {
  store_ =
      std::make_unique<ConfigStore>(context_.services().get<ZookeeperSession>(), context_.loop());
  context_.services().provide(*store_);
  Awaited<Result<ConfigStore::Configs>> loaded(context_.loop());
  store_->load(znodes::ConfigType::brokers, loaded.callback());
  Result<ConfigStore::Configs> found = co_await loaded;
  if (!found) co_return found.error();
  const auto stored = [&](const std::string& broker) {
    const auto at =
        found->find(znodes::ConfigEntity{znodes::ConfigType::brokers, broker, {}}.path());
    return at == found->end() ? std::optional(Properties()) : at->second;
  };
  stored_.cluster_default = stored(std::string(znodes::kDefaultEntity));
  context_.topic_configs().set_defaults_changed_ms(
      store_->changed_ms({znodes::ConfigType::brokers, std::string(znodes::kDefaultEntity), {}}));
  const std::optional<Properties> own = stored(std::to_string(context_.self().value));
  decode_own_configs(own);
  if (own && StoredPasswords(context_.config()).renewed(*own)) reencode_passwords();
  if (Status status = apply_at_start(context_.configuration().get()->sources.fixed); !status)
    co_return status;
  co_return co_await load_topic_configs();
}

Async<Status> ConfigSubsystem::load_topic_configs() {
  Awaited<Result<ConfigStore::Configs>> loaded(context_.loop());
  store_->load(znodes::ConfigType::topics, loaded.callback());
  Result<ConfigStore::Configs> found = co_await loaded;
  if (!found) co_return found.error();
  const TieredTopics tiered = tiered_topics_in(*found);
  for (auto& [path, overrides] : *found) {
    const Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(path);
    if (!entity) continue;
    if (overrides) {
      context_.topic_configs().set(entity->entity, *std::move(overrides),
                                   store_->changed_ms(*entity));
    } else {
      context_.topic_configs().set_unreadable(entity->entity);
    }
  }
  Awaited<Status> checked(context_.loop());
  check_can_serve(tiered, context_.configuration().get()->sources,
                  context_.services().get<ZookeeperSession>(), checked.callback());
  const Status status = co_await checked;
  if (!status) co_return status;
  co_return co_await load_group_configs();
}

Async<Status> ConfigSubsystem::load_group_configs() {
  Awaited<Result<ConfigStore::Configs>> loaded(context_.loop());
  store_->load(znodes::ConfigType::groups, loaded.callback());
  Result<ConfigStore::Configs> found = co_await loaded;
  if (!found) co_return found.error();
  for (const auto& [path, overrides] : *found)
    if (const auto entity = znodes::parse_entity_path(path); entity && overrides)
      apply_group_config(*entity, *overrides);
  co_return Status();
}

void ConfigSubsystem::apply_group_config(const znodes::ConfigEntity& entity,
                                         const znodes::ConfigMap& config) {
  const std::optional<std::string> group = group_of_entity(entity);
  if (!group)
    return log_warn("Ignoring znode /config/{}: its name is no encoded group id", entity.path());
  std::vector<std::string> remarks;
  const Properties usable = usable_group_overrides(config, context_.config(), &remarks);
  group_configs_.set(*group, make_group_config(usable, context_.config()));
  if (!is_watching_) return;  // watch() applies all configs again
  for (const std::string& remark : remarks)
    log_warn("Ignoring or limiting a config of group {}: {}", audit_quoted(*group), remark);
}

void ConfigSubsystem::decode_own_configs(const std::optional<Properties>& stored) {
  stored_.broker = std::nullopt;
  stored_.unreadable.clear();
  if (!stored) return;
  OpenedSettings opened = StoredPasswords(context_.config()).open(*stored);
  stored_.broker = std::move(opened.settings);
  stored_.unreadable = std::move(opened.unreadable);
}

// Encodes the passwords that still use password.encoder.old.secret with the new secret. Configs can
// only be written while there is a controller, so this retries until there is one.
void ConfigSubsystem::reencode_passwords() {
  const znodes::ConfigEntity own{znodes::ConfigType::brokers, std::to_string(context_.self().value),
                                 std::nullopt};
  const auto edit = [passwords = StoredPasswords(context_.config())](
                        const Result<znodes::ConfigMap>& now) -> Result<znodes::ConfigMap> {
    if (!now) return now.error();
    return passwords.renewed(*now).value_or(*now);
  };
  const auto on_written = [this, path = own.path()](const Status& written) {
    if (context_.is_stopping()) return;
    if (written.code() == ErrorCode::STALE_CONTROLLER_EPOCH) {
      context_.loop().call_after(Duration::seconds(1), [this] {
        if (!context_.is_stopping()) reencode_passwords();
      });
    } else if (written) {
      log_info(
          "Encoded the passwords in znode /config/{} with the new password.encoder.secret. Remove "
          "password.encoder.old.secret from server.properties",
          path);
    } else {
      log_warn(
          "The passwords in znode /config/{} are still encoded with password.encoder.old.secret, "
          "which the next start needs again: {}",
          path, written.error().message);
    }
  };
  change_config(context_.services().get<ZookeeperSession>(), own, edit, false, on_written);
}

// Keeps the values that the start has completed.
Result<BrokerConfig> ConfigSubsystem::config_from(const ConfigSources& sources) const {
  Result<BrokerConfig> config = make_broker_config(sources);
  if (!config) return config;
  config->broker_id = context_.config().broker_id;
  config->zookeeper_connect = context_.config().zookeeper_connect;
  return config;
}

Status ConfigSubsystem::complete_file(const std::string& protocol_version,
                                      const znodes::ClusterVersion& cluster) {
  protocol_version_ = protocol_version;
  cluster_version_ = cluster;
  const Properties file = context_.configuration().get()->sources.fixed;
  for (const auto& [name, value] : listeners_of_kafka2(file)) {
    if (cluster.is_from_kafka2) {
      log_info("Using {}={}, because this cluster was taken over from Kafka 2", name, value);
    } else {
      log_warn("Not using {}={}, because this cluster was not taken over from Kafka 2", name,
               value);
    }
  }
  return apply_at_start(completed(file));
}

Properties ConfigSubsystem::completed(Properties file) const {
  if (protocol_version_ != kNewestProtocolVersion)
    file.try_emplace("inter.broker.protocol.version", protocol_version_);
  // `quokka preflight` trusts this key, so its value comes from ZooKeeper and never from the file.
  file.erase("quokka.protocol.version.highest");
  if (!cluster_version_.highest_version.empty())
    file["quokka.protocol.version.highest"] = cluster_version_.highest_version;
  if (cluster_version_.is_from_kafka2) file.merge(listeners_of_kafka2(file));
  return file;
}

Status ConfigSubsystem::apply_at_start(const Properties& fixed) {
  Configuration& configuration = context_.configuration();
  Result<SettingsInForce> merged = stored_settings_at_start(fixed, context_.self(), stored_);
  if (!merged) return merged.error();
  Result<BrokerConfig> config = config_from(merged->sources);
  if (!config) return config.error();
  context_.edit_config() = *std::move(config);
  configuration.set({std::move(merged->sources), context_.config()});
  log_new_remarks(std::move(merged->remarks));
  return {};
}

void ConfigSubsystem::watch(StepDone done) {
  is_watching_ = true;
  if (const auto file = std::exchange(postponed_file_, std::nullopt)) reread(*file);
  store_->start(*this, [this, done = std::move(done)](Status status) mutable {
    has_read_all_ = true;
    done(std::move(status));
  });
}

// A broker applies only its own and the cluster-wide broker configs, and the configs of topics of
// which it has a replica. It is not notified of the configs that a topic is created with, so it may
// not know the previous values of other topics.
bool ConfigSubsystem::applies_here(const znodes::ConfigEntity& entity) const {
  if (entity.type == znodes::ConfigType::brokers)
    return entity.entity == znodes::kDefaultEntity ||
           entity.entity == std::to_string(context_.self().value);
  if (entity.type != znodes::ConfigType::topics) return true;
  const TopicViewPtr topic = context_.view().get()->topic_ptr(entity.entity);
  return topic != nullptr && std::ranges::any_of(topic->partitions, [&](const PartitionView& each) {
           return context_.services().get<ReplicaTable>().find(topic->name, each.index) != nullptr;
         });
}

// The store still has the previous config while it calls its listener.
void ConfigSubsystem::audit_change(const znodes::ConfigEntity& entity,
                                   const znodes::ConfigMap& config) const {
  if (!has_read_all_ || !applies_here(entity)) return;
  if (const auto change = describe_config_change(entity, store_->config(entity.path()), config))
    audit_observation(*change);
}

void ConfigSubsystem::on_config(const znodes::ConfigEntity& entity,
                                const znodes::ConfigMap& config) {
  audit_change(entity, config);
  all_.on_entity_config(entity, config);
  if (entity.type == znodes::ConfigType::groups) apply_group_config(entity, config);
  if (entity.type == znodes::ConfigType::topics &&
      context_.topic_configs().set(entity.entity, config, store_->changed_ms(entity)))
    all_.reconfigure_topic(entity.entity, config);
  if (entity.type != znodes::ConfigType::brokers) return;
  if (entity.entity == znodes::kDefaultEntity) {
    stored_.cluster_default = config;
    context_.topic_configs().set_defaults_changed_ms(store_->changed_ms(entity));
  } else if (entity.entity == std::to_string(context_.self().value)) {
    decode_own_configs(config);
  } else {
    return;
  }
  apply_while_running(context_.configuration().get()->sources);
}

void ConfigSubsystem::reread(const Properties& file) {
  if (!is_watching_) {
    postponed_file_ = file;
    return log_info("Postponing the reload of server.properties until the broker has registered");
  }
  ConfigSources known = context_.configuration().get()->sources;
  const RereadProperties changes = reread_properties(known.fixed, completed(file));
  const znodes::ConfigEntity self{znodes::ConfigType::brokers,
                                  std::to_string(context_.self().value), std::nullopt};
  if (const auto change = describe_config_change(self, known.fixed, changes.in_force))
    audit_observation(*change, "It was changed in server.properties");
  for (const std::string& name : changes.postponed)
    log_warn("The change of {} in server.properties takes effect when this broker starts again",
             name);
  for (const std::string& name : changes.unknown)
    for (const std::string& warning : remarks_on({{name, ""}}).warnings)
      log_warn("server.properties: {}", warning);
  if (changes.changed.empty() && changes.postponed.empty())
    log_info("server.properties was read again, and nothing changed");
  known.fixed = changes.in_force;
  apply_while_running(known);
}

void ConfigSubsystem::apply_while_running(const ConfigSources& known) {
  SettingsInForce merged = stored_settings_while_running(known, context_.self(), stored_);
  log_new_remarks(std::move(merged.remarks));
  Result<BrokerConfig> config = config_from(merged.sources);
  if (!config) return log_error("Ignoring changed settings of brokers: {}", config.error().message);
  const ConfigSnapshotPtr before = context_.configuration().get();
  // New listeners enter the snapshot only when they are open.
  const Listeners wanted = std::exchange(config->listeners, before->config.listeners);
  if (merged.sources != before->sources)
    context_.configuration().set({std::move(merged.sources), *std::move(config)});
  // This runs even if nothing changed, because an address that was in use may be free by now.
  listeners_.follow(wanted);
}

// Every change validates all dynamic configs again, and would otherwise repeat the same warnings.
void ConfigSubsystem::log_new_remarks(std::vector<std::string> remarks) {
  for (const std::string& remark : remarks)
    if (!std::ranges::contains(logged_remarks_, remark)) log_warn("{}", remark);
  logged_remarks_ = std::move(remarks);
}

void ConfigSubsystem::tick() {
  if (!deleted_topics_check_.is_due(context_.loop().now())) return;
  forget_configs_of_deleted_topics(*context_.view().get(),
                                   context_.services().get<ReplicaTable>().all(), *store_);
}

}  // namespace quokka
