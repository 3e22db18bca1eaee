// What a broker is started with besides its properties file: arguments and environment variables.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/log.h"
#include "protocol/base/properties.h"
#include "protocol/base/result.h"

namespace quokka {

struct CommandLine {
  bool help = false;
  bool version = false;
  bool config_reference = false;  // print docs/reference/configuration-reference.md
  bool check = false;             // list the problems of the configs instead of starting
  bool json = false;              // with `check`
  int config_error_status = 1;    // the exit status of a start that fails because of a wrong config
  std::string properties_path;
  std::vector<std::string> overrides;  // key=value
};

// One line, for error messages.
std::string command_line_usage();
// The output of --help.
std::string command_line_help();

// `server.properties [--override key=value]...`, as Kafka's. INVALID_CONFIG says what is wrong in one line.
Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments);

// The value of --config-error-status, also among arguments that parse_command_line rejects. The default is 1.
int config_error_status_in(const std::vector<std::string>& arguments);

struct StartEnvironment {
  LogSettings log;  // a file in LOG_DIR if that is set; the console unless QUOKKA_LOG_CONSOLE=no; the level in QUOKKA_LOG_LEVEL
  Properties java_properties;  // the options -Dname=value that Kafka's JVM would get
  std::string ignored;  // names of variables that are set and mean something to Java only, for one line in the log; "" if none is
};

// `lookup` is getenv, or a test's. INVALID_CONFIG names a variable with a value that cannot be used.
Result<StartEnvironment> read_environment(const char* (*lookup)(const char* name));

}  // namespace quokka
