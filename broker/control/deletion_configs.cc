#include "broker/control/deletion_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "broker/config/broker_keys.h"
#include "broker/config/topic_keys.h"
#include "coord/causes/problem.h"

namespace quokka {
namespace {

// It also matches many misspelt keys, and the plan shows the effect of the others. Confluent's own
// keys have never had an effect here.
bool may_control_deletion(const std::string& name) {
  return !name.starts_with("confluent.") &&
         std::ranges::any_of(std::array{"retention", "cleanup", "compaction", "remote.storage"},
                             [&](const char* part) { return name.contains(part); });
}

// Returns an empty text if the config can be used.
std::string_view fault_of_config(bool is_topic, const std::string& name, const std::string& value) {
  const ConfigKey* key = is_topic ? find_topic_key(name) : find_broker_key(name);
  if (key == nullptr) return "is unknown";
  if (!is_topic && is_fixed(*key, name)) return "can only be set in server.properties";
  const bool has_provider = !is_topic && value.contains("${");
  return has_provider || check_value(*key, value) ? "" : "has an invalid value";
}

}  // namespace

Status check_deletion_configs(const ConfigStore& store) {
  const auto applies = [](const std::string& path) {
    return path.starts_with("topics/") || path.starts_with("brokers/");
  };
  std::vector<std::string> faults;
  for (const std::string& path : store.unread())
    if (applies(path)) faults.push_back("/config/" + path + " cannot be parsed");
  for (const auto& [path, config] : store.all())
    for (const auto& [name, value] : config) {
      if (!applies(path) || !may_control_deletion(name)) continue;
      const std::string_view fault = fault_of_config(path.starts_with("topics/"), name, value);
      if (!fault.empty())
        faults.push_back(fmt::format("{:.200} in /config/{} {}", name, path, fault));
    }
  if (faults.empty()) return {};
  return invalid_config(
      "The restore cannot be confirmed while brokers would ignore configs about deletion: " +
      list_text(faults) + ". Correct these znodes with zookeeper-shell.sh.");
}

}  // namespace quokka
