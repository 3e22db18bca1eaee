// The audit log records which principal was allowed or denied which operation. It is written to
// kafka-authorizer.log beside server.log (LogSettings::directory), or to the main log if there is
// no directory. Its level is that of the component "authorizer". Thread-safe.
#pragma once

#include <string_view>

#include "protocol/base/log.h"

namespace quokka {

bool audits(LogLevel level);
void log_audit(LogLevel level, std::string_view text);

}  // namespace quokka
