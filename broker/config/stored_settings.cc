#include "broker/config/stored_settings.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "broker/config/authorizer_config.h"
#include "broker/config/broker_keys.h"
#include "broker/config/listener_keys.h"
#include "broker/config/provided_values.h"
#include "broker/config/topic_keys.h"
#include "broker/config/topic_settings.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

// One of the two znodes.
struct Level {
  Properties ConfigSources::*place;
  std::string znode;
  bool of_all_brokers;
};

struct StoredSetting {
  const Level* level;
  std::string name;
  std::string value;
  std::string reason = {};  // why it is not in force
};

std::string remark(const StoredSetting& setting) {
  return "Ignoring " + setting.name + ", which is stored in znode " + setting.level->znode + ": " + setting.reason;
}

// Kafka's rules; "" if the value can be used as far as it can be judged alone.
std::string reason_to_ignore(const Level& level, const std::string& name, const std::string& value) {
  const ConfigKey* key = find_broker_key(name);
  if (key == nullptr) return {};
  const bool has_listener_prefix = key->name != name;
  if (is_fixed(*key, name)) return "it can only be set in server.properties";
  if (key->update == UpdateMode::per_listener && !has_listener_prefix) return "it needs the prefix listener.name.<listener>. there";
  if (level.of_all_brokers && key->update != UpdateMode::cluster_wide && key->update != UpdateMode::dynamic_only)
    return "it can only be set for a single broker, in /config/brokers/<id>";
  const Status valid = check_value(*key, value);
  return valid ? std::string() : valid.error().message;
}

// The znode may have held stricter settings than those that would count without it. So nothing is deleted, and acks=all waits for every replica.
Properties cautious_settings() {
  Properties settings;
  for (const auto& [topic_key, value] : cautious_topic_settings())
    if (const char* key = find_topic_key(topic_key)->counterpart; *key != '\0')
      settings[key] = value;
  // A topic that has inherited `compact` may have a retention of its own, which `delete` would activate.
  settings["log.cleanup.policy"] = "";
  return settings;
}

struct MergedSettings {
  SettingsInForce in_force;
  std::string lost_security;  // why a stored security config is not in force; "" if all are
  std::string unresolved_security;  // the same for a reference to a config provider
};

// The stored listeners may have replaced a PLAINTEXT listener of server.properties.
bool restricts_access(const std::string& name) {
  return is_security_key(name) || is_authorizer_key(name) || name == "listeners" || name == "listener.security.protocol.map";
}

std::string loss_of(const StoredSetting& setting) {
  return "The security config " + setting.name + " in znode " + setting.level->znode + " cannot be obeyed: " + setting.reason;
}

// True for a per-broker security config that restricts clients, but whose value is invalid or cannot be decrypted. Keystores and their passwords do
// not count: they do not decide which clients are admitted.
bool is_unusable_restriction(const StoredSetting& setting, bool is_unreadable) {
  const ConfigKey* key = find_broker_key(setting.name);
  if (key == nullptr || !is_security_key(setting.name) || setting.level->of_all_brokers || is_fixed(*key, setting.name)) return false;
  if (!is_unreadable) return !check_value(*key, setting.value);
  return setting.name.ends_with(".sasl.jaas.config") || setting.name.ends_with(".ssl.truststore.certificates");
}

// Replaces the references in the value, or sets the reason why the setting cannot be used.
void resolve_setting(StoredSetting& setting, ConfigProviders& providers, MergedSettings& merged) {
  Result<std::string> resolved = resolve_stored_value(providers, setting.name, setting.value, setting.level->of_all_brokers);
  if (resolved) {
    setting.value = *std::move(resolved);
    return;
  }
  setting.reason = resolved.error().message;
  if (restricts_access(setting.name) && !setting.level->of_all_brokers) merged.unresolved_security = loss_of(setting);
}

