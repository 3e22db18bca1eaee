// The client's side of SASL: what to say to a broker to be known as a user.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"

namespace quokka {

struct KerberosLogin;

// One login on one connection. One thread at a time.
class SaslClient {
 public:
  virtual ~SaslClient() = default;
  virtual std::string begin() = 0;
  // Answers what the server said. Once is_complete(), nothing more is sent.
  virtual Result<std::string> next(std::string_view challenge) = 0;
  virtual bool is_complete() const = 0;
};

struct SaslLogin {
  std::string mechanism;       // sasl.mechanism: "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512",
                               // "OAUTHBEARER", "GSSAPI"
  std::string user, password;  // of OAUTHBEARER: the password is the token, which names the user
  bool has_delegation_token =
      false;                 // of SCRAM: its id is the user, and its HMAC in base64 the password
  std::string problem = {};  // why the login cannot be used at the moment
  std::shared_ptr<const KerberosLogin> kerberos =
      nullptr;  // of GSSAPI, which has no user and password

  // Whether begin_login() may wait for the network, so that an event loop must not call it.
  bool waits() const { return kerberos != nullptr; }
};
// Asked for each connection, on its loop, because a login may change.
using LoginSource = std::function<std::shared_ptr<const SaslLogin>()>;

// From sasl.mechanism, sasl.jaas.config and sasl.kerberos.service.name ("" if it is not set); for
// OAUTHBEARER see TokenLogin. INVALID_CONFIG names what is missing or not supported.
Result<SaslLogin> parse_sasl_login(std::string_view mechanism, std::string_view jaas,
                                   const std::string& kerberos_service = "");

// Of all mechanisms but GSSAPI.
std::unique_ptr<SaslClient> make_sasl_client(const SaslLogin& login);
// For a connection to the broker on `host`. With GSSAPI it gets a ticket for that, and the error
// says why there is none.
Result<std::unique_ptr<SaslClient>> begin_login(const SaslLogin& login, const std::string& host);

}  // namespace quokka
