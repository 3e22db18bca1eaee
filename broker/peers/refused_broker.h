// Logs why other brokers deny this broker's requests.
#pragma once

#include <string>

#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/messages/api_table.h"

namespace quokka {

// Logs an error, at most once a minute, if `error` means that this broker lacks the ClusterAction
// permission. `user` is the principal that it authenticates as, or empty if that is unknown.
void report_refusal(ErrorCode error, BrokerId by, ApiKey request, const std::string& user);

}  // namespace quokka
