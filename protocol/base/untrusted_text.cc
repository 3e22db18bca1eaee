#include "protocol/base/untrusted_text.h"

#include <algorithm>
#include <cstdint>

#include "protocol/base/text_encoding.h"

namespace quokka {
namespace {

constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";

// `character` is one valid UTF-8 sequence.
bool is_control_character(std::string_view character) {
  const uint32_t point = take_code_point(character);
  return point < 0x20 || (point >= 0x7f && point < 0xa0) || (point >= 0x2028 && point <= 0x202e) ||
         (point >= 0x2066 && point <= 0x2069);
}

struct ByteEscape {
  std::string_view prefix;
  std::string_view digits;
};
constexpr ByteEscape kBackslashEscape{"\\x", "0123456789abcdef"};
constexpr ByteEscape kReplacementEscape{kReplacementCharacter, "0123456789ABCDEF"};

// Escapes the bytes that are not UTF-8, and those of each character for which `is_escaped` holds.
template <class Predicate>
std::string with_escaped_bytes(std::string_view bytes, const ByteEscape& escape,
                               Predicate is_escaped) {
  std::string text;
  text.reserve(bytes.size());
  for (size_t at = 0; at < bytes.size();) {
    const size_t length = utf8_length(bytes, at);
    const std::string_view character = bytes.substr(at, std::max<size_t>(length, 1));
    at += character.size();
    if (length > 0 && !is_escaped(character)) {
      text += character;
      continue;
    }
    for (const char each : character) {
      const size_t byte = static_cast<uint8_t>(each);
      text.append(escape.prefix)
          .append(1, escape.digits[byte >> 4])
          .append(1, escape.digits[byte & 15]);
    }
  }
  return text;
}

}  // namespace

std::string escape_controls(std::string_view bytes) {
  return with_escaped_bytes(bytes, kBackslashEscape, is_control_character);
}

std::string unambiguous_utf8(std::string_view bytes) {
  return with_escaped_bytes(bytes, kReplacementEscape, [](std::string_view character) {
    if (is_control_character(character)) return character != "\t" && character != "\n";
    return character == kReplacementCharacter;
  });
}

std::string shell_quoted(std::string_view bytes) {
  // Quotes are escaped by number: a shell that lacks $'...' would end the word at \'.
  const std::string escaped =
      with_escaped_bytes(bytes, kBackslashEscape, [](std::string_view character) {
        return is_control_character(character) || character == kReplacementCharacter ||
               character == "'" || character == "\\";
      });
  return (escaped == bytes ? "'" : "$'") + escaped + "'";
}

}  // namespace quokka
