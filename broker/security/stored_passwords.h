// Encrypts and decrypts the passwords among a broker's dynamic configs. They are encrypted in
// /config/brokers/<id>, and in plain text in this process.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/config/broker_config.h"
#include "protocol/security/password_encoder.h"

namespace quokka {

// Returns whether Kafka stores this config encrypted, as it does
// listener.name.<listener>.ssl.key.password.
bool is_stored_encrypted(std::string_view setting);

// Configs with their passwords decrypted.
struct OpenedSettings {
  Properties settings;  // passwords that cannot be decrypted keep their stored value
  std::map<std::string, std::string> unreadable;  // the keys of those passwords, with the reasons
};

// Immutable. Encrypting or decrypting a password takes milliseconds.
class StoredPasswords {
 public:
  // Reads the password.encoder.* configs.
  explicit StoredPasswords(const BrokerConfig& config);

  // Decrypts the passwords with the current or the old secret.
  OpenedSettings open(const Properties& stored) const;

  // The inverse of open(). It encrypts the passwords in `wanted` that differ from `opened`, and
  // keeps the values in `stored` for the others. Fails with INVALID_CONFIG if it needs a secret and
  // none is set.
  Result<Properties> seal(Properties wanted, const OpenedSettings& opened,
                          const Properties& stored) const;

  // Used after password.encoder.secret has changed. Returns the configs after re-encrypting the
  // passwords that only password.encoder.old.secret decrypts, or nullopt if there are none.
  std::optional<Properties> renewed(const Properties& stored) const;

 private:
  Result<std::string> encode(std::string_view password) const;

  PasswordEncoding encoding_;  // its secret is empty if none is configured
  std::string old_secret_;     // empty if none is configured
};

}  // namespace quokka
