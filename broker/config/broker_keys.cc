#include "broker/config/broker_keys.h"

#include <algorithm>
#include <array>

#include "broker/config/keys/key_tables.h"
#include "broker/config/topic_keys.h"
#include "protocol/base/nearest_name.h"

namespace quokka {
namespace {

// One table of all subjects, in alphabetical order.
std::vector<ConfigKey> merged() {
  std::vector<ConfigKey> keys;
  for (const KeyTable* table : kKafkasBrokerKeys) keys.insert(keys.end(), table->keys.begin(), table->keys.end());
  std::sort(keys.begin(), keys.end(), [](const ConfigKey& a, const ConfigKey& b) { return std::string_view(a.name) < b.name; });
  return keys;
}

constexpr std::string_view kListenerPrefix = "listener.name.";

const ConfigKey* find_in(std::span<const ConfigKey> keys, std::string_view name) {
  auto at = std::lower_bound(keys.begin(), keys.end(), name,
                             [](const ConfigKey& key, std::string_view wanted) { return key.name < wanted; });
  return at != keys.end() && at->name == name ? &*at : nullptr;
}

// "listener.name.internal.scram-sha-256.sasl.jaas.config" -> "sasl.jaas.config"; "" without a prefix.
std::string_view without_listener_prefix(std::string_view name) {
  if (!name.starts_with(kListenerPrefix)) return {};
  size_t dot = name.find('.', kListenerPrefix.size());
  if (dot == std::string_view::npos) return {};
  std::string_view base = name.substr(dot + 1);
  for (std::string_view key : {"sasl.jaas.config", "sasl.login.callback.handler.class", "sasl.login.class",
                               "sasl.server.callback.handler.class", "connections.max.reauth.ms"})
    if (base.ends_with(key)) return key;
  return base;
}

}  // namespace

std::span<const ConfigKey> broker_keys() {
  static const std::vector<ConfigKey> keys = merged();
  return keys;
}

std::span<const ConfigKey> own_broker_keys() { return kQuokkaKeys.keys; }

const KeyEffect& effect_of(const ConfigKey& key) {
  return key.effect.kind == KeyEffect::Kind::topic_default ? find_topic_key(key.counterpart)->effect : key.effect;
}

bool is_acted_upon(const ConfigKey& key) {
  const KeyEffect::Kind kind = effect_of(key).kind;
  return kind == KeyEffect::Kind::at_start || kind == KeyEffect::Kind::at_once || kind == KeyEffect::Kind::on_loading ||
         kind == KeyEffect::Kind::built_in_only;
}

bool is_name_of(const ConfigKey& key, std::string_view name) {
  const std::string_view own = key.name;
  if (name != own && without_listener_prefix(name) != own) return own.starts_with("sasl.oauthbearer.");  // It has the prefix of a mechanism.
  return name == own || own == "max.connections" || own == "max.connection.creation.rate" || own == "connections.max.reauth.ms" ||
         own.starts_with("ssl.") || own.starts_with("sasl.");
}

bool is_fixed(const ConfigKey& key, std::string_view name) {
  const std::string_view own = key.name;
  const bool is_of_listener = name != own && (own.starts_with("sasl.") || own.starts_with("ssl.") || own == "connections.max.reauth.ms");
  return key.update == UpdateMode::read_only && !is_of_listener;
}

const ConfigKey* find_broker_key(std::string_view name) {
  if (const ConfigKey* key = find_in(broker_keys(), name)) return key;
  if (const ConfigKey* key = find_in(kQuokkaKeys.keys, name)) return key;
  std::string_view base = without_listener_prefix(name);
  if (base.empty()) return nullptr;
  if (const ConfigKey* key = find_in(broker_keys(), base)) return key;
  // Kafka looks through the prefix of a mechanism for every key. Only security configs can depend on one.
  const std::string_view rest = base.substr(base.find('.') + 1);
  return rest.starts_with("sasl.") || rest.starts_with("ssl.") ? find_in(broker_keys(), rest) : nullptr;
}

std::vector<std::string_view> broker_key_synonyms(std::string_view name) {
  using Group = std::vector<std::string_view>;
  static const std::array<Group, 3> groups = {Group{"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
                                              Group{"log.roll.ms", "log.roll.hours"},
                                              Group{"log.roll.jitter.ms", "log.roll.jitter.hours"}};
  for (const Group& group : groups)
    if (std::find(group.begin(), group.end(), name) != group.end()) return group;
  if (name == "log.flush.interval.ms") return {name, "log.flush.scheduler.interval.ms"};
  std::string_view base = without_listener_prefix(name);
  if (!base.empty()) return {name, base};
  return {name};
}

std::string_view nearest_broker_key(std::string_view name) {
  // Capital letters, and underscores as variables of containers have them, are no differences.
  std::string usual(name);
  for (char& c : usual) c = c == '_' ? '.' : c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  if (const ConfigKey* key = find_broker_key(usual); key && key->name == usual) return key->name;
  NearestName nearest(usual);
  for (const ConfigKey& key : broker_keys()) nearest.look_at(key.name);
  for (const ConfigKey& key : kQuokkaKeys.keys) nearest.look_at(key.name);
  return nearest.found();
}

}  // namespace quokka
