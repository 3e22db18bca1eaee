#include "broker/security/stored_passwords.h"

#include <algorithm>
#include <utility>

#include "broker/config/broker_keys.h"

namespace quokka {

bool is_stored_encrypted(std::string_view setting) {
  const auto keys = broker_keys();
  return std::any_of(keys.begin(), keys.end(), [&](const ConfigKey& key) {
    return key.sensitive() && key.update != UpdateMode::read_only && setting.ends_with(key.name);
  });
}

StoredPasswords::StoredPasswords(const BrokerConfig& config)
    : old_secret_(config.password_encoder_old_secret) {
  encoding_.secret = config.password_encoder_secret;
  encoding_.key_factory =
      config.password_encoder_keyfactory_algorithm.value_or(encoding_.key_factory);
  encoding_.cipher = config.password_encoder_cipher_algorithm;
  encoding_.key_bits = config.password_encoder_key_length;
  encoding_.iterations = config.password_encoder_iterations;
}

OpenedSettings StoredPasswords::open(const Properties& stored) const {
  OpenedSettings opened{stored, {}};
  for (auto& [name, value] : opened.settings) {
    if (!is_stored_encrypted(name)) continue;
    if (encoding_.secret.empty()) {
      opened.unreadable.emplace(name, "it is encrypted, and password.encoder.secret is not set");
      continue;
    }
    Result<std::string> password = decode_password(encoding_.secret, value);
    if (!password && !old_secret_.empty()) {
      if (Result<std::string> former = decode_password(old_secret_, value); former)
        password = std::move(former);
    }
    if (password)
      value = *std::move(password);
    else
      opened.unreadable.emplace(name, password.error().message);
  }
  return opened;
}

Result<Properties> StoredPasswords::seal(Properties wanted, const OpenedSettings& opened,
                                         const Properties& stored) const {
  for (auto& [name, value] : wanted) {
    if (!is_stored_encrypted(name)) continue;
    const auto before = opened.settings.find(name);
    if (before != opened.settings.end() && before->second == value) {
      value = stored.at(name);
      continue;
    }
    Result<std::string> encoded = encode(value);
    if (!encoded) return encoded.error();
    value = *std::move(encoded);
  }
  return wanted;
}

std::optional<Properties> StoredPasswords::renewed(const Properties& stored) const {
  if (old_secret_.empty() || encoding_.secret.empty()) return std::nullopt;
  std::optional<Properties> changed;
  for (const auto& [name, value] : stored) {
    if (!is_stored_encrypted(name) || decode_password(encoding_.secret, value)) continue;
    const Result<std::string> password = decode_password(old_secret_, value);
    if (!password) continue;
    const Result<std::string> encoded = encode(*password);
    if (!encoded) continue;
    if (!changed) changed = stored;
    (*changed)[name] = *encoded;
  }
  return changed;
}

Result<std::string> StoredPasswords::encode(std::string_view password) const {
  if (encoding_.secret.empty()) return invalid_config("Password encoder secret not configured");
  return encode_password(encoding_, password);
}

}  // namespace quokka
