// The client's side of SASL, which produces the messages that authenticate a user to a broker.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

struct KerberosLogin;

// One authentication on one connection. Only one thread at a time may use it.
class SaslClient {
 public:
  virtual ~SaslClient() = default;
  virtual std::string begin() = 0;
  // Returns the response to the server's challenge. Nothing more is sent once is_complete() is
  // true.
  virtual Result<std::string> next(std::string_view challenge) = 0;
  virtual bool is_complete() const = 0;
};

struct SaslLogin {
  // sasl.mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.
  std::string mechanism;
  // With OAUTHBEARER the password is the token, which also identifies the user.
  std::string user, password;
  // SCRAM only. If true, `user` is a token id, and `password` is the token's HMAC in base64.
  bool has_delegation_token = false;
  std::string problem = {};  // why this credential cannot be used at the moment
  // Set only for GSSAPI, which has no user and password.
  std::shared_ptr<const KerberosLogin> kerberos = nullptr;
  WallTime expires{INT64_MAX};  // of an OAuth token
  std::string extensions = {};  // from bearer_extensions()

  // Returns why the credential cannot be used, or "" if it can.
  std::string problem_at(WallTime now) const {
    if (!problem.empty() || now < expires) return problem;
    return "the token has expired, and the identity provider has not issued a new one yet";
  }

  // Returns true if begin_login() may block on the network, and so must not be called on an event
  // loop.
  bool waits() const { return kerberos != nullptr; }
};
// Called for each authentication, on its loop, because the credential may change.
using LoginSource = std::function<std::shared_ptr<const SaslLogin>()>;

// Parses sasl.mechanism, sasl.jaas.config and sasl.kerberos.service.name ("" if it is not set). For
// OAUTHBEARER see TokenLogin. An INVALID_CONFIG error names the missing or unsupported setting.
Result<SaslLogin> parse_sasl_login(std::string_view mechanism, std::string_view jaas,
                                   const std::string& kerberos_service = "");

// Supports all mechanisms except GSSAPI.
std::unique_ptr<SaslClient> make_sasl_client(const SaslLogin& login);
// Creates the client for a connection to the broker on `host`. With GSSAPI it gets a ticket for
// that host, and the error explains why that failed.
Result<std::unique_ptr<SaslClient>> begin_login(const SaslLogin& login, const std::string& host);

}  // namespace quokka
