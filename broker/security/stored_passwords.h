// The passwords among the settings of a broker: encrypted in /config/brokers/<id>, in plain text in
// this process.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/config/broker_config.h"
#include "protocol/security/password_encoder.h"

namespace quokka {

// Whether a stored value is encrypted, by Kafka's rule: listener.name.<listener>.ssl.key.password,
// for example.
bool is_stored_encrypted(std::string_view setting);

// Settings as a broker uses them.
struct OpenedSettings {
  Properties settings;  // passwords that cannot be decoded are as they are stored
  std::map<std::string, std::string> unreadable;  // their names, each with the reason
};

// Constant. Each password takes milliseconds.
class StoredPasswords {
 public:
  // password.encoder.*
  explicit StoredPasswords(const BrokerConfig& config);

  // With either secret.
  OpenedSettings open(const Properties& stored) const;

  // The opposite, for settings of which some have changed since `opened`; what has not stays as it
  // is in `stored`. INVALID_CONFIG without a secret.
  Result<Properties> seal(Properties wanted, const OpenedSettings& opened,
                          const Properties& stored) const;

  // After password.encoder.secret has changed: the settings with passwords encoded anew that only
  // password.encoder.old.secret decodes. nullopt if there are none.
  std::optional<Properties> renewed(const Properties& stored) const;

 private:
  Result<std::string> encode(std::string_view password) const;

  PasswordEncoding encoding_;  // without a secret if none is set
  std::string old_secret_;     // the same
};

}  // namespace quokka
