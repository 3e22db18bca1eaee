// Applies and validates the changes that AlterConfigs and IncrementalAlterConfigs make to the
// dynamic configs of a topic, a group, a broker or all brokers. Errors use Kafka's codes and
// wording, and name the key, the value and the allowed values.
#pragma once

#include <string>
#include <vector>

#include "broker/config/configuration.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

struct SettingChange {
  // The numeric values are those of IncrementalAlterConfigs.
  enum class Operation : int8_t { set = 0, remove = 1, append = 2, subtract = 3 };

  std::string key;
  Operation operation = Operation::set;
  std::string value;  // for a list, the elements to append or subtract
};

// The kind of resource that the configs belong to.
enum class SettingsOf { topic, broker, all_brokers, group };

// Applies the changes in order. Appending to or subtracting from a key that is not a list fails
// with INVALID_CONFIG.
Result<Properties> apply_changes(SettingsOf whose, Properties stored,
                                 const std::vector<SettingChange>& changes);

// Checks whether a running broker accepts `wanted` in place of `stored`, the dynamic configs that
// are now in ZooKeeper. Only changed configs are checked, because the others may belong to another
// release. They must also be consistent with `in_force`, the broker's current configs. Returns the
// resulting configuration, or INVALID_REQUEST.
Result<ConfigSnapshot> check_broker_settings(SettingsOf whose, const Properties& stored,
                                             const Properties& wanted,
                                             const ConfigSources& in_force);

}  // namespace quokka
