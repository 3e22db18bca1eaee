#include "protocol/base/text_encoding.h"

#include <algorithm>

namespace quokka {
namespace {

uint8_t byte_at(std::string_view bytes, size_t i) { return static_cast<uint8_t>(bytes[i]); }

bool is_utf8(std::string_view bytes) {
  for (size_t i = 0; i < bytes.size();) {
    const size_t length = utf8_length(bytes, i);
    if (length == 0) return false;
    i += length;
  }
  return true;
}

Error unreadable(const std::string& why) { return Error{ErrorCode::INVALID_CONFIG, why + ": save it as UTF-8"}; }

}  // namespace

size_t utf8_length(std::string_view bytes, size_t i) {
  const uint8_t lead = byte_at(bytes, i);
  if (lead < 0x80) return 1;
  const size_t length = lead >= 0xc2 && lead < 0xe0 ? 2 : lead >= 0xe0 && lead < 0xf0 ? 3 : lead >= 0xf0 && lead < 0xf5 ? 4 : 0;
  if (length == 0 || i + length > bytes.size()) return 0;
  for (size_t k = 1; k < length; ++k)
    if ((byte_at(bytes, i + k) & 0xc0) != 0x80) return 0;
  const uint8_t second = byte_at(bytes, i + 1);
  // Forms that are too long, halves of UTF-16 pairs, and what lies beyond Unicode.
  if ((lead == 0xe0 && second < 0xa0) || (lead == 0xed && second >= 0xa0) || (lead == 0xf0 && second < 0x90) || (lead == 0xf4 && second >= 0x90))
    return 0;
  return length;
}

void append_utf8(std::string& out, uint32_t code_point) {
  auto byte = [&](uint32_t value) { out += static_cast<char>(static_cast<unsigned char>(value)); };
  if (code_point < 0x80) {
    byte(code_point);
  } else if (code_point < 0x800) {
    byte(0xc0 | code_point >> 6);
    byte(0x80 | (code_point & 0x3f));
  } else if (code_point < 0x10000) {
    byte(0xe0 | code_point >> 12);
    byte(0x80 | (code_point >> 6 & 0x3f));
    byte(0x80 | (code_point & 0x3f));
  } else {
    byte(0xf0 | code_point >> 18);
    byte(0x80 | (code_point >> 12 & 0x3f));
    byte(0x80 | (code_point >> 6 & 0x3f));
    byte(0x80 | (code_point & 0x3f));
  }
}

uint32_t take_code_point(std::string_view& text) {
  uint32_t point = byte_at(text, 0);
  size_t length = point >= 0xf0 ? 4 : point >= 0xe0 ? 3 : point >= 0xc0 ? 2 : 1;
  if (length > text.size()) length = 1;
  if (length > 1) point &= 0x7fu >> length;
  for (size_t i = 1; i < length; ++i) point = point << 6 | (byte_at(text, i) & 0x3fu);
  text.remove_prefix(length);
  return point;
}

size_t append_utf16(std::string_view bytes, bool is_little_endian, std::string& out) {
  const auto unit = [&](size_t i) -> uint32_t {
    const uint32_t first = byte_at(bytes, i), second = byte_at(bytes, i + 1);
    return is_little_endian ? second << 8 | first : first << 8 | second;
  };
  size_t at = 0;
  for (; at + 2 <= bytes.size(); at += 2) {
    uint32_t code_point = unit(at);
    if (code_point >= 0xd800 && code_point < 0xe000) {
      const uint32_t low = at + 4 <= bytes.size() ? unit(at + 2) : 0;
      if (code_point >= 0xdc00 || low < 0xdc00 || low >= 0xe000) break;
      code_point = 0x10000 + ((code_point - 0xd800) << 10) + (low - 0xdc00);
      at += 2;
    }
    append_utf8(out, code_point);
  }
  return at;
}

size_t utf16_length(std::string_view utf8) {
  size_t units = 0;
  for (const char c : utf8) {
    const auto byte = static_cast<uint8_t>(c);
    if ((byte & 0xc0) != 0x80) units += byte >= 0xf0 ? 2 : 1;
  }
  return units;
}

int32_t java_hash(std::string_view utf8) {
  uint32_t hash = 0;
  while (!utf8.empty()) {
    const uint32_t point = take_code_point(utf8);
    if (point < 0x10000) {
      hash = 31 * hash + point;
    } else {
      hash = 31 * hash + (0xd800 + ((point - 0x10000) >> 10));
      hash = 31 * hash + (0xdc00 + ((point - 0x10000) & 0x3ff));
    }
  }
  return static_cast<int32_t>(hash);
}

std::string readable_utf8(std::string_view bytes) {
  constexpr uint32_t kReplacement = 0xfffd;
  std::string text;
  for (size_t i = 0; i < bytes.size();) {
    const size_t length = utf8_length(bytes, i);
    if (length == 0)
      append_utf8(text, kReplacement);
    else
      text += bytes.substr(i, length);
    i += std::max<size_t>(length, 1);
  }
  return text;
}

Result<std::string> utf8_of_file(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xff\xfe\0\0"sv) || bytes.starts_with("\0\0\xfe\xff"sv)) return unreadable("the file is in UTF-32");
  std::string text;
  if (bytes.starts_with("\xff\xfe"sv) || bytes.starts_with("\xfe\xff"sv)) {
    if (append_utf16(bytes.substr(2), bytes.front() == '\xff', text) != bytes.size() - 2)
      return unreadable("the file begins like UTF-16, and is damaged");
  } else {
    if (bytes.starts_with("\xef\xbb\xbf"sv)) bytes.remove_prefix(3);
    if (is_utf8(bytes))
      text = bytes;
    else
      for (size_t i = 0; i < bytes.size(); ++i) append_utf8(text, byte_at(bytes, i));
  }
  if (text.find('\0') != std::string::npos) return unreadable("the file has zero bytes, as after a crash, or in UTF-16 without a byte order mark");
  return text;
}

}  // namespace quokka
