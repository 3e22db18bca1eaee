// Turns the security configs of a Kafka client into a TLS context and a SASL login.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "protocol/base/properties.h"
#include "protocol/client/token_login.h"
#include "protocol/security/current_tls.h"
#include "protocol/security/sasl_client.h"

namespace quokka {

struct ClientSecurity {
  std::shared_ptr<CurrentTls> tls;     // nullptr without TLS
  std::optional<SaslLogin> login;      // nullopt without SASL
  std::shared_ptr<TokenLogin> tokens;  // set instead of `login` for OAUTHBEARER
};

// Reads security.protocol and the configs that it needs, including the files that they name. An
// INVALID_CONFIG error names the key.
Result<ClientSecurity> client_security(const Properties& properties);

// Returns sasl.jaas.config. Without that key, it returns what the section KafkaClient of the JAAS
// file in KAFKA_OPTS has for the mechanism, as Kafka's tools do.
Result<std::string> client_jaas(const Properties& properties, const std::string& mechanism);

}  // namespace quokka
