// Encrypts the passwords among the settings that ZooKeeper holds, byte for byte as Kafka's
// PasswordEncoder does:
//
//   initializationVector:<base64>,keyLength:<bits>,salt:<base64>,keyFactoryAlgorithm:<name>,
//   cipherAlgorithm:<name>,iterations:<n>,passwordLength:<n>,
//   encryptedPassword:<base64>
//
// keyLength, keyFactoryAlgorithm and iterations say how PBKDF2 makes the key from the secret and
// the salt. passwordLength counts UTF-16 code units. Names are those of Java's algorithms. With
// AES/GCM there is authenticationTagLength as well.
//
// Error texts contain neither passwords nor secrets.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace quokka {

// password.encoder.*
struct PasswordEncoding {
  std::string secret;
  std::string key_factory = "PBKDF2WithHmacSHA512";
  std::string cipher = "AES/CBC/PKCS5Padding";
  int32_t key_bits = 128;
  int32_t iterations = 4096;
};

// More would hold up for seconds who waits for a password.
inline constexpr int32_t kPasswordIterationsMax = 1'000'000;

// INVALID_CONFIG names the setting that cannot be used, and what can.
Status check_password_encoding(const PasswordEncoding& encoding);

// Each call gives another text. Takes milliseconds, as decode_password does.
Result<std::string> encode_password(const PasswordEncoding& encoding, std::string_view password);

// Needs the secret only: the text names the rest. INVALID_CONFIG if it is no such text or was
// encoded with another secret.
Result<std::string> decode_password(std::string_view secret, std::string_view encoded);

}  // namespace quokka
