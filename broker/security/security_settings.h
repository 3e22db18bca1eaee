// Builds the TLS contexts and SASL servers of listeners, of the connections to other brokers and of
// the HTTP port from their typed configs. These functions read keystores, keytabs and JWKS files.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/config/listener_security_config.h"
#include "broker/security/authorizer.h"
#include "broker/security/credentials.h"
#include "broker/security/principal_mapping.h"
#include "broker/security/sasl_server.h"
#include "protocol/client/token_login.h"
#include "protocol/security/current_tls.h"
#include "protocol/security/sasl_client.h"

namespace quokka {

// How a listener secures its connections. A pointer is null if the protocol does not use it.
struct ListenerSecurity {
  ListenerEndpoint listener;
  ListenerSecurityConfig config;
  std::shared_ptr<CurrentTls> tls;
  std::shared_ptr<const PrincipalMapping> names;  // for mTLS clients
  std::shared_ptr<SaslServer> sasl;
  std::shared_ptr<TokenKeys> token_keys;  // for OAUTHBEARER
};

// How this broker connects to the others.
struct PeerSecurity {
  PeerSecurityConfig config;
  std::shared_ptr<CurrentTls> tls;
  std::shared_ptr<Current<LoginSource>> login;
  std::shared_ptr<TokenLogin> tokens;  // for OAUTHBEARER; the owner must renew them
};

// HTTPS on the HTTP port.
struct AdminSecurity {
  TlsSettings tls_settings;
  std::shared_ptr<CurrentTls> tls;
};

// INVALID_CONFIG names the key, and never a password. `credentials` must outlive the listener.
Result<ListenerSecurity> security_of(const ConfigSources& sources, const ListenerEndpoint& listener,
                                     const Credentials& credentials);
Result<PeerSecurity> security_of_peers(const ConfigSources& sources, const Listeners& listeners);
Result<AdminSecurity> security_of_admin(const ConfigSources& sources);
// Validates the security configs: it builds the TLS and SASL settings that `config` needs, and
// discards them. Returns one error for each distinct problem: a store that several listeners share
// is reported once. A listener's TLS and each of its SASL mechanisms are checked independently.
std::vector<Error> security_problems(const ConfigSources& sources, const BrokerConfig& config);

// Returns the principal that the other brokers see for this one, or "" if it depends on their
// mapping rules.
std::string login_of_brokers(const ConfigSources& sources, const Listeners& listeners);
Authorizer::Settings authorizer_settings(const BrokerConfig& config);

}  // namespace quokka
