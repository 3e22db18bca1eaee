// Tells whoever reads the log of a broker why others refuse its requests.
#pragma once

#include <string>

#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/messages/api_table.h"

namespace quokka {

// Once a minute if `error` says that this broker lacks ClusterAction. `user` is the principal by
// which it logs in, "" if that is not known.
void report_refusal(ErrorCode error, BrokerId by, ApiKey request, const std::string& user);

}  // namespace quokka
