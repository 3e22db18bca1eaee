#include "protocol/security/tls_settings.h"

#include <utility>

#include "protocol/base/text_parts.h"

namespace quokka {

Result<TlsSettings> read_tls_settings(const ConfigLookup& lookup) {
  const auto text = [&](const char* key) { return std::string(trimmed(lookup(key).value_or(""))); };
  const auto list = [&](const char* key) {
    const std::string all = text(key);
    const std::vector<std::string_view> parts = between_commas(all);
    return std::vector<std::string>(parts.begin(), parts.end());
  };
  TlsSettings settings;
  settings.keystore_location = text("ssl.keystore.location");
  settings.keystore_password = text("ssl.keystore.password");
  settings.key_password = text("ssl.key.password");
  settings.keystore_certificate_chain = text("ssl.keystore.certificate.chain");
  settings.keystore_key = text("ssl.keystore.key");
  settings.truststore_location = text("ssl.truststore.location");
  settings.truststore_password = text("ssl.truststore.password");
  settings.truststore_certificates = text("ssl.truststore.certificates");
  settings.enabled_protocols = list("ssl.enabled.protocols");
  settings.cipher_suites = list("ssl.cipher.suites");
  // Only an empty value turns hostname verification off.
  const std::optional<std::string> algorithm = lookup("ssl.endpoint.identification.algorithm");
  settings.checks_host_name = !algorithm || !trimmed(*algorithm).empty();

  if (!settings.truststore_location.empty() && !settings.truststore_certificates.empty())
    return invalid_config(
        "ssl.truststore.location and ssl.truststore.certificates are both set, but only one "
        "truststore can apply. Remove one of them, or set it to an empty value");
  return settings;
}

}  // namespace quokka