std::vector<StoredSetting> settings_in(const Level& level, const std::optional<Properties>& stored,
                                       const std::map<std::string, std::string>& unreadable, MergedSettings& merged) {
  std::vector<std::string>& remarks = merged.in_force.remarks;
  if (!stored)
    remarks.push_back(
        "Znode " + level.znode +
        " cannot be parsed. Until it is corrected no records are deleted by retention, and produce requests with acks=all need all replicas in "
        "sync, unless a topic has its own settings");
  std::vector<StoredSetting> settings;
  const Properties& file = merged.in_force.sources.fixed;
  ConfigProviders providers(file);
  for (const auto& [name, value] : stored ? *stored : guard_on("H65 c") ? cautious_settings() : Properties()) {
    if (repeats_declaration(file, name, value)) continue;
    const auto password = unreadable.find(name);
    StoredSetting setting{&level, name, value, password != unreadable.end() ? password->second : ""};
    if (setting.reason.empty()) resolve_setting(setting, providers, merged);
    if (setting.reason.empty()) setting.reason = reason_to_ignore(level, name, setting.value);
    if (is_unusable_restriction(setting, password != unreadable.end())) merged.lost_security = loss_of(setting);
    if (const auto safe = name.starts_with("log.") ? substitute_for_invalid(name.substr(4)) : std::nullopt; safe && !setting.reason.empty()) {
      settings.push_back({&level, name, *safe});
      setting.reason += ". Using '" + *safe + "' until it is corrected";
    }
    if (setting.reason.empty())
      settings.push_back(std::move(setting));
    else
      remarks.push_back(remark(setting));
  }
  return settings;
}

std::string suggestion(const std::string& name) {
  const std::string_view nearest = find_broker_key(name) == nullptr ? nearest_broker_key(name) : std::string_view();
  return nearest.empty() ? std::string() : "; did you mean " + std::string(nearest) + "?";
}

void set(ConfigSources& sources, const StoredSetting& setting) { (sources.*setting.level->place)[setting.name] = setting.value; }

// Adds the settings that leave a valid configuration, and returns the others with the reason. Values that depend on each other may fit only together,
// so all are tried at once, then one after another until no further one fits.
std::vector<StoredSetting> add_what_fits(ConfigSources& sources, std::vector<StoredSetting> settings) {
  ConfigSources all = sources;
  for (const StoredSetting& setting : settings) set(all, setting);
  if (make_broker_config(all)) {
    sources = std::move(all);
    return {};
  }
  for (;;) {
    std::vector<StoredSetting> left;
    for (StoredSetting& setting : settings) {
      ConfigSources with = sources;
      set(with, setting);
      if (const Result<BrokerConfig> config = make_broker_config(with); config) {
        sources = std::move(with);
      } else {
        setting.reason = config.error().message;
        left.push_back(std::move(setting));
      }
    }
    if (left.size() == settings.size()) return left;
    settings = std::move(left);
  }
}

// The others are read when the broker starts. That a setting has no effect at all is another remark.
bool follows_while_running(const std::string& name) {
  const ConfigKey* key = find_broker_key(name);
  return key == nullptr || !is_acted_upon(*key) || (is_name_of(*key, name) && key->effect.kind != KeyEffect::Kind::at_start);
}

struct Levels {
  explicit Levels(BrokerId self) : broker{&ConfigSources::broker, "/config/brokers/" + std::to_string(self.value), false} {}
  const Level cluster_default{&ConfigSources::cluster_default, "/config/brokers/<default>", true};
  const Level broker;
};

std::vector<StoredSetting> settings_of(const Levels& levels, const StoredSettings& stored, MergedSettings& merged) {
  std::vector<StoredSetting> all = settings_in(levels.cluster_default, stored.cluster_default, {}, merged);
  for (StoredSetting& setting : settings_in(levels.broker, stored.broker, stored.unreadable, merged)) all.push_back(std::move(setting));
  return all;
}

bool has_secure_listener(const ConfigSources& sources) {
  const Result<BrokerConfig> config = make_broker_config(sources);
  return config && std::ranges::any_of(config->listeners.bound, [](const auto& each) { return each.protocol != SecurityProtocol::PLAINTEXT; });
}

