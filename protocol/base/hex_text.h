// Bytes as hexadecimal digits, and the percent-encoding of URLs.
#pragma once

#include <fmt/core.h>

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/bytes.h"

namespace quokka {

inline std::string lower_hex(Bytes bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const size_t byte : bytes) text += {digits[byte / 16], digits[byte % 16]};
  return text;
}

// nullopt unless all of `text` is hexadecimal digits, in either case, whose number fits.
inline std::optional<uint32_t> hex_number_in(std::string_view text) {
  uint32_t number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, 16);
  return error == std::errc() && stop == end ? std::optional(number) : std::nullopt;
}

// Writes every byte as %XX, except for ASCII letters, digits and `kept_marks`.
inline std::string percent_encoded(std::string_view text, std::string_view kept_marks) {
  std::string encoded;
  for (const char c : text) {
    const bool is_alphanumeric =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (is_alphanumeric || kept_marks.contains(c))
      encoded += c;
    else
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return encoded;
}

}  // namespace quokka
