// UTF-8 and UTF-16: code points, Java's view of a string, and the files that people edit.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace quokka {

// The length of the character that begins at `i`; 0 if there is none in UTF-8.
size_t utf8_length(std::string_view bytes, size_t i);

void append_utf8(std::string& out, uint32_t code_point);

// Removes the first character from `text`, which must not be empty. It does not validate: a byte
// that cannot begin a sequence, or whose sequence is truncated, is returned as it is.
uint32_t take_code_point(std::string_view& text);

// Appends UTF-16 as UTF-8, up to the first character that is incomplete or invalid. Returns the
// number of bytes that it has converted.
size_t append_utf16(std::string_view bytes, bool is_little_endian, std::string& out);

// Java's String.length and String.hashCode, which work on UTF-16 units. The hash selects the
// coordinator of a group, so it must never change, not even for invalid UTF-8.
size_t utf16_length(std::string_view utf8);
int32_t java_hash(std::string_view utf8);

// What bytes from a client say as text: U+FFFD stands for those that are no UTF-8.
std::string readable_utf8(std::string_view bytes);

// Without a byte order mark. UTF-16 is recognized by its mark; bytes without a mark that are no UTF-8 are ISO-8859-1, as Java reads properties files.
// INVALID_CONFIG names the encoding that cannot be read, or the damage.
Result<std::string> utf8_of_file(std::string_view bytes);

}  // namespace quokka
