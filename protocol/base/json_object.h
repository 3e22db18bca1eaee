// Reads JSON objects with Boost.JSON. Its headers are slow to compile, so only sources include
// them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace boost::json {
class array;
class object;
class value;
}  // namespace boost::json

namespace quokka {

// Accepts any bytes. Returns nullopt unless they are one JSON object of at most 32 levels.
std::optional<boost::json::object> parse_json_object(std::string_view text);

// Returns the string member `name`, or "" if there is none.
std::string text_in(const boost::json::object& from, std::string_view name);

}  // namespace quokka
