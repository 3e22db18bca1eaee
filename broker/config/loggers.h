// The loggers whose levels can be read and changed while a broker runs (broker-loggers of
// kafka-configs.sh). Each component of the broker has one, named like the word in brackets in its
// log lines; "root" stands for all that have no level of their own. The names of Kafka's loggers
// work as well, so that runbooks do: kafka.controller.KafkaController is the controller's.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/log.h"
#include "protocol/base/result.h"

namespace quokka {

// Every logger with the level that is in force, "root" first.
std::vector<std::pair<std::string, LogLevel>> logger_levels();

// Both errors are Kafka's: INVALID_CONFIG for a logger or level that does not exist,
// INVALID_REQUEST for the removal of root's level. With `check_only` nothing changes.
Status set_logger(std::string_view logger, std::string_view level, bool check_only);
// Its level is root's again.
Status reset_logger(std::string_view logger, bool check_only);

}  // namespace quokka
