#include "broker/config/topic_settings.h"

#include "broker/config/broker_keys.h"
#include "broker/config/kafka4_features.h"
#include "broker/config/protocol_version.h"
#include "broker/config/tiering_rules.h"
#include "broker/config/topic_keys.h"
#include "protocol/base/guard.h"
#include "protocol/base/nearest_name.h"
#include "protocol/client/kafka_release.h"

namespace quokka {
namespace {

constexpr std::string_view kBeforeMax = "message.timestamp.before.max.ms", kAfterMax = "message.timestamp.after.max.ms",
                           kDifferenceMax = "message.timestamp.difference.max.ms", kFormat = "message.format.version";

std::string protocol_version_of(const ConfigSources& broker) {
  return std::string(*full_protocol_version(*broker.effective("inter.broker.protocol.version")));
}

bool is_default(const Properties& settings, std::string_view name) {
  return settings.at(std::string(name)) == find_topic_key(name)->default_value;
}

// The older key rules both directions where the newer ones are left alone.
void apply_timestamp_difference(Properties& settings) {
  for (std::string_view name : {kBeforeMax, kAfterMax})
    if (is_default(settings, name)) settings[std::string(name)] = settings.at(std::string(kDifferenceMax));
}

// What topics have that set nothing.
Properties broker_defaults(const ConfigSources& broker) {
  Properties settings;
  for (const ConfigKey& key : topic_keys()) {
    std::optional<std::string> value;
    if (*key.counterpart != '\0') value = broker.effective(key.counterpart);
    settings[key.name] = value ? canonical_value(key, *value) : key.default_value;
  }
  // Records are of format 2 since protocol version 3.0, whatever the broker's key says.
  std::string& format = settings[std::string(kFormat)];
  if (const std::string version = protocol_version_of(broker); is_protocol_version_at_least(version, "3.0-IV1"))
    format = find_topic_key(kFormat)->default_value;
  else if (!is_protocol_version_at_least(version, *full_protocol_version(format)))
    format = version;
  apply_timestamp_difference(settings);
  return settings;
}

std::optional<CompressionCodec> codec_of(std::string_view name) {
  if (name == "uncompressed") return CompressionCodec::NONE;
  if (name == "gzip") return CompressionCodec::GZIP;
  if (name == "snappy") return CompressionCodec::SNAPPY;
  if (name == "lz4") return CompressionCodec::LZ4;
  if (name == "zstd") return CompressionCodec::ZSTD;
  return std::nullopt;  // producer
}

Status check_together(const Properties& settings) {
  int64_t min_lag = integer_in(settings.at("min.compaction.lag.ms")), max_lag = integer_in(settings.at("max.compaction.lag.ms"));
  if (min_lag > max_lag)
    return invalid_config("conflict topic config setting min.compaction.lag.ms (" + std::to_string(min_lag) + ") > max.compaction.lag.ms (" +
                          std::to_string(max_lag) + ")");
  return {};
}

// A broker without tiered storage knows only Kafka's keys.
bool is_known_topic_key(std::string_view name, const ConfigSources& broker) {
  return find_topic_key(name) != nullptr && (name != kRecallKey || has_tiering(broker));
}

Error unknown_topic_key(const std::string& name, const ConfigSources& broker) {
  NearestName nearest(name);
  for (const ConfigKey& key : topic_keys())
    if (is_known_topic_key(key.name, broker)) nearest.look_at(key.name);
  const std::string meant(nearest.found());
  return invalid_config("Unknown topic config name: " + name + (meant.empty() ? "" : "; did you mean " + meant + "?"));
}

}  // namespace

Status check_topic_overrides(const Properties& overrides, const ConfigSources& broker) {
  for (const auto& [name, value] : overrides)
    if (!is_known_topic_key(name, broker)) return unknown_topic_key(name, broker);
  for (const auto& [name, value] : overrides) {
    Status status = check_value(*find_topic_key(name), value);
    if (!status) return status;
  }
  const Properties settings = effective_topic_settings(overrides, broker);
  if (Status status = check_together(settings); !status) return status;
  return check_tiering_settings(settings, broker);
}

Status check_no_kafka4_topic_keys(const Properties& overrides, const Properties& before,
                                  const Kafka4Gate* gate) {
  const std::string key = "errors.deadletterqueue.group.enable";
  if (!overrides.contains(key) || before.contains(key)) return {};
  return invalid_config(why_not_offered("the topic config " + key, gate));
}

Status check_new_topic_keys(const Properties& overrides, const Properties& before, const ConfigSources& broker) {
  const std::string version = protocol_version_of(broker);
  if (version == kNewestProtocolVersion) return {};
  const std::string at_version = " at inter.broker.protocol.version=" + version + ".";
  // A tiered topic cannot go back to Kafka anyway, and it needs these keys to leave tiering.
  const bool uses_tiering = has_tiering(broker) && (is_tiered(overrides) || is_tiered(before));
  for (const auto& [name, value] : overrides) {
    if (uses_tiering && (name.starts_with("remote.") || name.starts_with("local."))) continue;
    const auto old = before.find(name);
    const std::string_view release = release_of_topic_config(name);
    if (old == before.end() && !release.empty() && !is_protocol_version_at_least(version, *full_protocol_version(release)))
      return invalid_config("The topic config " + name + " is unknown to Kafka" + at_version + " Raise that version on all brokers to use it.");
    if (name != kFormat || (old != before.end() && old->second == value)) continue;
    const std::string_view format = *full_protocol_version(trimmed(value));
    if (!is_protocol_version_at_least(version, format)) return invalid_config(name + "=" + value + " is too high" + at_version);
    // Quokka's followers cannot replicate such a topic from a Kafka leader.
    if (!is_protocol_version_at_least(format, "0.11.0-IV0") && !is_protocol_version_at_least(version, "3.0-IV1"))
      return invalid_config(name + " must be 0.11.0 or higher" + at_version);
  }
  return {};
}

Properties effective_topic_settings(const Properties& overrides, const ConfigSources& broker) {
  Properties settings = broker_defaults(broker);
  for (const auto& [name, value] : overrides)
    if (const ConfigKey* key = find_topic_key(name); key && check_value(*key, value).ok() && (guard_on("H65") || !settings.contains(name)))
      settings[name] = canonical_value(*key, value);
  for (const auto& [name, value] : overrides)
    if (const ConfigKey* key = find_topic_key(name); key && !check_value(*key, value))
      if (const auto safe = substitute_for_invalid(name)) settings[name] = *safe;
  return settings;
}

std::optional<std::string> substitute_for_invalid(std::string_view name) {
  if (name == "retention.ms" || name == "retention.bytes") return "-1";
  if (name == "cleanup.policy") return "";  // The log is neither compacted nor subject to retention.
  return std::nullopt;
}

Properties cautious_topic_settings() {
  return {{"cleanup.policy", "delete"},
          {"retention.ms", "-1"},
          {"retention.bytes", "-1"},
          // A log that counts as untiered gives up the offsets below its first local segment.
          {"remote.storage.enable", "true"},
          {"remote.log.copy.disable", "true"},
          {"local.retention.ms", "-1"},
          {"local.retention.bytes", "-1"},
          {"unclean.leader.election.enable", "false"},
          {"min.insync.replicas", std::to_string(INT32_MAX)}};
}

LogConfig topic_log_config(const Properties& overrides, const ConfigSources& broker, std::vector<std::string>* ignored) {
  if (ignored) {
    for (const auto& [name, value] : overrides) {
      const ConfigKey* key = find_topic_key(name);
      const Status valid = key ? check_value(*key, value) : Status(invalid_config("there is no such setting"));
      if (!valid) ignored->push_back(name + ": " + valid.error().message);
      if (const auto safe = substitute_for_invalid(name); safe && !valid) ignored->back() += ". Using '" + *safe + "' until it is corrected";
    }
  }
  Properties settings = effective_topic_settings(overrides, broker);
  apply_timestamp_difference(settings);
  LogConfig config;
  for (const auto& [name, value] : settings)
    if (const ConfigKey* key = find_topic_key(name)) set_field(config, key->effect.field, value);
  const std::string& policy = settings.at("cleanup.policy");
  config.cleanup_delete = policy.find("delete") != std::string::npos;
  config.cleanup_compact = policy.find("compact") != std::string::npos;
  config.unclean_leader_election = settings.at("unclean.leader.election.enable") == "true";
  if (!has_tiering(broker)) config.remote_storage_enable = false;
  // A reloaded server.properties can change the default without passing the checks of a request.
  if (config.remote_storage_enable) config.cleanup_compact = false;
  bool append_time = settings.at("message.timestamp.type") == "LogAppendTime";
  config.timestamp_type = append_time ? TimestampType::LOG_APPEND_TIME : TimestampType::CREATE_TIME;
  config.compression = codec_of(settings.at("compression.type"));
  for (const char* name : {"producer.id.expiration.ms", "quokka.remote.leader.wait.ms"})
    set_field(config, find_broker_key(name)->effect.field, *broker.effective(name));
  if (!has_tiering(broker)) config.quokka_remote_leader_wait_ms = 0;
  return config;
}

}  // namespace quokka
