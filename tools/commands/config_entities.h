// What kafka-configs changes and shows: the entity, such as a topic or the clients of a user, and
// the settings as they are written. PURE.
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
  std::string type;  // "topics", "brokers", "broker-loggers", "users", "clients", "ips", "groups",
                     // "client-metrics"
  std::optional<std::string> name;  // "" is the default of its type; nullopt: all of them
};

// From --entity-type, --entity-name and --entity-default, or --topic, --user and the like. Two for
// clients of a user. Errors are Kafka's sentences.
Result<std::vector<ConfigEntity>> config_entities(const Options& options);
// Turns --entity-default into --entity-name <default>. Parsed options do not keep their order, and
// the n-th name belongs to the n-th type.
std::vector<std::string> with_default_as_name(const std::vector<std::string>& arguments);

// The settings of `k1=v1,k2=[v2,v3],k3=`: within brackets commas and equals signs belong to the
// value. INVALID_REQUEST for what has no key.
Result<std::map<std::string, std::string>> parse_added_configs(std::string_view text);

// As Java writes a double: 1024.0, 1.048576E7.
std::string java_number(double value);

}  // namespace quokka
