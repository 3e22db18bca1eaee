#include "broker/config/setting_changes.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "broker/config/broker_keys.h"
#include "broker/config/group_overrides.h"
#include "broker/config/provided_values.h"
#include "broker/config/topic_keys.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

const ConfigKey* find_key(SettingsOf whose, std::string_view name) {
  if (whose == SettingsOf::group) return find_group_key(name);
  return whose == SettingsOf::topic ? find_topic_key(name) : find_broker_key(name);
}

// Appends only the missing elements, so that a repeated request is idempotent.
std::string with_elements(std::string_view list, std::string_view more) {
  std::vector<std::string_view> all = between_commas(list);
  for (const std::string_view element : between_commas(more))
    if (std::find(all.begin(), all.end(), element) == all.end()) all.push_back(element);
  return joined(all, ",");
}

std::string without_elements(std::string_view list, std::string_view unwanted) {
  std::vector<std::string_view> all = between_commas(list);
  const std::vector<std::string_view> gone = between_commas(unwanted);
  std::erase_if(all, [&](std::string_view element) {
    return std::find(gone.begin(), gone.end(), element) != gone.end();
  });
  return joined(all, ",");
}

// Lists the matching keys in Kafka's format, "Set(a, b)".
template <class IsWrong>
std::string keys_that(const Properties& settings, IsWrong is_wrong) {
  std::vector<std::string_view> names;
  for (const auto& [name, value] : settings) {
    const ConfigKey* key = find_broker_key(name);
    if (key != nullptr && is_wrong(*key, name)) names.push_back(name);
  }
  return names.empty() ? std::string() : "Set(" + joined(names, ", ") + ")";
}

// A thread count may at most be doubled or halved, so that a typo cannot take down a busy broker.
Status check_thread_counts(const Properties& wanted, const ConfigSources& in_force) {
  for (const char* name :
       {"background.threads", "log.cleaner.threads", "num.io.threads", "num.network.threads",
        "num.recovery.threads.per.data.dir", "num.replica.fetchers"}) {
    const auto given = wanted.find(name);
    if (given == wanted.end()) continue;
    const int64_t count = number_in(trimmed(given->second)).value_or(0),
                  now = integer_in(in_force.effective(name).value());
    const char* rule = count > now * 2
                           ? "value should not be greater than double the current value "
                       : count < now / 2 ? "value should be at least half the current value "
                                         : nullptr;
    if (rule != nullptr)
      return invalid_request("Dynamic thread count update validation failed for " +
                             std::string(name) + "=" + std::to_string(count) + ", " + rule +
                             std::to_string(now));
  }
  return {};
}

// A connection limit of 0 is rejected, because no client could connect to raise it again.
Status check_admits_somebody(const Properties& wanted) {
  for (const auto& [name, value] : wanted) {
    const ConfigKey* key = find_broker_key(name);
    if (key == nullptr || number_in(trimmed(value)) != 0) continue;
    for (const std::string_view limit : {"max.connections", "max.connection.creation.rate"})
      if (key->name == limit)
        return invalid_request("Invalid " + name +
                               " 0: it must be at least 1 while the broker runs");
  }
  return {};
}

// Kafka rejects a reporter class that it cannot load. This broker loads no classes, so it accepts
// only Kafka's built-in reporter.
Status check_metric_reporters(const Properties& wanted) {
  const auto given = wanted.find("metric.reporters");
  if (given == wanted.end()) return {};
  for (const std::string_view reporter : between_commas(given->second))
    if (reporter != "org.apache.kafka.common.metrics.JmxReporter")
      return invalid_request("Invalid value " + std::string(reporter) +
                             " for configuration metric.reporters: classes cannot be loaded. "
                             "Metrics are read at /metrics of quokka.admin.port");
  return {};
}

}  // namespace

