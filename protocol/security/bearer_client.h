// The client's side of OAUTHBEARER (RFC 7628). The client presents a token, which is its only
// credential.
#pragma once

#include <memory>
#include <string_view>

#include "protocol/security/jaas.h"
#include "protocol/security/sasl_client.h"

namespace quokka {

inline constexpr std::string_view kOauthBearer = "OAUTHBEARER";

// Encodes the options extension_<name> as SASL extensions (KIP-342). An INVALID_CONFIG error names
// the option, and never shows its value.
Result<std::string> bearer_extensions(const JaasEntry& entry);

std::unique_ptr<SaslClient> make_bearer_client(std::string_view token,
                                               const std::string& extensions);

}  // namespace quokka
