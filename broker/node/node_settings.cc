// Settings that are kept in ZooKeeper: read before anything is built from the configuration, and followed while the broker runs.
#include <algorithm>

#include "broker/node/node_parts.h"
#include "broker/security/stored_passwords.h"
#include "coord/configs/config_writer.h"
#include "protocol/base/log.h"

namespace quokka {

namespace {

void limit_connections_of(CallSource& calls, const znodes::ConfigEntity& entity, const znodes::ConfigMap& stored) {
  const std::optional<QuotaEntity> ip = quota_entity(entity);
  if (!ip) return;
  const Quotas quotas = quotas_in(stored);
  const auto rate = quotas.find("connection_creation_rate");
  std::optional<int32_t> per_second;
  if (rate != quotas.end()) per_second = static_cast<int32_t>(std::clamp(rate->second, 0.0, double{INT32_MAX}));
  calls.limit_connections_of(ip->find(kQuotaIp)->second, per_second);
}

}  // namespace

void Node::Parts::load_configs(StepDone done) {
  configs->load(znodes::ConfigType::brokers, [this, done = std::move(done)](Result<ConfigStore::Configs> found) mutable {
    if (!found) return done(found.error());
    const auto stored = [&](const std::string& broker) {
      const auto at = found->find(znodes::ConfigEntity{znodes::ConfigType::brokers, broker, {}}.path());
      return at == found->end() ? std::optional(Properties()) : at->second;
    };
    stored_settings.cluster_default = stored(std::string(znodes::kDefaultEntity));
    const std::optional<Properties> own = stored(std::to_string(self.value));
    open_own_settings(own);
    if (own && StoredPasswords(config).renewed(*own)) renew_passwords();
    if (Status status = take_stored_settings(); !status) return done(std::move(status));
    load_topic_configs(std::move(done));
  });
}

void Node::Parts::open_own_settings(const std::optional<Properties>& stored) {
  stored_settings.broker = std::nullopt;
  stored_settings.unreadable.clear();
  if (!stored) return;
  OpenedSettings opened = StoredPasswords(config).open(*stored);
  stored_settings.broker = std::move(opened.settings);
  stored_settings.unreadable = std::move(opened.unreadable);
}

// Passwords that were encoded with password.encoder.old.secret are written anew, once there is a controller: no settings are written without one.
void Node::Parts::renew_passwords() {
  const znodes::ConfigEntity own{znodes::ConfigType::brokers, std::to_string(self.value), std::nullopt};
  const auto edit = [passwords = StoredPasswords(config)](const Result<znodes::ConfigMap>& now) -> Result<znodes::ConfigMap> {
    if (!now) return now.error();
    return passwords.renewed(*now).value_or(*now);
  };
  change_config(*session, own, edit, false, [this, path = own.path()](const Status& written) {
    if (stopping) return;
    if (written.code() == ErrorCode::STALE_CONTROLLER_EPOCH) {
      coordination.call_after(Duration::seconds(1), [this] {
        if (!stopping) renew_passwords();
      });
    } else if (written) {
      log_info(
          "Encoded the passwords in znode /config/{} with the new password.encoder.secret. Remove password.encoder.old.secret from server.properties",
          path);
    } else {
      log_warn("The passwords in znode /config/{} are still encoded with password.encoder.old.secret, which the next start needs again: {}", path,
               written.error().message);
    }
  });
}

Status Node::Parts::take_stored_settings() {
  Result<SettingsInForce> made = stored_settings_at_start(sources.fixed, self, stored_settings);
  if (!made) return made.error();
  Result<BrokerConfig> merged = make_broker_config(made->sources);
  if (!merged) return merged.error();
  // What the start has found out by now.
  merged->broker_id = config.broker_id;
  merged->zookeeper_connect = config.zookeeper_connect;
  config = *std::move(merged);
  configuration.set({std::move(made->sources), config});
  directories.set_recovery_threads(config.num_recovery_threads_per_data_dir);
  report(std::move(made->remarks));
  return {};
}

void Node::Parts::load_topic_configs(StepDone done) {
  configs->load(znodes::ConfigType::topics, [this, done = std::move(done)](Result<ConfigStore::Configs> found) mutable {
    if (!found) return done(found.error());
    for (auto& [path, overrides] : *found) {
      const Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(path);
      if (!entity) continue;
      if (overrides) {
        topic_configs.set(entity->entity, *std::move(overrides));
      } else {
        topic_configs.set_unreadable(entity->entity);
      }
    }
    done({});
  });
}

// Before the listeners open: other brokers log in by these credentials.
void Node::Parts::load_security(StepDone done) {
  configs->load(znodes::ConfigType::users, [this, done = std::move(done)](Result<ConfigStore::Configs> found) mutable {
    if (!found) return done(found.error());
    for (const auto& [path, settings] : *found)
      if (const Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(path); entity && settings) credentials.set(*entity, *settings);
    rules = std::make_unique<RuleStore>(*session, coordination, pool, authorizer);
    token_store = std::make_unique<DelegationTokenStore>(delegation_token_settings(config),
                                                         DelegationTokenStore::Ports{*session, coordination, ports.random, credentials.tokens()});
    token_store->start([this, done = std::move(done)](Status status) mutable {
      if (!status || !authorizer.enabled()) return done(std::move(status));
      rules->start(std::move(done));
    });
  });
}

// The settings of replicas are changed by the queue that also creates them, so that a replica that is being created does not keep the settings from
// before.
void Node::Parts::on_config(const znodes::ConfigEntity& entity, const znodes::ConfigMap& stored) {
  quotas.set(entity, stored);
  credentials.set(entity, stored);
  if (entity.type == znodes::ConfigType::ips) return limit_connections_of(ports.calls, entity, stored);
  if (entity.type == znodes::ConfigType::brokers) {
    if (entity.entity == znodes::kDefaultEntity)
      stored_settings.cluster_default = stored;
    else if (entity.entity == std::to_string(self.value))
      open_own_settings(stored);
    else
      return;
    follow_stored_settings();
  } else if (entity.type == znodes::ConfigType::topics && topic_configs.set(entity.entity, stored)) {
    control.run([this, topic = entity.entity] { replicas->reconfigure(topic, topic_configs.settings_of(topic)); });
    const auto unclean = stored.find("unclean.leader.election.enable");
    if (controller && unclean != stored.end() && boolean_in(unclean->second) == true) controller->unclean_election_enabled(entity.entity);
  }
}

void Node::Parts::follow_stored_settings() { follow_settings(sources); }

void Node::Parts::follow_properties(const Properties& file) {
  const RereadProperties reread = reread_properties(sources.fixed, file);
  for (const std::string& name : reread.changed) log_info("{} changed in server.properties", name);
  for (const std::string& name : reread.postponed) log_warn("The change of {} in server.properties takes effect when this broker starts again", name);
  for (const std::string& name : reread.unknown)
    for (const std::string& warning : remarks_on({{name, ""}}).warnings) log_warn("server.properties: {}", warning);
  if (reread.changed.empty() && reread.postponed.empty()) log_info("server.properties was read again, and nothing changed");
  ConfigSources known = sources;
  known.fixed = reread.in_force;
  follow_settings(known);
}

void Node::Parts::follow_settings(const ConfigSources& known) {
  SettingsInForce now = stored_settings_while_running(known, self, stored_settings);
  report(std::move(now.remarks));
  Result<BrokerConfig> changed = make_broker_config(now.sources);
  if (!changed) return log_error("Ignoring changed settings of brokers: {}", changed.error().message);
  // What the start found out stays.
  changed->broker_id = config.broker_id;
  changed->zookeeper_connect = config.zookeeper_connect;
  const Listeners wanted = std::exchange(changed->listeners, configuration.get()->config.listeners);
  if (now.sources != sources) {
    if (now.sources.fixed == sources.fixed) log_info("The settings of brokers that are stored in ZooKeeper changed");
    configuration.set({std::move(now.sources), *std::move(changed)});
  }
  // Also if nothing changed: an address that was taken the last time may be free now.
  if (listener_changes) listener_changes->follow(wanted);
}

void Node::Parts::on_configuration(const ConfigSnapshotPtr& now) {
  sources = now->sources;
  topic_configs.set_broker(sources);
  ports.calls.reconfigure(now->config);
  if (throttles) throttles->set_rates(now->config);
  if (!replicas) return;  // nothing is built yet
  if (cleaner) cleaner->reconfigure(cleaner_settings(now->config));
  fetchers->resize(now->config.num_replica_fetchers);
  verifier->enable(now->config.transaction_partition_verification_enable);
  if (controller && now->config.unclean_leader_election_enable) controller->unclean_election_enabled(std::nullopt);
  control.run([this] {
    std::map<std::string, LogConfigPtr> settings;
    for (const PartitionPtr& partition : replicas->all()) {
      LogConfigPtr& wanted = settings[partition->name().topic];
      if (!wanted) wanted = topic_configs.settings_of(partition->name().topic);
      if (*partition->config() != *wanted) partition->set_config(wanted);
    }
  });
}

// Settings are judged again whenever one of them changes; what was said before is not repeated.
void Node::Parts::report(std::vector<std::string> remarks) {
  for (const std::string& remark : remarks)
    if (std::find(reported_remarks.begin(), reported_remarks.end(), remark) == reported_remarks.end()) log_warn("{}", remark);
  reported_remarks = std::move(remarks);
}

}  // namespace quokka
