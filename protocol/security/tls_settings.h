// The typed form of the ssl.* configs. Brokers, tools, the ZooKeeper client and the OIDC client all
// parse them here.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

// Returns the value of a config key, or nullopt if the key is not set.
using ConfigLookup = std::function<std::optional<std::string>(const std::string& key)>;

struct TlsSettings {
  enum class ClientAuth { none, requested, required };

  // The content of a store determines its type.
  std::string keystore_location, keystore_password, key_password;
  std::string keystore_certificate_chain, keystore_key;  // PEM, instead of a file
  // Without a location or certificates, the default truststore applies (jvm_security.h).
  std::string truststore_location, truststore_password;
  std::string truststore_certificates;         // PEM, instead of a file
  std::vector<std::string> enabled_protocols;  // empty: the default
  std::vector<std::string> cipher_suites;      // empty: the default
  ClientAuth client_auth = ClientAuth::none;
  bool checks_host_name = true;  // ssl.endpoint.identification.algorithm

  bool operator==(const TlsSettings&) const = default;
};

// Values are trimmed, as Kafka trims them. ssl.client.auth is left to the caller, because it
// applies to listeners only. INVALID_CONFIG if the keys contradict each other.
Result<TlsSettings> read_tls_settings(const ConfigLookup& lookup);

}  // namespace quokka
