// Lines about who was allowed or denied what. They go to kafka-authorizer.log beside server.log
// (LogSettings::directory), or without a directory to where all other lines go. Their level is that
// of the component "authorizer". Any thread.
#pragma once

#include <string_view>

#include "protocol/base/log.h"

namespace quokka {

bool audits(LogLevel level);
void log_audit(LogLevel level, std::string_view text);

}  // namespace quokka
