#include "protocol/security/crypto.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>

#include "protocol/base/check.h"
#include "protocol/base/hex_text.h"

namespace quokka {
namespace {

const EVP_MD* algorithm_of(Digest digest) {
  return digest == Digest::sha256 ? EVP_sha256() : EVP_sha512();
}

std::vector<uint8_t> room_for(Digest digest) {
  return std::vector<uint8_t>(digest == Digest::sha256 ? 32 : 64);
}

int length_of(Bytes bytes) {
  QUOKKA_CHECK_LE(bytes.size(), size_t{INT32_MAX});
  return static_cast<int>(bytes.size());
}

}  // namespace

std::vector<uint8_t> digest_of(Digest digest, Bytes text) {
  std::vector<uint8_t> result = room_for(digest);
  QUOKKA_CHECK(EVP_Digest(text.data(), text.size(), result.data(), nullptr, algorithm_of(digest),
                          nullptr) == 1,
               "OpenSSL has no SHA-2");
  return result;
}

std::string sha256_hex(Bytes content) { return lower_hex(digest_of(Digest::sha256, content)); }

std::optional<std::vector<uint8_t>> md5_checksum(Bytes text) {
  std::vector<uint8_t> result(16);
  if (EVP_Digest(text.data(), text.size(), result.data(), nullptr, EVP_md5(), nullptr) != 1)
    return std::nullopt;
  return result;
}

std::vector<uint8_t> hmac_of(Digest digest, Bytes key, Bytes text) {
  std::vector<uint8_t> result = room_for(digest);
  // OpenSSL would take a null key to mean "reuse the previous key".
  static constexpr uint8_t kEmpty = 0;
  QUOKKA_CHECK(HMAC(algorithm_of(digest), key.empty() ? &kEmpty : key.data(), length_of(key),
                    text.data(), text.size(), result.data(), nullptr) != nullptr,
               "OpenSSL has no HMAC");
  return result;
}

std::vector<uint8_t> derive_key(Digest digest, std::string_view password, Bytes salt,
                                int32_t iterations) {
  std::vector<uint8_t> result = room_for(digest);
  QUOKKA_CHECK(PKCS5_PBKDF2_HMAC(password.data(), length_of(bytes_of(password)), salt.data(),
                                 length_of(salt), iterations, algorithm_of(digest),
                                 static_cast<int>(result.size()), result.data()) == 1,
               "OpenSSL has no PBKDF2");
  return result;
}

bool are_equal_secrets(Bytes a, Bytes b) {
  return a.size() == b.size() && (a.empty() || CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0);
}

std::vector<uint8_t> random_bytes(size_t count) {
  std::vector<uint8_t> result(count);
  QUOKKA_CHECK(RAND_bytes(result.data(), static_cast<int>(count)) == 1,
               "the machine gives no random bytes");
  return result;
}

std::string to_base64(Bytes bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');
  text.resize(static_cast<size_t>(
      EVP_EncodeBlock(reinterpret_cast<uint8_t*>(text.data()), bytes.data(), length_of(bytes))));
  return text;
}

std::optional<std::vector<uint8_t>> from_base64(std::string_view text) {
  const size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  // EVP_DecodeBlock ignores whitespace and accepts padding anywhere, so the text is checked here.
  const bool is_clean =
      std::all_of(text.begin(), text.end() - static_cast<std::ptrdiff_t>(padding), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '+' || c == '/';
      });
  if (text.size() % 4 != 0 || !is_clean) return std::nullopt;
  std::vector<uint8_t> bytes(text.size() / 4 * 3);
  if (text.empty()) return bytes;
  const int size = EVP_DecodeBlock(bytes.data(), reinterpret_cast<const uint8_t*>(text.data()),
                                   length_of(bytes_of(text)));
  if (size < 0 || static_cast<size_t>(size) < padding) return std::nullopt;
  bytes.resize(static_cast<size_t>(size) - padding);
  return bytes;
}

}  // namespace quokka
