#include "broker/dashboard/query_values.h"

#include <algorithm>

#include "broker/dashboard/dashboard.h"
#include "coord/znodes/config.h"
#include "protocol/base/text_parts.h"

namespace quokka {

std::optional<std::string> value_in(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    const size_t end = query.find('&');
    const std::string_view part = query.substr(0, end);
    query.remove_prefix(end == std::string_view::npos ? query.size() : end + 1);
    if (const size_t equals = part.find('=');
        part.substr(0, equals) == name && equals != std::string_view::npos)
      return znodes::desanitize(part.substr(equals + 1));
  }
  return std::nullopt;
}

size_t rows_in(std::string_view query) {
  const auto asked = number_in<size_t>(value_in(query, "limit").value_or(""));
  return std::min(asked.value_or(Dashboard::kRowsShown), Dashboard::kRowsMax);
}

}  // namespace quokka
