// From text to typed fields, and what is told about keys without effect.
#include "broker/config/broker_config.h"

#include <strings.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "broker/config/authorizer_config.h"
#include "broker/config/broker_keys.h"
#include "broker/config/config_draft.h"
#include "broker/config/config_rules.h"
#include "broker/config/kafka2_keys.h"
#include "broker/config/listener_keys.h"
#include "broker/config/listener_security_config.h"
#include "broker/config/lost_effects.h"
#include "broker/config/protocol_version.h"
#include "protocol/base/config_providers.h"
#include "protocol/base/secret_text.h"
#include "protocol/objects/open_store.h"

namespace quokka {
namespace {

Result<std::map<std::string, int32_t>> parse_ip_overrides(std::string_view text) {
  std::map<std::string, int32_t> overrides;
  for (std::string_view part : between_commas(text)) {
    size_t colon = part.rfind(':');
    const int32_t count = colon == std::string::npos ? -1 : number_in<int32_t>(trimmed(part.substr(colon + 1))).value_or(-1);
    if (colon == 0 || count < 0)
      return Error{ErrorCode::INVALID_CONFIG, "Invalid value " + std::string(part) +
                                                  " for configuration max.connections.per.ip.overrides: entries have the form host:count"};
    overrides[std::string(trimmed(part.substr(0, colon)))] = count;
  }
  return overrides;
}

// As Java makes a path absolute: without doubled slashes or one at the end, and with `..` as it is, since a link may be before it.
std::string absolute_path(std::string_view text) {
  std::error_code ignored;
  std::string whole = text.starts_with('/') ? std::string(text) : std::filesystem::current_path(ignored).string() + "/" + std::string(text);
  std::string path;
  for (size_t begin = 0; begin < whole.size();) {
    const size_t end = std::min(whole.find('/', begin), whole.size());
    if (const std::string part = whole.substr(begin, end - begin); !part.empty() && part != ".") path += "/" + part;
    begin = end + 1;
  }
  return path.empty() ? "/" : path;
}

// By Kafka's names of classes, or by what they are called in requests.
Result<std::vector<std::string>> parse_consumer_assignors(std::string_view text) {
  constexpr std::string_view package = "org.apache.kafka.coordinator.group.assignor.";
  std::vector<std::string> names;
  for (std::string_view each : between_commas(text)) {
    std::string_view name = each.starts_with(package) ? each.substr(package.size()) : each;
    if (name == "UniformAssignor") name = "uniform";
    if (name == "RangeAssignor") name = "range";
    if (name != "uniform" && name != "range")
      return Error{ErrorCode::INVALID_CONFIG, "group.consumer.assignors=" + std::string(text) + ": classes cannot be loaded; uniform and range are built in"};
    names.emplace_back(name);
  }
  if (names.empty()) names = {"uniform", "range"};  // a template that was not filled in
  return names;
}

// Every key that has a value, in canonical form.
Properties effective_properties(const ConfigSources& sources) {
  Properties all;
  auto fill = [&](std::span<const ConfigKey> keys) {
    for (const ConfigKey& key : keys)
      if (std::optional<std::string> value = sources.effective(key.name)) all[key.name] = std::move(*value);
  };
  fill(broker_keys());
  fill(own_broker_keys());
  return all;
}

std::optional<std::string> given_value(const ConfigSources& sources, const ConfigKey& key) {
  std::string name(key.name);
  for (const Properties* source : {&sources.broker, &sources.cluster_default, &sources.fixed}) {
    if (source == &sources.fixed && key.update == UpdateMode::dynamic_only) continue;
    if (auto at = source->find(name); at != source->end()) return at->second;
  }
  return std::nullopt;
}

std::optional<std::string> direct_value(const ConfigSources& sources, std::string_view name) {
  const ConfigKey* key = find_broker_key(name);
  if (!key) return std::nullopt;
  if (std::optional<std::string> value = given_value(sources, *key)) return canonical_value(*key, *value);
  if (key->default_value) return key->default_value;
  return std::nullopt;
}

std::optional<std::string> in_millis(const std::optional<std::string>& value, int64_t unit_ms) {
  if (!value) return std::nullopt;
  return std::to_string(integer_in(*value) * unit_ms);
}

// The value of a key of type int32 for one listener: its own, or that of the broker.
int32_t value_for(const ListenerEndpoint& listener, std::string_view key, const ConfigSources& sources, int32_t of_all) {
  const std::optional<std::string> own = sources.of_listener(listener.listener, key);
  return own ? static_cast<int32_t>(integer_in(canonical_value(*find_broker_key(key), *own))) : of_all;
}

constexpr int64_t minute_ms = 60'000, hour_ms = 3'600'000;

Status set_identity(BrokerConfig& config, const ConfigSources& sources) {
  std::string broker = direct_value(sources, "broker.id").value_or("-1"), node = direct_value(sources, "node.id").value_or("-1");
  bool broker_given = sources.fixed.contains("broker.id"), node_given = sources.fixed.contains("node.id");
  if (broker_given && node_given && broker != node)
    return Error{ErrorCode::INVALID_CONFIG, "You must set `node.id` to the same value as `broker.id`: they are " + node + " and " + broker + "."};
  config.broker_id = BrokerId(static_cast<int32_t>(integer_in(broker_given ? broker : node)));
  return {};
}

// Kafka's defaults of these keys are slower than what is done without them: 10 requests at a time to ZooKeeper, a minute of records to recover after
// a crash, and a receive buffer of 64 KiB that does not grow.
void set_where_given(BrokerConfig& config, const ConfigSources& sources) {
  const auto number = [&](const char* name) -> std::optional<int64_t> {
    const auto given = sources.fixed.find(name);
    return given == sources.fixed.end() ? std::nullopt : std::optional(integer_in(canonical_value(*find_broker_key(name), given->second)));
  };
  config.zookeeper_max_in_flight_requests = number("zookeeper.max.in.flight.requests");
  config.log_flush_offset_checkpoint_interval_ms = number("log.flush.offset.checkpoint.interval.ms");
  config.replica_socket_receive_buffer_bytes = number("replica.socket.receive.buffer.bytes");
}

// A cluster that is too small for the default replication factor has lowered that of
// __consumer_offsets already. __share_group_state follows it, so that the file needs no new keys.
void follow_offsets_topic(BrokerConfig& config, const ConfigSources& sources) {
  if (!sources.fixed.contains("share.coordinator.state.topic.replication.factor"))
    config.share_coordinator_state_topic_replication_factor = config.offsets_topic_replication_factor;
  if (!sources.fixed.contains("share.coordinator.state.topic.min.isr") &&
      config.share_coordinator_state_topic_replication_factor < 3)
    config.share_coordinator_state_topic_min_isr = 1;
}

// The default grows with the session timeout, which operators of slow networks have raised.
int32_t failover_silence_ms(const BrokerConfig& config, const Properties& effective) {
  const auto given = effective.find("quokka.failover.silence.ms");
  if (given == effective.end()) return std::max(1500, config.zookeeper_session_timeout_ms / 12);
  return static_cast<int32_t>(integer_in(given->second));
}

// Kafka's default, which its sample file repeats and so nearly every file does, keeps the kernel from sizing the buffers by the speed of a
// connection.
void leave_buffers_to_kernel(BrokerConfig& config) {
  for (int32_t* size : {&config.socket_receive_buffer_bytes, &config.socket_send_buffer_bytes})
    if (*size == 102'400) *size = -1;
}

// Removes the invalid values from the sources, so that the later steps can rely on the types.
void check_given_values(ConfigDraft& draft) {
  const auto all = {&draft.sources.fixed, &draft.sources.cluster_default, &draft.sources.broker};
  for (Properties* given : all)
    std::erase_if(*given, [&](const auto& setting) {
      if (draft.rejected.contains(setting.first)) return true;
      const ConfigKey* key = find_broker_key(setting.first);
      const Status valid = key ? check_value(*key, setting.second) : Status();
      if (valid) return false;
      draft.errors.push_back(config_error(setting.first, valid.error().message));
      draft.rejected.insert(setting.first);
      return true;
    });
  if (draft.rejected.contains("node.id")) draft.rejected.insert("broker.id");
  for (const Properties* given : all)
    for (const auto& setting : *given)
      if (const Status allowed = refuse_what_would_weaken({setting}); !allowed)
        draft.errors.push_back(config_error(setting.first, allowed.error().message));
  for (const Properties* dynamic : {&draft.sources.cluster_default, &draft.sources.broker})
    for (const auto& [name, value] : *dynamic)
      if (is_provider_key(name) && !value.empty())
        draft.errors.push_back(config_error(name, name + " is not possible as a dynamic config: declare config providers in server.properties"));
}

// A rule that involves a rejected key was checked against a value that nobody gave.
void add_violation(ConfigDraft& draft, std::string message) {
  const auto is_rejected = [&](const std::string& key) { return draft.rejected.contains(key); };
  if (std::ranges::none_of(keys_in(message), is_rejected))
    draft.errors.push_back(config_error("", std::move(message)));
}

template <class Value>
void set_or_reject(ConfigDraft& draft, const char* key, Value& field, Result<Value> parsed) {
  if (parsed) {
    field = *std::move(parsed);
    return;
  }
  draft.errors.push_back(config_error(key, parsed.error().message));
  draft.rejected.insert(key);
}

// resolve_listeners stops at its first error, and its messages do not tell the two lists apart. So
// advertised.listeners is also parsed without the other list.
void report_listeners(ConfigDraft& draft, Properties effective, const std::string& first) {
  const std::string bound = std::exchange(effective["listeners"], "");
  const std::string advertised = draft.sources.effective("advertised.listeners").value_or("");
  const Result<Listeners> alone = resolve_listeners(effective, draft.sources.fixed);
  const std::string second = alone ? "" : alone.error().message;
  const bool is_about_advertised = advertised != bound && !advertised.empty() &&
                                   second.find(advertised) != std::string::npos &&
                                   second.find(advertised) > second.find("listeners");
  if (!is_about_advertised || first != second) draft.errors.push_back(config_error("", first));
  const auto cause = [](const std::string& message) { return message.substr(message.rfind('\'') + 1); };
  if (is_about_advertised && (first == second || cause(first) != cause(second)))
    draft.errors.push_back(config_error("advertised.listeners", second));
}

void set_listeners(ConfigDraft& draft, const Properties& effective) {
  for (const char* key : {"listeners", "advertised.listeners", "listener.security.protocol.map", "inter.broker.listener.name",
                          "security.inter.broker.protocol", "control.plane.listener.name"})
    if (draft.rejected.contains(key)) return;
  Result<Listeners> listeners = resolve_listeners(effective, draft.sources.fixed);
  if (!listeners) return report_listeners(draft, effective, listeners.error().message);
  BrokerConfig& config = draft.config;
  config.listeners = std::move(*listeners);
  draft.has_listeners = true;
  for (const ListenerEndpoint& each : config.listeners.bound)
    config.listener_limits[each.listener] = {value_for(each, "max.connections", draft.sources, config.max_connections),
                                             value_for(each, "max.connection.creation.rate", draft.sources, config.max_connection_creation_rate)};
}

// The configs of listeners are parsed here only to be validated: broker/security parses them when it opens a listener.
void set_security(ConfigDraft& draft) {
  BrokerConfig& config = draft.config;
  const ConfigSources& sources = draft.sources;
  if (!sources.effective("delegation.token.secret.key"))
    config.delegation_token_secret_key = sources.effective("delegation.token.master.key").value_or("");
  if (draft.has_listeners) {
    for (const ListenerEndpoint& each : config.listeners.bound)
      if (const auto parsed = listener_security_config(sources, each); !parsed) add_violation(draft, parsed.error().message);
    if (const auto parsed = peer_security_config(sources, config.listeners); !parsed) add_violation(draft, parsed.error().message);
  }
  for (std::string& message : set_authorizer_config(config, sources)) add_violation(draft, std::move(message));
}

// security_warnings knows the listeners, and reports the prefixes of these keys.
bool is_listener_security_name(std::string_view name) {
  return name.starts_with("listener.name.") && (name.find(".ssl.") != std::string_view::npos || name.find(".sasl.") != std::string_view::npos);
}

void remark_on_unknown_key(const std::string& name, ConfigRemarks& remarks) {
  if (is_listener_security_name(name)) return;
  if (name.starts_with("authorizer.zookeeper.")) return remarks.not_acted_upon.push_back(name);
  const std::string_view nearest = nearest_broker_key(name);
  const std::optional<std::string> lost = lost_effect_of(name);
  // A typo of a known key may have the prefix of a plugin, but a key of Confluent Server is never one.
  if (lost && (nearest.empty() || name.starts_with("confluent."))) return remarks.warnings.push_back(without_secret(name) + " has no effect: " + *lost);
  remarks.warnings.push_back("unknown key " + without_secret(name) + " has no effect" +
                             (nearest.empty() ? std::string() : "; did you mean " + std::string(nearest) + "?"));
}

void remark_on_lost_key(const ConfigKey& key, const std::string& name, const std::string& value, ConfigRemarks& remarks) {
  if (canonical_value(key, value) == (key.default_value ? key.default_value : "")) return remarks.not_acted_upon.push_back(name);
  remarks.warnings.push_back(name + " has no effect: " + lost_effect_of(name).value_or("its feature is not implemented"));
}

}  // namespace

std::optional<std::string> ConfigSources::of_listener(std::string_view listener, std::string_view key) const {
  const std::string prefix = "listener.name." + std::string(listener) + ".";
  for (const Properties* source : {&broker, &cluster_default, &fixed})
    for (const auto& [name, value] : *source)
      if (name.size() == prefix.size() + key.size() && name.ends_with(key) && strncasecmp(name.c_str(), prefix.c_str(), prefix.size()) == 0)
        return value;
  const auto of_all = fixed.find("listener.name.*." + std::string(key));
  return of_all == fixed.end() ? std::nullopt : std::optional(of_all->second);
}

std::optional<std::string> ConfigSources::effective(std::string_view key) const {
  if (key == "log.retention.ms") {
    std::optional<std::string> value = direct_value(*this, key);
    if (!value) value = in_millis(direct_value(*this, "log.retention.minutes"), minute_ms);
    if (!value) value = in_millis(direct_value(*this, "log.retention.hours"), hour_ms);
    return integer_in(*value) < 0 ? "-1" : *value;
  }
  if (key == "log.roll.ms" || key == "log.roll.jitter.ms") {
    std::optional<std::string> value = direct_value(*this, key);
    return value ? value : in_millis(direct_value(*this, key == "log.roll.ms" ? "log.roll.hours" : "log.roll.jitter.hours"), hour_ms);
  }
  std::optional<std::string> value = direct_value(*this, key);
  if (value) return value;
  if (key == "log.flush.interval.ms") return direct_value(*this, "log.flush.scheduler.interval.ms");
  if (key == "zookeeper.connection.timeout.ms") return direct_value(*this, "zookeeper.session.timeout.ms");
  if (key == "log.dirs") return direct_value(*this, "log.dir");
  return std::nullopt;
}

ConfigDraft draft_broker_config(ConfigSources given, std::set<std::string> rejected) {
  ConfigDraft draft;
  draft.sources = std::move(given);
  draft.rejected = std::move(rejected);
  check_given_values(draft);

  const ConfigSources& sources = draft.sources;
  BrokerConfig& config = draft.config;
  Properties effective = effective_properties(sources);
  for (const auto& [name, value] : effective) set_field(config, find_broker_key(name)->effect.field, value);
  if (const Status status = set_identity(config, sources); !status) {
    add_violation(draft, status.error().message);
    draft.rejected.insert("broker.id");
  }
  config.inter_broker_protocol_version = *full_protocol_version(effective.at("inter.broker.protocol.version"));
  for (std::string_view directory : between_commas(effective.at("log.dirs"))) config.log_dirs.push_back(absolute_path(directory));
  for (std::string_view topic : between_commas(effective.at("quokka.balance.exclude.topics"))) config.quokka_balance_exclude_topics.emplace_back(topic);
  for (std::string_view place : between_commas(effective.at("quokka.link.allowed.credentials"))) config.quokka_link_allowed_credentials.emplace_back(place);
  for (std::string_view host : between_commas(effective.at("quokka.admin.allowed.hosts"))) config.quokka_admin_allowed_hosts.emplace_back(host);
  config.quokka_admin_port_given = sources.fixed.contains("quokka.admin.port");
  for (const auto& [name, value] : effective)
    if (name.starts_with(kStoreKeyPrefix) && sources.fixed.contains(name)) config.remote_store[name] = value;

  if (const auto reserve = effective.find("quokka.log.dir.reserve.bytes"); reserve != effective.end())
    config.quokka_log_dir_reserve_bytes = number_in<int64_t>(reserve->second);
  config.quokka_failover_silence_ms = failover_silence_ms(config, effective);
  set_where_given(config, sources);
  leave_buffers_to_kernel(config);
  follow_offsets_topic(config, sources);
  config.group_consumer_migration_policy_given = sources.fixed.contains("group.consumer.migration.policy");

  set_or_reject(draft, "max.connections.per.ip.overrides", config.max_connections_per_ip_overrides,
                parse_ip_overrides(effective["max.connections.per.ip.overrides"]));
  set_or_reject(draft, "group.consumer.assignors", config.group_consumer_assignors, parse_consumer_assignors(effective["group.consumer.assignors"]));
  // Kafka's default is without the consumer protocol in this mode, which cannot be told from the wish to be without it but by who says so.
  const std::string protocols = "," + effective.at("group.coordinator.rebalance.protocols") + ",";
  config.consumer_protocol = !sources.fixed.contains("group.coordinator.rebalance.protocols") || protocols.find(",consumer,") != std::string::npos;
  set_listeners(draft, effective);

  for (std::string& message : check_together(config, effective)) add_violation(draft, std::move(message));
  set_security(draft);
  return draft;
}

Result<BrokerConfig> make_broker_config(const ConfigSources& sources) {
  ConfigDraft draft = draft_broker_config(sources);
  if (!draft.errors.empty()) return invalid_config(std::move(draft.errors.front().message));
  return std::move(draft.config);
}

std::vector<std::string> names_without_effect(const Properties& stored) {
  std::vector<std::string> names;
  for (const auto& [name, value] : stored) {
    const ConfigKey* key = find_broker_key(name);
    if (!key || !is_name_of(*key, name) || !is_acted_upon(*key)) names.push_back(name);
  }
  return names;
}

ConfigRemarks remarks_on(const Properties& given) {
  ConfigRemarks remarks;
  for (const auto& [name, value] : given) {
    const ConfigKey* key = find_broker_key(name);
    if (is_authorizer_key(name) || is_provider_key(name) || is_kafka2_key(name)) continue;
    if (!key) {
      remark_on_unknown_key(name, remarks);
    } else if (key->update == UpdateMode::dynamic_only) {
      remarks.warnings.push_back(name + " has no effect in a properties file: it is set with kafka-configs.sh --alter");
    } else if (const KeyEffect::Kind effect = effect_of(*key).kind; effect == KeyEffect::Kind::kraft_only) {
      remarks.warnings.push_back(name + " has no effect in a cluster coordinated by ZooKeeper");
    } else if (effect == KeyEffect::Kind::none) {
      remark_on_lost_key(*key, name, value, remarks);
    } else if (!is_name_of(*key, name) && !is_security_key(name)) {
      remarks.warnings.push_back(name + " has no effect, because " + key->name + " cannot be set for one listener");
    }
  }
  return remarks;
}

}  // namespace quokka
