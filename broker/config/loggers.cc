#include "broker/config/loggers.h"

#include <optional>
#include <span>

namespace quokka {
namespace {

constexpr std::string_view kRoot = "root";

// Of the broker's components those that log.
constexpr std::string_view kComponents[] = {
    "admin",        "audit",        "authorizer", "balance", "broker",     "cleaner",
    "client",       "config",       "configs",    "control", "controller", "dead_letters",
    "disk",         "failover",     "fetch",      "group",   "handlers",   "journal",
    "link",         "log",          "net",        "node",    "peers",      "quota",
    "recovery",     "registration", "relay",      "remote",  "replica",    "request",
    "runner",       "runtime",      "security",   "session", "share",      "share_state",
    "state_change", "topics",       "txn"};
// The components that serve requests. A Kafka logger that stands for "handlers" covers all of them.
constexpr std::string_view kRequestComponents[] = {"handlers", "control", "fetch", "request",
                                                   "topics"};
// The same for "controller". Its runner writes most of the controller's lines.
constexpr std::string_view kControllerComponents[] = {"controller", "runner", "state_change"};

struct KafkaLogger {
  std::string_view name;  // of a package or class; loggers below it are the component's as well
  std::string_view component;
};
// The first that fits counts.
constexpr KafkaLogger kKafkaLoggers[] = {{"kafka.controller.KafkaController", "controller"},
                                         {"kafka.controller", "controller"},
                                         {"kafka.authorizer.logger", "authorizer"},
                                         {"state.change.logger", "state_change"},
                                         {"kafka.coordinator.group", "group"},
                                         {"kafka.coordinator.transaction", "txn"},
                                         {"kafka.log.LogCleaner", "cleaner"},
                                         {"kafka.log", "log"},
                                         {"kafka.network.RequestChannel$", "handlers"},
                                         {"kafka.network", "net"},
                                         {"kafka.request.logger", "handlers"},
                                         {"kafka.cluster.Partition", "replica"},
                                         {"kafka.server.ReplicaManager", "replica"},
                                         {"kafka.server.ReplicaFetcherThread", "peers"},
                                         {"kafka.server.KafkaApis", "handlers"},
                                         {"kafka.server", "handlers"},
                                         {"kafka.zookeeper", "session"},
                                         {"org.apache.zookeeper", "session"}};

bool is_below(std::string_view logger, std::string_view parent) {
  return logger.starts_with(parent) &&
         (logger.size() == parent.size() || logger[parent.size()] == '.');
}

using LoggerComponents = std::span<const std::string_view>;

// Empty for root; nullopt if there is no such logger.
std::optional<LoggerComponents> components_of(std::string_view logger) {
  if (logger == kRoot || logger == "kafka") return LoggerComponents();
  for (const std::string_view& component : kComponents)
    if (logger == component) return LoggerComponents(&component, 1);
  for (const KafkaLogger& known : kKafkaLoggers) {
    if (!is_below(logger, known.name)) continue;
    if (known.component == "handlers") return LoggerComponents(kRequestComponents);
    if (known.component == "controller") return LoggerComponents(kControllerComponents);
    return LoggerComponents(&known.component, 1);
  }
  return std::nullopt;
}

Error does_not_exist(std::string_view logger) {
  return invalid_config("Logger " + std::string(logger) +
                        " does not exist! There are root and the names in brackets in log lines.");
}

}  // namespace

std::vector<std::pair<std::string, LogLevel>> logger_levels() {
  std::vector<std::pair<std::string, LogLevel>> levels{{std::string(kRoot), log_level()}};
  for (std::string_view component : kComponents)
    levels.emplace_back(component, log_level(component));
  // kafka-configs.sh refuses to change a logger that DescribeConfigs does not list.
  for (const KafkaLogger& known : kKafkaLoggers)
    levels.emplace_back(known.name, log_level(known.component));
  return levels;
}

LogLevel logger_level(std::string_view logger) {
  const std::optional<LoggerComponents> components = components_of(logger);
  return components && !components->empty() ? log_level(components->front()) : log_level();
}

Status set_logger(std::string_view logger, std::string_view level, bool check_only) {
  const std::optional<LoggerComponents> components = components_of(logger);
  if (!components) return does_not_exist(logger);
  const std::optional<LogLevel> parsed = parse_log_level(level);
  if (!parsed || *parsed == LogLevel::off)
    return invalid_config("Cannot set the log level of " + std::string(logger) + " to " +
                          std::string(level) +
                          " as it is not a supported log level. Valid log levels are DEBUG, ERROR, "
                          "FATAL, INFO, TRACE, WARN");
  if (check_only) return {};
  if (components->empty()) set_log_level(*parsed);
  for (const std::string_view component : *components) set_log_level(component, *parsed);
  return {};
}

Status reset_logger(std::string_view logger, bool check_only) {
  const std::optional<LoggerComponents> components = components_of(logger);
  if (!components) return does_not_exist(logger);
  if (components->empty())
    return Error{ErrorCode::INVALID_REQUEST,
                 "Removing the log level of the root logger is not allowed"};
  if (check_only) return {};
  for (const std::string_view component : *components) clear_log_level(component);
  return {};
}

}  // namespace quokka
