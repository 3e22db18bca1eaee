#include "broker/config/command_line.h"

#include <algorithm>
#include <boost/program_options.hpp>
#include <cstdlib>
#include <exception>
#include <string_view>

#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

namespace po = boost::program_options;

po::options_description options() {
  po::options_description all("Options");
  all.add_options()("override", po::value<std::vector<std::string>>())(
      "override-from-env", po::value<std::vector<std::string>>())("config-error-status", po::value<std::string>());
  for (const char* flag : {"help", "version", "config-reference", "check", "json"}) all.add_options()(flag, "");
  return all;
}

std::optional<int> failure_status_in(std::string_view text) {
  const std::optional<int> status = number_in<int>(text);
  return status && *status >= 1 && *status <= 255 ? status : std::nullopt;
}

// From key=VARIABLE to key=value.
Result<std::vector<std::string>> overrides_from_environment(const std::vector<std::string>& arguments) {
  std::vector<std::string> overrides;
  for (const std::string& argument : arguments) {
    const size_t equals = argument.find('=');
    const char* const value = equals == std::string::npos ? nullptr : std::getenv(argument.c_str() + equals + 1);
    if (value == nullptr) return invalid_config("--override-from-env takes key=VARIABLE with a variable that is set, not '" + without_secret(argument) + "'");
    overrides.push_back(argument.substr(0, equals + 1) + value);
  }
  return overrides;
}

}  // namespace

std::string command_line_usage() {
  return "USAGE: kafka-server-start.sh [-daemon | --check] server.properties [--override key=value]* [--override-from-env key=VARIABLE]*";
}

std::string command_line_help() {
  return R"(USAGE: quokka-broker [--check [--json]] server.properties [--override key=value]...
                     [--override-from-env key=VARIABLE]...

Runs a Kafka-compatible broker in the foreground. kafka-server-start.sh takes the same arguments,
and its option -daemon runs the broker in the background.

Options:
  --override key=value              Override a config in the properties file.
  --override-from-env key=VARIABLE  Override a config with the value of an environment variable,
                                    which `ps` does not show. --override takes precedence.
  --check                           List all errors and warnings of the configs, the keystores, the
                                    JAAS file and the log directories, and exit. It changes nothing.
  --json                            Print the result of --check as one JSON object.
  --config-error-status N           Exit with status N if a wrong config prevents the start.
  --config-reference                Print every config key with its default and meaning.
  --version                         Print the version.
  --help                            Print this help.

Environment variables:
  LOG_DIR                Write server.log to this directory.
  QUOKKA_LOG_LEVEL       TRACE, DEBUG, INFO (the default), WARN, ERROR or OFF.
  QUOKKA_LOG_CONSOLE=no  Do not log to standard output.
  KAFKA_OPTS             Kafka's JVM options. The -D options for JAAS, Kerberos and TLS apply.

Signals:
  SIGTERM, SIGINT        Perform a controlled shutdown.
  SIGHUP                 Reload the properties file.

The exit status is 0 after a shutdown, and 1 after an invalid config or a fatal error. With --check,
it is 1 if there are errors, and otherwise 0.)";
}

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  po::options_description all = options();
  all.add_options()("properties", po::value<std::vector<std::string>>());
  po::positional_options_description positional;
  positional.add("properties", -1);
  po::variables_map values;
  try {
    using Style = po::command_line_style::style_t;
    int style = Style::allow_long | Style::long_allow_adjacent | Style::long_allow_next | Style::allow_long_disguise;
    po::store(po::command_line_parser(arguments).options(all).positional(positional).style(style).run(), values);
  } catch (const po::unknown_option& wrong) {
    return Error{ErrorCode::INVALID_CONFIG, "unrecognised option '" + without_secret(wrong.get_option_name()) + "'. " + command_line_usage()};
  } catch (const std::exception& wrong) {
    return Error{ErrorCode::INVALID_CONFIG, std::string(wrong.what()) + ". " + command_line_usage()};
  }
  CommandLine line;
  line.help = values.count("help") > 0;
  line.version = values.count("version") > 0;
  line.config_reference = values.count("config-reference") > 0;
  line.check = values.count("check") > 0;
  line.json = values.count("json") > 0;
  if (line.json && !line.check) return invalid_config("--json needs --check. " + command_line_usage());
  if (values.count("config-error-status") > 0) {
    const std::optional<int> status = failure_status_in(values["config-error-status"].as<std::string>());
    if (!status) return invalid_config("--config-error-status takes an exit status from 1 to 255");
    line.config_error_status = *status;
  }
  if (values.count("override") > 0) line.overrides = values["override"].as<std::vector<std::string>>();
  if (values.count("override-from-env") > 0) {
    const Result<std::vector<std::string>> given = overrides_from_environment(values["override-from-env"].as<std::vector<std::string>>());
    if (!given) return given.error();
    line.overrides.insert(line.overrides.begin(), given->begin(), given->end());
  }
  std::vector<std::string> paths;
  if (values.count("properties") > 0) paths = values["properties"].as<std::vector<std::string>>();
  if (line.help || line.version || line.config_reference) return line;
  if (paths.empty()) return Error{ErrorCode::INVALID_CONFIG, "no properties file is named. " + command_line_usage()};
  if (paths.size() > 1)
    return Error{ErrorCode::INVALID_CONFIG, "one properties file is taken, not also " + without_secret(paths[1]) + ". " + command_line_usage()};
  line.properties_path = paths[0];
  return line;
}

int config_error_status_in(const std::vector<std::string>& arguments) {
  const std::string option = "--config-error-status";
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i] == option && i + 1 < arguments.size()) return failure_status_in(arguments[i + 1]).value_or(1);
    if (arguments[i].starts_with(option + "=")) return failure_status_in(arguments[i].substr(option.size() + 1)).value_or(1);
  }
  return 1;
}

Result<StartEnvironment> read_environment(const char* (*lookup)(const char* name)) {
  auto value = [&](const char* name) { return std::string(lookup(name) ? lookup(name) : ""); };
  const auto has_security_option = [](const std::string& options) {
    return std::ranges::any_of(java_properties_in(options), [](const auto& each) { return find_jvm_option(each.first) != nullptr; });
  };
  StartEnvironment environment;
  environment.log.directory = value("LOG_DIR");
  environment.log.console = value("QUOKKA_LOG_CONSOLE") != "no";
  if (std::string level = value("QUOKKA_LOG_LEVEL"); !level.empty()) {
    std::optional<LogLevel> parsed = parse_log_level(level);
    if (!parsed) return Error{ErrorCode::INVALID_CONFIG, "QUOKKA_LOG_LEVEL=" + level + ": it is one of TRACE, DEBUG, INFO, WARN, ERROR, OFF"};
    environment.log.level = *parsed;
  }
  environment.java_properties = java_properties_of_environment(lookup);
  for (const char* name : {"KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_JMX_OPTS", "JMX_PORT",
                           "KAFKA_OPTS", "EXTRA_ARGS"})
    if (!value(name).empty() && !has_security_option(value(name)))
      environment.ignored += (environment.ignored.empty() ? "" : ", ") + std::string(name);
  return environment;
}

}  // namespace quokka
