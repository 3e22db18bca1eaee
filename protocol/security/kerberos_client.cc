#include "protocol/security/kerberos_client.h"

#include <utility>

#include "protocol/base/text_parts.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

// RFC 4752: the first byte is a bit mask of security layers, and the other three bytes are the
// maximum message size.
constexpr char kNoLayer = 1;
constexpr size_t kLayersBytes = 4;

bool is_true(const std::optional<std::string>& option) {
  return boolean_in(option.value_or("")) == true;
}

}  // namespace

Result<GssCredential::Source> parse_kerberos_identity(const JaasEntry& jaas,
                                                      const std::string& where) {
  if (const Status obeyed = check_jvm_options(*jvm_properties(), JvmFeature::kerberos); !obeyed)
    return obeyed.error();
  GssCredential::Source identity;
  identity.principal = jaas.option("principal").value_or("");
  if (is_true(jaas.option("useKeyTab"))) {
    identity.key_tab = jaas.option("keyTab").value_or("");
    // Java accepts this prefix too.
    if (identity.key_tab.starts_with("FILE:")) identity.key_tab.erase(0, 5);
    if (identity.key_tab.empty() || identity.principal.empty())
      return invalid_config(
          where +
          " has useKeyTab=true, but not both keyTab=\"<file>\" and principal=\"<name>@<REALM>\"");
    // Tickets stay in memory, where all connections of this process find them.
    identity.ticket_cache = "MEMORY:quokka " + identity.principal;
    const Result<std::shared_ptr<const GssCredential>> keys = GssCredential::of_service(identity);
    if (!keys)
      return invalid_config("the key tab " + identity.key_tab + " in " + where +
                            " cannot be used: " + keys.error().message);
    return identity;
  }
  if (!is_true(jaas.option("useTicketCache")))
    return invalid_config(
        where +
        " for GSSAPI needs useKeyTab=true keyTab=\"<file>\" principal=\"<name>@<REALM>\", or "
        "useTicketCache=true after kinit: "
        "com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;");
  identity.ticket_cache = jaas.option("ticketCache").value_or("");
  return identity;
}

Result<KerberosLogin> parse_kerberos_login(const JaasEntry& jaas, const std::string& service) {
  const std::string of_jaas = jaas.option("serviceName").value_or("");
  if (!service.empty() && !of_jaas.empty() && service != of_jaas)
    return invalid_config("sasl.kerberos.service.name=" + service +
                          ", but serviceName in sasl.jaas.config is " + of_jaas +
                          ": give one of them");
  if (service.empty() && of_jaas.empty())
    return invalid_config(
        "sasl.kerberos.service.name is missing, which GSSAPI needs: kafka, if the brokers' "
        "principals are kafka/<host>@<REALM>");
  Result<GssCredential::Source> identity = parse_kerberos_identity(jaas, "sasl.jaas.config");
  if (!identity) return identity.error();
  return KerberosLogin{*std::move(identity), of_jaas.empty() ? service : of_jaas};
}

Result<std::unique_ptr<SaslClient>> KerberosClient::begin(const KerberosLogin& login,
                                                          const std::string& host) {
  const std::string service =
      !login.service.contains('/') ? login.service + "@" + host : login.service;
  const auto failed = [&](const Error& error) {
    return Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                 "no ticket of Kerberos for the service " + service + ": " + error.message,
                 error.authentication};
  };
  Result<std::shared_ptr<const GssCredential>> credential =
      GssCredential::of_client(login.identity);
  if (!credential) return failed(credential.error());
  std::unique_ptr<KerberosClient> client(new KerberosClient(*std::move(credential), service));
  Result<std::string> first = client->context_.initiate(service, "");
  if (!first) return failed(first.error());
  client->first_message_ = *std::move(first);
  return std::unique_ptr<SaslClient>(std::move(client));
}

Result<std::string> KerberosClient::next(std::string_view challenge) {
  switch (state_) {
    case State::context: {
      Result<std::string> answer = context_.initiate(service_, challenge);
      if (answer && context_.is_established()) state_ = State::layers;
      return answer;
    }
    case State::layers: {
      const Result<std::string> layers = context_.unwrap(challenge);
      if (!layers) return layers;
      if (layers->size() < kLayersBytes || ((*layers)[0] & kNoLayer) == 0)
        return Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                     "the server demands a security layer of SASL, which TLS replaces here"};
      state_ = State::chosen;
      // No authorization identity follows, so the broker uses the name in the ticket.
      return context_.wrap(std::string{kNoLayer, 0, 0, 0});
    }
    case State::chosen:
    case State::complete:
      state_ = State::complete;
      return std::string();
  }
  return std::string();
}

}  // namespace quokka