Result<Properties> apply_changes(SettingsOf whose, Properties stored,
                                 const std::vector<SettingChange>& changes) {
  for (const SettingChange& change : changes) {
    if (change.operation < SettingChange::Operation::set ||
        change.operation > SettingChange::Operation::subtract)
      return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                   "There is no operation " + std::to_string(static_cast<int>(change.operation)) +
                       " for " + change.key};
    if (change.operation == SettingChange::Operation::set) {
      stored[change.key] = change.value;
      continue;
    }
    if (change.operation == SettingChange::Operation::remove) {
      stored.erase(change.key);
      continue;
    }
    const bool appends = change.operation == SettingChange::Operation::append;
    const ConfigKey* key = find_key(whose, change.key);
    if (key == nullptr)
      return invalid_config(
          std::string(whose == SettingsOf::group ? "Unknown group" : "Unknown topic") +
          " config name: " + change.key);
    if (key->type != ConfigType::list)
      return invalid_config("Config value " + std::string(appends ? "append" : "subtract") +
                            " is not allowed for config key: " + change.key);
    const auto found = stored.find(change.key);
    const std::string now = found != stored.end()           ? found->second
                            : key->default_value != nullptr ? key->default_value
                                                            : "";
    stored[change.key] =
        appends ? with_elements(now, change.value) : without_elements(now, change.value);
    // DescribeConfigs could not return a longer string.
    if (appends && stored[change.key].size() > std::max<size_t>(now.size(), INT16_MAX))
      return invalid_config("The value of " + change.key +
                            " would exceed 32767 bytes. Subtract elements first");
  }
  return stored;
}

Result<ConfigSnapshot> check_broker_settings(SettingsOf whose, const Properties& stored,
                                             const Properties& all, const ConfigSources& in_force) {
  Properties wanted;
  for (const auto& [name, value] : all)
    if (const auto before = stored.find(name); before == stored.end() || before->second != value)
      wanted[name] = value;
  if (const Status resolved = resolve_requested_values(in_force.fixed, wanted); !resolved)
    return resolved.error();
  const std::string fixed = keys_that(
      wanted, [](const ConfigKey& key, const std::string& name) { return is_fixed(key, name); });
  if (!fixed.empty()) return invalid_request("Cannot update these configs dynamically: " + fixed);
  const std::string bare = keys_that(wanted, [](const ConfigKey& key, const std::string& name) {
    return key.update == UpdateMode::per_listener && key.name == name;
  });
  if (!bare.empty())
    return invalid_request(
        "These security configs can be dynamically updated only per-listener using the listener "
        "prefix: " +
        bare);
  for (const auto& [name, value] : wanted)
    if (const ConfigKey* key = find_broker_key(name))
      if (const Status valid = check_value(*key, value); !valid)
        return invalid_request(valid.error().message);
  if (whose == SettingsOf::all_brokers) {
    const std::string single = keys_that(wanted, [](const ConfigKey& key, const std::string&) {
      return key.update == UpdateMode::per_broker || key.update == UpdateMode::per_listener;
    });
    if (!single.empty())
      return invalid_request(
          "Cannot update these configs at default cluster level, broker id must be specified: " +
          single);
  }
  if (const Status reporters = check_metric_reporters(wanted); !reporters) return reporters.error();

  ConfigSources together = in_force;
  if (whose == SettingsOf::all_brokers)
    together.broker.clear();  // this broker's overrides do not apply to the other brokers
  if (const Status steps = check_thread_counts(wanted, together); !steps) return steps.error();
  if (const Status open = check_admits_somebody(wanted); !open) return open.error();
  Properties& here = whose == SettingsOf::broker ? together.broker : together.cluster_default;
  std::erase_if(here, [&](const auto& each) { return !all.contains(each.first); });
  for (const auto& [name, value] : wanted) here[name] = value;
  Result<BrokerConfig> made = make_broker_config(together);
  if (!made) return invalid_request(made.error().message);
  return ConfigSnapshot{std::move(together), *std::move(made)};
}

}  // namespace quokka
