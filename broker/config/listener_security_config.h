// The typed TLS and SASL configs of a listener, and of the connections to other brokers.
//
// This is the only place that reads those keys as text. Parsing opens no keystore and resolves no
// name; broker/security builds the working objects from the result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "protocol/base/time.h"
#include "protocol/security/jaas.h"
#include "protocol/security/tls_settings.h"

namespace quokka {

constexpr bool uses_tls(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::SSL || protocol == SecurityProtocol::SASL_SSL;
}
constexpr bool uses_sasl(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::SASL_PLAINTEXT || protocol == SecurityProtocol::SASL_SSL;
}

struct MechanismConfig {
  std::string name;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI
  // nullopt if neither the key nor the JAAS file gives one. Its module is a built-in one.
  std::optional<JaasEntry> jaas;
  std::string jaas_key;  // the name of the key, for messages
  Duration session_max;  // connections.max.reauth.ms; 0 is no limit

  bool operator==(const MechanismConfig&) const = default;
};

// How OAUTHBEARER tokens are validated.
struct JwtConfig {
  std::string jwks_url;  // empty if it is not set
  Duration jwks_refresh_interval;
  TlsSettings jwks_tls;  // from the options of the JAAS entry
  std::string subject_claim, scope_claim, issuer;
  std::vector<std::string> audiences;
  Duration clock_skew;

  bool operator==(const JwtConfig&) const = default;
};

struct SaslConfig {
  std::vector<MechanismConfig> mechanisms;  // never empty
  JwtConfig jwt;                            // if OAUTHBEARER is enabled
  std::string kerberos_service_name;        // if GSSAPI is enabled
  std::vector<std::string> kerberos_name_rules;
  int32_t receive_bytes_max = 0;
  Duration failure_delay;

  bool operator==(const SaslConfig&) const = default;
};

// A part is nullopt if the listener's security protocol does not use it.
struct ListenerSecurityConfig {
  std::optional<TlsSettings> tls;
  std::string principal_mapping_rules;
  // False only if ssl.allow.dn.changes or ssl.allow.san.changes is explicitly false.
  bool allows_dn_changes = true, allows_san_changes = true;
  std::optional<SaslConfig> sasl;

  bool operator==(const ListenerSecurityConfig&) const = default;
};

// How this broker authenticates to the others.
struct PeerSaslConfig {
  MechanismConfig mechanism;
  std::string kerberos_service_name;
  std::string token_url;
  bool encodes_token_request_header = false;

  bool operator==(const PeerSaslConfig&) const = default;
};

struct PeerSecurityConfig {
  std::optional<TlsSettings> tls;
  std::optional<PeerSaslConfig> sasl;

  bool operator==(const PeerSecurityConfig&) const = default;
};

// INVALID_CONFIG names the key and says what to change. It never shows a password. The values in
// `sources` must have passed check_value.
Result<ListenerSecurityConfig> listener_security_config(const ConfigSources& sources,
                                                        const ListenerEndpoint& listener);
Result<PeerSecurityConfig> peer_security_config(const ConfigSources& sources,
                                                const Listeners& listeners);
// The ssl.* keys without a prefix, which the HTTP port uses.
Result<TlsSettings> broker_wide_tls_settings(const ConfigSources& sources);

}  // namespace quokka
