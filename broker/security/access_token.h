// Validates the tokens with which clients authenticate over OAUTHBEARER: JWTs (RFC 7519) that an
// identity provider has signed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/security/web_keys.h"
#include "protocol/base/time.h"

namespace quokka {

// The values of Kafka's sasl.oauthbearer.* configs.
struct TokenRules {
  std::string subject_claim = "sub";
  std::string scope_claim = "scope";
  std::string issuer;  // empty accepts any issuer
  // The token must name one of these. If the list is empty, the token must name no audience.
  std::vector<std::string> audiences;
  Duration clock_skew = Duration::seconds(30);
};

struct AccessToken {
  std::string subject;
  WallTime expires;
};

// Fails with SASL_AUTHENTICATION_FAILED and a reason that may be shown to the client, or with
// UNKNOWN_SERVER_ERROR if the signing key is not known (yet).
Result<AccessToken> check_token(std::string_view token, const WebKeys& keys,
                                const TokenRules& rules, WallTime now);

}  // namespace quokka
