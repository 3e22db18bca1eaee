#include "tools/commands/link/source_config.h"

#include <boost/algorithm/string/case_conv.hpp>

#include "coord/link/source_security.h"
#include "protocol/client/client_security.h"
#include "protocol/security/tls_export.h"

namespace quokka {
namespace source_config {
namespace {

Status add_stores(const Properties& properties, Properties& security) {
  Properties tls_only = properties;
  tls_only["security.protocol"] = "SSL";
  const Result<ClientSecurity> parsed = client_security(tls_only);
  if (!parsed) return parsed.error();
  const ExportedTls stores = export_tls(*parsed->tls->get());
  for (const auto& [key, pem] : {std::pair{"ssl.truststore.certificates", &stores.truststore_pem},
                                 std::pair{"ssl.keystore.certificate.chain", &stores.chain_pem},
                                 std::pair{"ssl.keystore.key", &stores.key_pem}}) {
    security.erase(key);
    if (!pem->empty()) security[key] = *pem;
  }
  return {};
}

}  // namespace
}  // namespace source_config

Result<SourceConfigFile> source_security_of(const Properties& properties) {
  SourceConfigFile file;
  Properties& security = file.security;
  const auto given = properties.find("security.protocol");
  const std::string protocol =
      given == properties.end() ? "PLAINTEXT" : boost::to_upper_copy(given->second);
  const bool has_tls = protocol.ends_with("SSL"), has_sasl = protocol.starts_with("SASL");
  for (const auto& [key, value] : properties) {
    const bool is_of_tls = key.starts_with("ssl."), is_of_sasl = key.starts_with("sasl.");
    // The connection would be weaker than its author believes.
    if (given == properties.end() && (is_of_tls || is_of_sasl))
      return invalid_config("The file has " + key + ", but no security.protocol.");
    const bool is_used = (is_of_tls && has_tls) || (is_of_sasl && has_sasl);
    if (is_used && links::is_source_security_key(key)) security[key] = value;
    if (!is_used && key != "security.protocol") file.ignored_keys.push_back(key);
  }
  security["security.protocol"] = protocol;
  if (has_tls)
    if (const Status added = source_config::add_stores(properties, security); !added)
      return added.error();
  if (!has_sasl) return file;
  const std::string& mechanism = security.try_emplace("sasl.mechanism", "GSSAPI").first->second;
  Result<std::string> jaas = client_jaas(properties, mechanism);
  if (!jaas) return jaas.error();
  security["sasl.jaas.config"] = *std::move(jaas);
  return file;
}

}  // namespace quokka
