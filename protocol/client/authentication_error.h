// Tells a failed authentication from the other errors of a connection. PURE.
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace quokka {

// These phrases mark failures that are reported as NETWORK_EXCEPTION, because a retry may succeed.
inline constexpr std::string_view kNoCredential = "no valid credential";
inline constexpr std::string_view kReauthenticationFailed = "re-authentication failed";
inline constexpr std::string_view kCertificateRejected = "the server rejects the TLS certificate";

// Returns true if the peer can be reached, but one side has no credential that the other accepts.
// `error` comes from a Stream or a ClientConnection.
inline bool is_authentication_error(const Error& error) {
  for (const auto phrase : {kNoCredential, kReauthenticationFailed, kCertificateRejected})
    if (error.message.find(phrase) != std::string::npos) return true;
  return error.code == ErrorCode::SASL_AUTHENTICATION_FAILED ||
         error.code == ErrorCode::UNSUPPORTED_SASL_MECHANISM ||
         error.code == ErrorCode::ILLEGAL_SASL_STATE ||
         error.code == ErrorCode::INVALID_CONFIG;  // the server's certificate is not trusted
}

}  // namespace quokka
