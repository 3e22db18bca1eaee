// Reads the parameters in the query of a page.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quokka {

// Decodes a query parameter, such as "b c" from "a=1&name=b%20c". Returns nullopt if it is missing
// or its percent-encoding is invalid.
std::optional<std::string> value_in(std::string_view query, std::string_view name);

// The parameter `limit`, with Dashboard's default and maximum.
size_t rows_in(std::string_view query);

}  // namespace quokka
