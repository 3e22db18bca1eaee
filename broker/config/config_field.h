// The typed value that a configuration key feeds: a field of BrokerConfig or of LogConfig.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace quokka {

struct BrokerConfig;
struct LogConfig;

// monostate: the value needs more than a conversion by its type (make_broker_config, topic_log_config).
using ConfigField = std::variant<std::monostate, int32_t BrokerConfig::*, int64_t BrokerConfig::*, bool BrokerConfig::*, double BrokerConfig::*,
                                 std::string BrokerConfig::*, std::optional<std::string> BrokerConfig::*,
                                 std::optional<int32_t> BrokerConfig::*, int32_t LogConfig::*, int64_t LogConfig::*,
                                 bool LogConfig::*, double LogConfig::*>;

// Sets the field if it is one of this struct. `text` is valid and canonical (config_key.h).
void set_field(BrokerConfig& config, const ConfigField& field, const std::string& text);
void set_field(LogConfig& config, const ConfigField& field, const std::string& text);

}  // namespace quokka