// `was_secure`: the running broker has a listener with TLS or SASL.
MergedSettings merge_stored(const Properties& fixed, BrokerId self, const StoredSettings& stored, bool was_secure) {
  MergedSettings merged;
  SettingsInForce& made = merged.in_force;
  made.sources.fixed = fixed;
  if (!guard_on("H65 b")) return merged;
  const Levels levels(self);
  const std::vector<StoredSetting> left_out = add_what_fits(made.sources, settings_of(levels, stored, merged));
  if (!stored.broker) merged.lost_security = "Znode " + levels.broker.znode + " cannot be parsed, and it may hold security configs of listeners";
  if (!merged.lost_security.empty() && !has_secure_listener(made.sources) && !was_secure) merged.lost_security.clear();
  if (!merged.unresolved_security.empty()) merged.lost_security = merged.unresolved_security;
  for (const StoredSetting& setting : left_out) {
    made.remarks.push_back(remark(setting));
    if (restricts_access(setting.name)) merged.lost_security = loss_of(setting);
  }
  for (const Level* level : {&levels.cluster_default, &levels.broker})
    for (const std::string& name : names_without_effect(made.sources.*level->place))
      made.remarks.push_back(name + ", which is stored in znode " + level->znode + ", has no effect" + suggestion(name));
  return merged;
}

// Falling back to server.properties could admit clients that the stored configs have kept out so far.
void keep_stored_security(const ConfigSources& known, ConfigSources& next) {
  const auto is_kept = [](const auto& each) { return restricts_access(each.first) || each.first == "advertised.listeners"; };
  for (const auto place : {&ConfigSources::cluster_default, &ConfigSources::broker}) {
    std::erase_if(next.*place, is_kept);
    for (const auto& each : known.*place)
      if (is_kept(each)) (next.*place).insert(each);
  }
}

}  // namespace

Result<SettingsInForce> stored_settings_at_start(const Properties& fixed, BrokerId self, const StoredSettings& stored) {
  MergedSettings merged = merge_stored(fixed, self, stored, false);
  if (merged.lost_security.empty()) return std::move(merged.in_force);
  return invalid_config(merged.lost_security + ". Correct the znode with kafka-configs.sh --zookeeper or zookeeper-shell.sh");
}

SettingsInForce stored_settings_while_running(const ConfigSources& known, BrokerId self, const StoredSettings& stored) {
  MergedSettings merged = merge_stored(known.fixed, self, stored, has_secure_listener(known));
  SettingsInForce& made = merged.in_force;
  if (!merged.lost_security.empty()) {
    keep_stored_security(known, made.sources);
    made.remarks.push_back(merged.lost_security + ". The dynamic security configs stay as they were, and this broker will not start again like this");
  }
  const Levels levels(self);
  for (const Level* level : {&levels.cluster_default, &levels.broker}) {
    const Properties &before = known.*level->place, &now = made.sources.*level->place;
    std::set<std::string> changed;
    for (const auto& [name, value] : before)
      if (const auto at = now.find(name); at == now.end() || at->second != value) changed.insert(name);
    for (const auto& [name, value] : now)
      if (!before.contains(name)) changed.insert(name);
    for (const std::string& name : changed)
      if (!follows_while_running(name))
        made.remarks.push_back("The change of " + name + " in znode " + level->znode + " takes effect when this broker starts again");
  }
  return std::move(made);
}

RereadProperties reread_properties(const Properties& in_force, const Properties& file) {
  RereadProperties reread{in_force, {}, {}, {}};
  const auto compare = [&](const std::string& name, const std::string* before, const std::string* now) {
    if (before != nullptr && now != nullptr && *before == *now) return;
    const ConfigKey* key = find_broker_key(name);
    if (is_authorizer_key(name)) return reread.postponed.push_back(name);
    if (key == nullptr && !is_provider_key(name)) {
      if (now != nullptr) reread.unknown.push_back(name);
      return;
    }
    const bool counts_at_once = key == nullptr || key->effect.kind == KeyEffect::Kind::at_once ||
                                key->effect.kind == KeyEffect::Kind::topic_default || key->effect.kind == KeyEffect::Kind::built_in_only;
    (counts_at_once ? reread.changed : reread.postponed).push_back(name);
    if (!counts_at_once) return;
    if (now != nullptr)
      reread.in_force[name] = *now;
    else
      reread.in_force.erase(name);
  };
  for (const auto& [name, value] : in_force) {
    const auto now = file.find(name);
    compare(name, &value, now == file.end() ? nullptr : &now->second);
  }
  for (const auto& [name, value] : file)
    if (!in_force.contains(name)) compare(name, nullptr, &value);
  return reread;
}

}  // namespace quokka
