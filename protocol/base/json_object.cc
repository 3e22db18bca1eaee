#include "protocol/base/json_object.h"

#include <boost/json/parse.hpp>
#include <utility>

namespace quokka {

std::optional<boost::json::object> parse_json_object(std::string_view text) {
  boost::system::error_code failure;
  boost::json::value parsed = boost::json::parse(text, failure);
  if (failure || !parsed.is_object()) return std::nullopt;
  return std::move(parsed.get_object());
}

std::string text_in(const boost::json::object& from, std::string_view name) {
  const boost::json::value* const found = from.if_contains(name);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

}  // namespace quokka
