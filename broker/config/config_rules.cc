#include "broker/config/config_rules.h"

#include <algorithm>
#include <string_view>

#include "broker/config/broker_keys.h"
#include "broker/config/protocol_version.h"
#include "protocol/base/java_pattern.h"

namespace quokka {
namespace {

using Errors = std::vector<std::string>;

int64_t number(const Properties& effective, const char* key) { return integer_in(effective.at(key)); }

std::string key_and_value(const Properties& effective, const char* key) {
  auto at = effective.find(key);
  return std::string(key) + "=" + (at == effective.end() ? "" : at->second);
}

void check_identity(const BrokerConfig& config, Errors& errors) {
  int32_t id = config.broker_id.value;
  if (!config.broker_id_generation_enable && id < 0)
    errors.push_back("broker.id=" + std::to_string(id) + ": broker.id must be greater than or equal to 0");
  if (config.broker_id_generation_enable && (id < -1 || id > config.reserved_broker_max_id))
    errors.push_back("broker.id=" + std::to_string(id) +
                     ": broker.id must be greater than or equal to -1 and not greater than reserved.broker.max.id (" +
                     std::to_string(config.reserved_broker_max_id) + ")");
}

void check_logs(const BrokerConfig& config, const Properties& effective, Errors& errors) {
  if (number(effective, "log.roll.ms") < 1) errors.push_back("log.roll.ms must be greater than or equal to 1");
  if (number(effective, "log.roll.jitter.ms") < 0) errors.push_back("log.roll.jitter.ms must be greater than or equal to 0");
  int64_t retention_ms = number(effective, "log.retention.ms");
  if (retention_ms < 1 && retention_ms != -1) errors.push_back("log.retention.ms must be unlimited (-1) or, greater than or equal to 1");
  if (config.log_dirs.empty()) errors.push_back("At least one log directory must be defined via log.dirs or log.dir.");
  for (auto directory = config.log_dirs.begin(); directory != config.log_dirs.end(); ++directory)
    if (std::find(config.log_dirs.begin(), directory, *directory) != directory) errors.push_back("log.dirs names " + *directory + " twice");
  int64_t threads = number(effective, "log.cleaner.threads");
  if (threads == 0 || number(effective, "log.cleaner.dedupe.buffer.size") / threads <= 1024 * 1024)
    errors.push_back(key_and_value(effective, "log.cleaner.dedupe.buffer.size") +
                     ": log.cleaner.dedupe.buffer.size must be at least 1MB per cleaner thread (" +
                     key_and_value(effective, "log.cleaner.threads") + ").");
  if (number(effective, "log.cleaner.min.compaction.lag.ms") > number(effective, "log.cleaner.max.compaction.lag.ms"))
    errors.push_back(key_and_value(effective, "log.cleaner.min.compaction.lag.ms") + " must not be above " +
                     key_and_value(effective, "log.cleaner.max.compaction.lag.ms"));
}

void check_internal_topics(const BrokerConfig& config, Errors& errors) {
  if (config.offsets_topic_compression_codec >= 0 && config.offsets_topic_compression_codec <= 4) return;
  errors.push_back("offsets.topic.compression.codec=" + std::to_string(config.offsets_topic_compression_codec) +
                   " is no codec: 0 is none, 1 gzip, 2 snappy, 3 lz4, 4 zstd");
}

void check_balancer(const BrokerConfig& config, Errors& errors) {
  for (const std::string& topic : config.quokka_balance_exclude_topics)
    if (const Result<JavaPattern> pattern = JavaPattern::compile(topic); !pattern)
      errors.push_back("quokka.balance.exclude.topics has an entry that is no regular expression, " + topic + ": " + pattern.error().message);
}

void check_failover(const BrokerConfig& config, Errors& errors) {
  if (config.quokka_failover_silence_ms == -1 || config.quokka_failover_silence_ms >= 300) return;
  errors.push_back("quokka.failover.silence.ms=" + std::to_string(config.quokka_failover_silence_ms) +
                   " would suspect healthy brokers: set at least 300, or -1 to turn fast failover off");
}

void check_tiered_storage(const BrokerConfig& config, const Properties& effective, Errors& errors) {
  if (!config.remote_log_storage_system_enable) return;
  if (effective.contains("remote.log.storage.manager.class.name"))
    errors.push_back(key_and_value(effective, "remote.log.storage.manager.class.name") +
                     " is not possible with remote.log.storage.system.enable=true: Java plugins "
                     "cannot be loaded, so the segments that the plugin has uploaded could not be "
                     "read. If no topic has used it, remove the key.");
  else if (!effective.contains("quokka.remote.storage.url"))
    errors.push_back(
        "remote.log.storage.system.enable=true needs quokka.remote.storage.url, such as "
        "s3://bucket/prefix or file:///mnt/archive");
}

void check_replication(const BrokerConfig& config, Errors& errors) {
  const std::string selector = config.replica_selector_class.value_or("");
  if (!selector.empty() && selector != "org.apache.kafka.common.replica.LeaderSelector" &&
      selector != "org.apache.kafka.common.replica.RackAwareReplicaSelector")
    errors.push_back("replica.selector.class=" + selector +
                     ": classes cannot be loaded; org.apache.kafka.common.replica.RackAwareReplicaSelector is built in");
  std::string wait = "replica.fetch.wait.max.ms=" + std::to_string(config.replica_fetch_wait_max_ms) + ": ";
  if (config.replica_fetch_wait_max_ms > config.replica_socket_timeout_ms)
    errors.push_back(wait +
                     "replica.socket.timeout.ms should always be at least replica.fetch.wait.max.ms to prevent unnecessary socket timeouts");
  if (config.replica_fetch_wait_max_ms > config.replica_lag_time_max_ms)
    errors.push_back(
        wait + "replica.fetch.wait.max.ms should always be less than or equal to replica.lag.time.max.ms to prevent frequent changes in ISR");
}

void check_network(const BrokerConfig& config, const Properties& effective, Errors& errors) {
  if (config.queued_max_request_bytes > 0 && config.queued_max_request_bytes < config.socket_request_max_bytes)
    errors.push_back(key_and_value(effective, "queued.max.request.bytes") +
                     ": queued.max.request.bytes must be larger or equal to socket.request.max.bytes (" +
                     std::to_string(config.socket_request_max_bytes) + ")");
  if (config.max_connections_per_ip == 0 && config.max_connections_per_ip_overrides.empty())
    errors.push_back(
        "max.connections.per.ip=0: max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides property is set.");
  int64_t delay_ms = number(effective, "connection.failed.authentication.delay.ms");
  if (config.connections_max_idle_ms >= 0 && delay_ms >= config.connections_max_idle_ms)
    errors.push_back("connection.failed.authentication.delay.ms=" + std::to_string(delay_ms) +
                     " should always be less than connections.max.idle.ms=" + std::to_string(config.connections_max_idle_ms) +
                     " to prevent failed authentication responses from timing out");
}

// DescribeConfigs shows these URLs even while tiering is off, when no store has checked them.
void check_store_urls(const BrokerConfig& config, Errors& errors) {
  for (const auto& [key, value] : config.remote_store) {
    const bool is_url = key.ends_with(".url") || key.ends_with(".endpoint");
    if (is_url && !value.starts_with("file:///") && value.find('@') != std::string::npos)
      errors.push_back(key + " must not contain a user name or password");
  }
}

void check_mode(const Properties& effective, Errors& errors) {
  std::string protocols = "," + effective.at("group.coordinator.rebalance.protocols") + ",";
  if (protocols.find(",classic,") == std::string::npos)
    errors.push_back(key_and_value(effective, "group.coordinator.rebalance.protocols") + ": it must contain classic");
}

void check_consumer_groups(const BrokerConfig& config, Errors& errors) {
  const auto within = [&](std::string_view what, int32_t low, int32_t value, int32_t high) {
    const std::string key = "group.consumer.", end = std::string(what) + ".ms";
    if (low > high)
      errors.push_back(key + "max." + end + " must be greater than or equal to " + key + "min." + end);
    else if (value < low || value > high)
      errors.push_back(key + end + "=" + std::to_string(value) + " must be between " + key + "min." + end + "=" + std::to_string(low) + " and " +
                       key + "max." + end + "=" + std::to_string(high));
  };
  within("heartbeat.interval", config.group_consumer_min_heartbeat_interval_ms, config.group_consumer_heartbeat_interval_ms,
         config.group_consumer_max_heartbeat_interval_ms);
  within("session.timeout", config.group_consumer_min_session_timeout_ms, config.group_consumer_session_timeout_ms,
         config.group_consumer_max_session_timeout_ms);
}

}  // namespace

Status refuse_what_would_weaken(const Properties& given) {
  const auto refusal = [](const std::string& setting, std::string_view reason) {
    return invalid_config(setting + " is not possible: " + std::string(reason) + ". Remove the key to start without it.");
  };
  for (const auto& [name, value] : given) {
    const ConfigKey* key = find_broker_key(name);  // with a listener prefix a key promises the same
    if (!key || key->effect.kind != KeyEffect::Kind::refused) continue;
    const std::string_view harmless = key->default_value ? key->default_value : "";
    if (canonical_value(*key, value) != harmless) return refusal(name + "=" + (key->sensitive() ? "[hidden]" : value), key->effect.text);
  }
  if (auto version = given.find("inter.broker.protocol.version"); version != given.end()) {
    auto full = full_protocol_version(version->second);
    if (full && !is_served_protocol_version(*full))
      return invalid_config("inter.broker.protocol.version=" + version->second +
                            " is not possible: Quokka supports 2.1 to 3.9. Upgrade an older cluster to Kafka 2.1 first, or set 2.1 and give up the "
                            "way back to the older release.");
  }
  return {};
}

std::vector<std::string> check_together(const BrokerConfig& config, const Properties& effective) {
  Errors errors;
  if (config.zookeeper_connect.empty())
    errors.push_back(
        "Missing required configuration `zookeeper.connect` which has no default value: host:port of the ZooKeeper servers, separated by commas.");
  check_identity(config, errors);
  check_mode(effective, errors);
  check_consumer_groups(config, errors);
  check_logs(config, effective, errors);
  check_replication(config, errors);
  check_balancer(config, errors);
  check_failover(config, errors);
  check_tiered_storage(config, effective, errors);
  check_internal_topics(config, errors);
  check_network(config, effective, errors);
  check_store_urls(config, errors);
  return errors;
}

}  // namespace quokka
