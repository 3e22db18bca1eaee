// Checks the tokens by which clients log in with OAUTHBEARER: JSON Web Tokens (RFC 7519) that an
// identity provider has signed. PURE.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/security/web_keys.h"
#include "protocol/base/time.h"

namespace quokka {

// Kafka's keys with the prefix sasl.oauthbearer.
struct TokenRules {
  std::string subject_claim = "sub";
  std::string scope_claim = "scope";
  std::string issuer;  // "": any
  std::vector<std::string>
      audiences;  // of which the token must name one; none: it must name no audience
  Duration clock_skew = Duration::seconds(30);
};

struct AccessToken {
  std::string subject;
  WallTime expires;
};

// SASL_AUTHENTICATION_FAILED with the reason, which the owner of the token may read.
// UNKNOWN_SERVER_ERROR: a key signed it that is not known (yet).
Result<AccessToken> check_token(std::string_view token, const WebKeys& keys,
                                const TokenRules& rules, WallTime now);

}  // namespace quokka
