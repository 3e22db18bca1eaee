#include "broker/config/tiering_rules.h"

#include <fmt/core.h>

#include "broker/config/config_key.h"
#include "broker/config/protocol_version.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

constexpr const char* kNoTieredCompaction =
    "Remote log storage is unsupported for the compacted topics";

bool is_switched_on(const Properties& configs, const char* key) {
  const auto found = configs.find(key);
  return found != configs.end() && boolean_in(trimmed(found->second)) == true;
}

bool has_compaction(std::string_view policy) { return policy.contains("compact"); }

// `key` is retention.ms or retention.bytes.
Status check_local_retention(const Properties& settings, const std::string& key) {
  const int64_t total = integer_in(settings.at(key));
  const int64_t local = integer_in(settings.at("local." + key));
  if (total < 0 || (local != -1 && local <= total)) return {};
  const std::string rule =
      local == -1 ? fmt::format("Value must not be -1 as {} value is set as {}.", key, total)
                  : fmt::format("Value must not be more than {} property value: {}", key, total);
  return invalid_config(
      fmt::format("Invalid value {} for configuration local.{}: {}", local, key, rule));
}

// These are the responses of Kafka 3.9 in ZooKeeper mode.
Status check_without_tiering(const Properties& settings) {
  if (is_switched_on(settings, "remote.log.delete.on.disable") ||
      is_switched_on(settings, "remote.log.copy.disable")) {
    return invalid_config(
        "It is invalid to set `remote.log.delete.on.disable` or `remote.log.copy.disable` under "
        "Zookeeper's mode.");
  }
  if (!is_tiered(settings)) return {};
  return invalid_config(
      "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with "
      "remote log storage.");
}

}  // namespace

bool has_tiering(const ConfigSources& broker) {
  return is_switched_on(broker.fixed, "remote.log.storage.system.enable");
}

bool is_tiered(const Properties& overrides) {
  return is_switched_on(overrides, "remote.storage.enable");
}

Status check_tiering_settings(const Properties& settings, const ConfigSources& broker) {
  if (!has_tiering(broker)) return check_without_tiering(settings);
  if (!is_tiered(settings)) {
    // In its last step, a recall turns tiering off for the replicas that have all records.
    if (!is_switched_on(settings, kRecallKey) ||
        is_switched_on(settings, "remote.log.delete.on.disable"))
      return {};
    return invalid_config("quokka.remote.recall=true needs remote.storage.enable=true.");
  }
  if (has_compaction(settings.at("cleanup.policy"))) return invalid_config(kNoTieredCompaction);
  if (Status status = check_local_retention(settings, "retention.bytes"); !status) return status;
  return check_local_retention(settings, "retention.ms");
}

Status check_tiering_change(std::string_view topic, const Properties& overrides,
                            const Properties& before, const ConfigSources& broker) {
  if (is_tiered(overrides) == is_tiered(before)) return {};
  if (is_tiered(before)) {
    if (is_switched_on(overrides, "remote.log.delete.on.disable")) return {};
    return invalid_config(fmt::format(
        "It is invalid to disable remote storage without deleting remote data. If you want to keep "
        "the remote data and turn to read only, please set "
        "`remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote "
        "storage and delete all remote data, please set "
        "`remote.storage.enable=false,remote.log.delete.on.disable=true`. To disable it and keep "
        "the records on the brokers' disks, run `quokka remote recall --topic {}`.",
        topic));
  }
  if (is_internal_topic(topic))
    return invalid_config(fmt::format("The internal topic {} cannot use tiered storage.", topic));
  const std::string_view version =
      *full_protocol_version(*broker.effective("inter.broker.protocol.version"));
  if (is_protocol_version_at_least(version, kOldestLiveProtocolVersion)) return {};
  return invalid_config(fmt::format(
      "Tiered storage needs topic ids, which inter.broker.protocol.version={} lacks. Raise that "
      "version to 2.8 or higher on all brokers.",
      version));
}

Status check_inherited_cleanup(const TieredTopics& topics, const ConfigSources& broker) {
  const std::string policy = broker.effective("log.cleanup.policy").value_or("");
  if (!has_compaction(policy)) return {};
  for (const auto& [topic, overrides] : topics) {
    if (overrides.contains("cleanup.policy")) continue;
    return invalid_config(
        fmt::format("{}, but the tiered topic {} would inherit log.cleanup.policy={}. Set "
                    "cleanup.policy=delete for all tiered topics before you change this default.",
                    kNoTieredCompaction, topic, policy));
  }
  return {};
}

}  // namespace quokka
