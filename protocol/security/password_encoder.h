// Encrypts the passwords among the dynamic configs in ZooKeeper, in exactly the format of Kafka's
// PasswordEncoder:
//
//   initializationVector:<base64>,keyLength:<bits>,salt:<base64>,keyFactoryAlgorithm:<name>,
//   cipherAlgorithm:<name>,iterations:<n>,passwordLength:<n>,
//   encryptedPassword:<base64>
//
// keyLength, keyFactoryAlgorithm and iterations are the parameters with which PBKDF2 derives the
// key from the secret and the salt. passwordLength counts UTF-16 code units. Algorithms have their
// Java names. AES/GCM adds the field authenticationTagLength.
//
// Error messages contain neither passwords nor secrets.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace quokka {

// The values of the password.encoder.* configs.
struct PasswordEncoding {
  std::string secret;
  std::string key_factory = "PBKDF2WithHmacSHA512";
  std::string cipher = "AES/CBC/PKCS5Padding";
  int32_t key_bits = 128;
  int32_t iterations = 4096;
};

// More iterations would block the caller for seconds per password.
inline constexpr int32_t kPasswordIterationsMax = 1'000'000;

// An INVALID_CONFIG error names the unusable config and its valid values.
Status check_password_encoding(const PasswordEncoding& encoding);

// Each call returns a different text. It takes milliseconds, as decode_password does.
Result<std::string> encode_password(const PasswordEncoding& encoding, std::string_view password);

// Needs only the secret, because the text has all other parameters. Fails with INVALID_CONFIG if
// the text is malformed or was encoded with another secret.
Result<std::string> decode_password(std::string_view secret, std::string_view encoded);

}  // namespace quokka
