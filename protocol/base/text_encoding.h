// The text of files that people edit, whatever their editor saves: as UTF-8.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace quokka {

// The length of the character that begins at `i`; 0 if there is none in UTF-8.
size_t utf8_length(std::string_view bytes, size_t i);

void append_utf8(std::string& out, uint32_t code_point);

// What bytes from a client say as text: U+FFFD stands for those that are no UTF-8.
std::string readable_utf8(std::string_view bytes);

// Without a byte order mark. UTF-16 is recognized by its mark; bytes without a mark that are no UTF-8 are ISO-8859-1, as Java reads properties files.
// INVALID_CONFIG names the encoding that cannot be read, or the damage.
Result<std::string> utf8_of_file(std::string_view bytes);

}  // namespace quokka
