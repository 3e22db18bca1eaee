// Hashes, derived keys, random bytes and base64, computed by OpenSSL. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/bytes.h"

namespace quokka {

enum class Digest : uint8_t { sha256, sha512 };

std::vector<uint8_t> digest_of(Digest digest, Bytes text);
std::vector<uint8_t> hmac_of(Digest digest, Bytes key, Bytes text);
// PBKDF2 with HMAC; as long as the digest.
std::vector<uint8_t> derive_key(Digest digest, std::string_view password, Bytes salt,
                                int32_t iterations);

// Takes as long for any two texts of the same length, so that the time tells nothing about a
// secret.
bool are_equal_secrets(Bytes a, Bytes b);

// For nonces, salts and keys.
std::vector<uint8_t> random_bytes(size_t count);

std::string to_base64(Bytes bytes);
// nullopt unless all of it is base64 with its padding.
std::optional<std::vector<uint8_t>> from_base64(std::string_view text);

}  // namespace quokka
