// Hashes, key derivation, random bytes and base64, implemented with OpenSSL. Thread-safe.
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
std::string sha256_hex(Bytes content);  // in lower case
// For checksums that a protocol demands. Returns nullopt if OpenSSL lacks MD5, as in FIPS mode.
std::optional<std::vector<uint8_t>> md5_checksum(Bytes text);
std::vector<uint8_t> hmac_of(Digest digest, Bytes key, Bytes text);
// PBKDF2 with HMAC. The key has the length of the digest.
std::vector<uint8_t> derive_key(Digest digest, std::string_view password, Bytes salt,
                                int32_t iterations);

// Compares in constant time for inputs of equal length, so that timing reveals nothing about a
// secret.
bool are_equal_secrets(Bytes a, Bytes b);

// Returns random bytes that are suitable for nonces, salts and keys.
std::vector<uint8_t> random_bytes(size_t count);

std::string to_base64(Bytes bytes);
// Returns nullopt unless the whole text is valid, padded base64.
std::optional<std::vector<uint8_t>> from_base64(std::string_view text);

}  // namespace quokka
