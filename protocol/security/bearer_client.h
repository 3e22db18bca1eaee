// The client's side of OAUTHBEARER (RFC 7628). The client presents a token, which is its only
// credential.
#pragma once

#include <memory>
#include <string_view>

#include "protocol/security/sasl_client.h"

namespace quokka {

inline constexpr std::string_view kOauthBearer = "OAUTHBEARER";

std::unique_ptr<SaslClient> make_bearer_client(std::string_view token);

}  // namespace quokka
