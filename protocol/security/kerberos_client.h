// The client's side of SASL's mechanism GSSAPI (RFC 4752): a login with a ticket of Kerberos.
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

// Who logs in, and to what.
struct KerberosLogin {
  GssCredential::Source identity;
  std::string
      service;  // the first part of the servers' principals: sasl.kerberos.service.name for brokers
};

// `jaas` has the options of Java's Krb5LoginModule: useKeyTab, keyTab and principal, or
// useTicketCache and ticketCache. INVALID_CONFIG names what is missing or cannot be used, and
// `where` the options stand.
Result<GssCredential::Source> parse_kerberos_identity(const JaasEntry& jaas,
                                                      const std::string& where);
// Reads a Kerberos login from sasl.jaas.config. `service` is the value of
// sasl.kerberos.service.name, or "" if that is not set.
Result<KerberosLogin> parse_kerberos_login(const JaasEntry& jaas, const std::string& service);

class KerberosClient final : public SaslClient {
 public:
  // Gets the ticket for the service on `host`. Waits for the KDC unless there is one that is still
  // good.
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
