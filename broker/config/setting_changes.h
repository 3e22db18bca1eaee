// What AlterConfigs and IncrementalAlterConfigs make of the settings that ZooKeeper holds for a
// topic, a broker or all brokers. Errors have Kafka's codes and words; they name the key, the value
// and what is allowed.
#pragma once

#include <string>
#include <vector>

#include "broker/config/configuration.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

struct SettingChange {
  // The values are those of the request.
  enum class Operation : int8_t { set = 0, remove = 1, append = 2, subtract = 3 };

  std::string key;
  Operation operation = Operation::set;
  std::string value;  // of a list: the elements to append or to subtract
};

// Whose settings they are.
enum class SettingsOf { topic, broker, all_brokers };

// Applies the changes in order. A key that takes no list can only be set or removed:
// INVALID_CONFIG.
Result<Properties> apply_changes(SettingsOf whose, Properties stored,
                                 const std::vector<SettingChange>& changes);

// Checks whether a running broker accepts `wanted` in the place of `stored`, the settings that
// ZooKeeper holds now. Only settings that differ are checked, because the others may belong to
// another release. They must also fit together with `in_force`, the broker's settings. Returns the
// configuration that they lead to. Error: INVALID_REQUEST.
Result<ConfigSnapshot> check_broker_settings(SettingsOf whose, const Properties& stored,
                                             const Properties& wanted,
                                             const ConfigSources& in_force);

}  // namespace quokka
