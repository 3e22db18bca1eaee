// The client's side of the SASL mechanism GSSAPI (RFC 4752), which authenticates with a Kerberos
// ticket.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/security/gssapi.h"
#include "protocol/security/jaas.h"
#include "protocol/security/sasl_client.h"

namespace quokka {

inline constexpr std::string_view kGssapi = "GSSAPI";

// The client's identity, and the service to which it authenticates.
struct KerberosLogin {
  GssCredential::Source identity;
  // The first component of the servers' principals. For brokers it is sasl.kerberos.service.name.
  // With a slash, it is the whole principal of every server.
  std::string service;
};

// `jaas` has the options of Java's Krb5LoginModule: useKeyTab, keyTab and principal, or
// useTicketCache and ticketCache. An INVALID_CONFIG error names the missing or unusable option, and
// uses `where` as the origin of the options.
Result<GssCredential::Source> parse_kerberos_identity(const JaasEntry& jaas,
                                                      const std::string& where);
// Reads a Kerberos login from sasl.jaas.config. `service` is the value of
// sasl.kerberos.service.name, or "" if that is not set.
Result<KerberosLogin> parse_kerberos_login(const JaasEntry& jaas, const std::string& service);

class KerberosClient final : public SaslClient {
 public:
  // Gets the ticket for the service on `host`. Blocks on the KDC unless a valid ticket is cached.
  static Result<std::unique_ptr<SaslClient>> begin(const KerberosLogin& login,
                                                   const std::string& host);

  std::string begin() override { return first_message_; }
  Result<std::string> next(std::string_view challenge) override;
  bool is_complete() const override { return state_ == State::complete; }

 private:
  enum class State { context, layers, chosen, complete };

  KerberosClient(std::shared_ptr<const GssCredential> credential, std::string service)
      : context_(std::move(credential)), service_(std::move(service)) {}

  GssContext context_;
  const std::string service_;  // "kafka@broker-1.example.com"
  std::string first_message_;
  State state_ = State::context;
};

}  // namespace quokka
