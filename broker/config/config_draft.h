// Computes as much of a BrokerConfig as its sources allow, and collects all their errors.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/config/config_problem.h"

namespace quokka {

struct ConfigDraft {
  ConfigSources sources;  // without the rejected keys
  // The keys whose values are invalid or unknown. Their defaults stand in for them in `config`, and
  // the rules that involve them are skipped, so that one mistake causes one error.
  std::set<std::string> rejected;
  BrokerConfig config;         // a broker may only run with it if there are no errors
  bool has_listeners = false;  // config.listeners is valid
  std::vector<ConfigProblem> errors;

  // Whether config.log_dirs has the directories that were meant.
  bool has_log_dirs() const {
    return !config.log_dirs.empty() && !rejected.contains("log.dirs") &&
           (!rejected.contains("log.dir") || sources.fixed.contains("log.dirs"));
  }
};

// Converts the sources to a BrokerConfig without stopping at an error. `rejected` names keys that
// the caller has already reported as invalid, so that they cause no further errors.
ConfigDraft draft_broker_config(ConfigSources sources, std::set<std::string> rejected = {});

}  // namespace quokka
