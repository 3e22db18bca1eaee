// Writes the steps of a take-over, or of the way back, for one cluster. PURE.
#pragma once

#include <string>
#include <vector>

#include "tools/commands/preflight/route.h"

namespace quokka::preflight_tool {

struct Step {
  std::vector<BrokerId> brokers;  // on whose machines it is done; empty: on any machine
  std::string text;
  std::string command = {};  // one line for a shell; empty if there is nothing to type
};

// The commands use these shell variables, because the paths differ between machines.
inline constexpr const char* kVariablesText =
    "Set these variables on each machine: QUOKKA_SCRIPTS is the directory with Quokka's scripts, "
    "KAFKA_HOME is the installation of Kafka, and CONFIG is the broker's properties file. If a "
    "service manager runs the brokers, use it to stop and start them.";

// `facts` must have a cluster, and the way must be live or offline.
std::vector<Step> steps_of(const Facts& facts, const Intent& intent, const Route& route);

}  // namespace quokka::preflight_tool
