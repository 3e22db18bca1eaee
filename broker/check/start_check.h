// Finds the problems that would prevent the start of a broker, before the start changes anything.
// It only reads files: it creates none, takes no lock, opens no port and contacts no server.
#pragma once

#include "broker/config/checked_config.h"
#include "broker/config/command_line.h"
#include "coord/session/zookeeper_security.h"

namespace quokka {

struct StartCheck {
  CheckedConfig config;
  // These two are valid if `config` has no errors.
  StartEnvironment environment;
  ZookeeperSecurity zookeeper;
};

// Checks the configs, the environment, the JAAS file and the keystores, and installs the JVM
// options of the process. Call it before other threads start.
//
// The log directories are checked with --check, and if there are other errors. Otherwise the start
// checks them itself under their locks, and goes on without a directory that has failed.
StartCheck check_start(const CommandLine& command_line);

// For SIGHUP, after check_start. Returns ConfigSources::fixed, or all errors in one message.
Result<Properties> reread_broker_config(const CommandLine& command_line);

// Whether a start that failed with this code fails again until an operator corrects a config.
bool is_config_error(ErrorCode code);

}  // namespace quokka
