// Finds broker configs that Kafka supports and Quokka does not, and the reverse for a roll back.
// PURE.
#pragma once

#include <string>

#include "tools/commands/preflight/facts.h"

namespace quokka::preflight_tool {

// Checks the configs that a running Kafka broker reports for plugins and features that Quokka
// lacks. `quokka-broker --check` does this more thoroughly, but it needs the broker's file.
void check_configs_for_quokka(const BrokerFacts& broker, Problems& problems);

// Checks configs for features that the release `target` lacks. `subject` names their source.
void check_configs_for_kafka(const Properties& configs, KafkaRelease target,
                             const std::string& subject, Problems& problems);

}  // namespace quokka::preflight_tool
