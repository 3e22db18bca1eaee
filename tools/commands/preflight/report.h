// Formats the result of `quokka preflight` for people and for programs. PURE.
#pragma once

#include <string>

#include "tools/commands/preflight/assessment.h"

namespace quokka::preflight_tool {

// The brokers, the findings, the verdict and the steps. A step looks like this:
//   3. On broker 1: Stop Kafka with SIGTERM, and wait until its process has exited.
//          "$KAFKA_HOME"/bin/kafka-server-stop.sh
std::string text_report(const Facts& facts, const Intent& intent, const Assessment& assessment);

// The same content as one JSON object on one line.
std::string json_report(const Facts& facts, const Intent& intent, const Assessment& assessment);

}  // namespace quokka::preflight_tool
