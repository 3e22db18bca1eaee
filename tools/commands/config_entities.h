// Parses the arguments of kafka-configs: the entity, such as a topic or the clients of a user, and
// the configs to set.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "tools/cli/options.h"

namespace quokka {

struct ConfigEntity {
  // "topics", "brokers", "broker-loggers", "users", "clients", "ips", "groups" or "client-metrics".
  std::string type;
  std::optional<std::string> name;  // "" is the default entity, and nullopt is all entities
};

// Reads --entity-type, --entity-name and --entity-default, or --topic, --user and similar options.
// The clients of a user give two entities. The error messages are Kafka's.
Result<std::vector<ConfigEntity>> config_entities(const Options& options);
// Turns --entity-default into --entity-name <default>. Parsed options do not keep their order, and
// the n-th name belongs to the n-th type.
std::vector<std::string> with_default_as_name(const std::vector<std::string>& arguments);

// Parses `k1=v1,k2=[v2,v3],k3=`. Commas and equals signs within brackets belong to the value. Fails
// with INVALID_REQUEST for an entry without a key.
Result<std::map<std::string, std::string>> parse_added_configs(std::string_view text);

// Formats a double as Java does, for example 1024.0 or 1.048576E7.
std::string java_number(double value);

}  // namespace quokka
