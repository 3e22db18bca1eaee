// The client configs with which brokers connect to the source of a link.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"

namespace quokka::links {

// The keys that a link stores. None names a keystore or truststore: the tool sends their content.
bool is_source_security_key(std::string_view key);

// Whoever may alter the cluster chooses these configs and the source's address. So they must not
// make a broker read a file, call a URL or use an identity that its own operator has not listed in
// `allowed`, which is quokka.link.allowed.credentials. Fails with INVALID_CONFIG.
Status check_source_security(const Properties& security, const std::vector<std::string>& allowed);

}  // namespace quokka::links
