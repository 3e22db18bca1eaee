#include "broker/dashboard/page_format.h"

#include <algorithm>
#include <utility>

#include "coord/znodes/config.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {

void PageQuery::reject(std::string_view name, const std::string& reason) {
  if (error_.empty()) error_ = "The parameter " + std::string(name) + " " + reason + ".";
}

std::optional<std::string> PageQuery::text(std::string_view name) {
  for (std::string_view left = query_; !left.empty();) {
    const std::string_view part = left.substr(0, left.find('&'));
    left.remove_prefix(std::min(left.size(), part.size() + 1));
    if (part.find('=') != name.size() || !part.starts_with(name)) continue;
    std::optional<std::string> value = znodes::desanitize(part.substr(name.size() + 1));
    if (!value) reject(name, "has an invalid percent-encoding");
    return value;
  }
  return std::nullopt;
}

std::string PageQuery::required_text(std::string_view name) {
  std::string value = text(name).value_or("");
  if (value.empty()) reject(name, "is missing");
  return value;
}

std::optional<int64_t> PageQuery::number(std::string_view name, int64_t max) {
  const std::string digits = text(name).value_or("");
  if (digits.empty()) return std::nullopt;
  const std::optional<int64_t> value = number_in(trimmed(digits));
  if (value && *value >= 0 && *value <= max) return value;
  reject(name, "must be a whole number from 0 to " + std::to_string(max));
  return std::nullopt;
}

int32_t PageQuery::required_id(std::string_view name) {
  const std::optional<int64_t> value = number(name, INT32_MAX);
  if (!value) reject(name, "is missing");
  return static_cast<int32_t>(value.value_or(0));
}

size_t PageQuery::limit(size_t fallback, size_t max) {
  const std::optional<int64_t> value = number("limit");
  return value ? std::min(static_cast<size_t>(*value), max) : fallback;
}

AdminAnswer json_page(std::string body) { return {200, "application/json", std::move(body)}; }

AdminAnswer error_page(int status, const std::string& sentence) {
  return {status, "text/plain; charset=utf-8", escape_controls(sentence) + "\n"};
}

}  // namespace quokka
