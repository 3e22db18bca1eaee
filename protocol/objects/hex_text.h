// Lower-case hexadecimal text, for versions and signatures.
#pragma once

#include <string>

#include "protocol/base/bytes.h"
#include "protocol/security/crypto.h"

namespace quokka {

inline std::string lower_hex(Bytes bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const size_t byte : bytes) text += {digits[byte / 16], digits[byte % 16]};
  return text;
}

inline std::string sha256_hex(Bytes content) {
  return lower_hex(digest_of(Digest::sha256, content));
}

}  // namespace quokka
