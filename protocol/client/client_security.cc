#include "protocol/client/client_security.h"

#include <boost/algorithm/string/case_conv.hpp>

#include "protocol/base/text_parts.h"
#include "protocol/security/bearer_client.h"
#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

std::string trimmed_value(const Properties& properties, const char* key,
                          const char* otherwise = "") {
  const auto found = properties.find(key);
  return found == properties.end() ? otherwise : std::string(trimmed(found->second));
}

}  // namespace

Result<std::string> client_jaas(const Properties& properties, const std::string& mechanism) {
  if (const auto own = properties.find("sasl.jaas.config"); own != properties.end())
    return own->second;
  const Result<std::vector<JaasEntry>> entries = jaas_section(*jvm_properties(), "KafkaClient");
  if (!entries) return entries.error();
  return login_for(mechanism, *entries);
}

Result<ClientSecurity> client_security(const Properties& properties) {
  ClientSecurity security;
  const std::string protocol =
      boost::to_upper_copy(trimmed_value(properties, "security.protocol", "PLAINTEXT"));
  if (protocol != "PLAINTEXT" && protocol != "SSL" && protocol != "SASL_PLAINTEXT" &&
      protocol != "SASL_SSL")
    return invalid_config("security.protocol=" + protocol +
                          " is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL");
  const auto given = [&](const std::string& key) {
    const auto found = properties.find(key);
    return found == properties.end() ? std::nullopt : std::optional(found->second);
  };
  if (protocol.ends_with("SSL")) {
    const Result<TlsSettings> tls = read_tls_settings(given);
    if (!tls) return tls.error();
    Result<std::shared_ptr<const TlsContext>> context =
        TlsContext::make(*tls, TlsContext::Side::client);
    if (!context) return context.error();
    security.tls = std::make_shared<CurrentTls>(*std::move(context));
  }
  if (!protocol.starts_with("SASL")) return security;
  const std::string mechanism = trimmed_value(properties, "sasl.mechanism", "GSSAPI");
  const Result<std::string> jaas = client_jaas(properties, mechanism);
  if (!jaas) return jaas.error();
  if (mechanism == kOauthBearer) {
    Result<std::shared_ptr<TokenLogin>> tokens = TokenLogin::open([&](const std::string& key) {
      return key == "sasl.jaas.config" && !jaas->empty() ? std::optional(*jaas) : given(key);
    });
    if (!tokens) return tokens.error();
    security.tokens = *std::move(tokens);
  } else {
    if (jaas->empty())
      return invalid_config(
          "there is no login for sasl.mechanism=" + mechanism +
          ": set sasl.jaas.config, or name a JAAS file with a section KafkaClient by "
          "KAFKA_OPTS=-Djava.security.auth.login.config=<file>");
    Result<SaslLogin> login =
        parse_sasl_login(mechanism, *jaas, trimmed_value(properties, "sasl.kerberos.service.name"));
    if (!login) return login.error();
    security.login = *std::move(login);
  }
  return security;
}

}  // namespace quokka
