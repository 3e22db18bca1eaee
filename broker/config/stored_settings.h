// Settings of brokers that Kafka's tools stored in ZooKeeper (KIP-226): which of them are in force on this broker.
//
// Precedence: /config/brokers/<id>, /config/brokers/<default>, server.properties, default. A stored value that cannot be used is left out and
// reported, as in Kafka: it may be of a later version, belong to a single broker, or be encrypted. It must not keep a broker from starting.
// The exception is a config that restricts access: leaving it out could admit clients that it was meant to keep out.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "protocol/base/ids.h"

namespace quokka {

// The content of the two znodes; without a value if it cannot be parsed.
struct StoredSettings {
  std::optional<Properties> cluster_default = Properties();  // /config/brokers/<default>
  std::optional<Properties> broker = Properties();           // /config/brokers/<id>, with its passwords decoded
  std::map<std::string, std::string> unreadable = {};        // passwords there that cannot be decoded, with the reason
};

struct SettingsInForce {
  ConfigSources sources;             // with the stored settings that are in force; make_broker_config accepts them
  std::vector<std::string> remarks;  // one sentence for each stored setting that is not, or not yet
};

// Merges the stored settings into those of server.properties at the start. A setting that cannot be used is left out, with a remark.
Result<SettingsInForce> stored_settings_at_start(const Properties& fixed, BrokerId self, const StoredSettings& stored);

// The same while the broker runs, after a change. `known`: the sources before. Parts that read a setting only when the broker starts keep the value
// that they have, and a remark says so.
SettingsInForce stored_settings_while_running(const ConfigSources& known, BrokerId self, const StoredSettings& stored);

// server.properties was read again while the broker runs.
struct RereadProperties {
  Properties in_force;                 // changed where a change counts at once, else as before
  std::vector<std::string> changed;    // keys that count now
  std::vector<std::string> postponed;  // keys whose change counts when the broker starts again
  std::vector<std::string> unknown;    // keys that were added or changed and have no effect
};
RereadProperties reread_properties(const Properties& in_force, const Properties& file);

}  // namespace quokka
