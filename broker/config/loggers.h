// The loggers whose levels can be read and changed while the broker runs (broker-loggers in
// kafka-configs.sh). Each component has one, named like the word in brackets in its log lines. The
// level of "root" applies to all loggers that have none of their own. Kafka's logger names work
// too, so that existing runbooks do: kafka.controller.KafkaController selects the controller.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/log.h"
#include "protocol/base/result.h"

namespace quokka {

// Returns every logger with its effective level, "root" first.
std::vector<std::pair<std::string, LogLevel>> logger_levels();
// Returns the effective level of one logger, or the root level if there is no such logger.
LogLevel logger_level(std::string_view logger);

// The errors match Kafka's: INVALID_CONFIG for an unknown logger or level, and INVALID_REQUEST for
// an attempt to remove the root level. With `check_only`, nothing changes.
Status set_logger(std::string_view logger, std::string_view level, bool check_only);
// Makes the logger inherit the root level again.
Status reset_logger(std::string_view logger, bool check_only);

}  // namespace quokka
