#include "broker/config/allowed_values.h"

#include <array>
#include <charconv>
#include <cmath>

#include "protocol/base/text_parts.h"

namespace quokka {

std::string bound_text(double bound) {
  if (std::isinf(bound)) return {};
  std::array<char, 32> text{};
  const auto written = std::to_chars(text.data(), text.data() + text.size(), bound, std::chars_format::fixed);
  return {text.data(), written.ptr};
}

std::string AllowedValues::str() const {
  switch (kind) {
    case Kind::any:
      return {};
    case Kind::range:
      return "[" + bound_text(low) + ".." + bound_text(high) + "]" + (or_value ? " or " + bound_text(*or_value) : "");
    case Kind::words:
      return "[" + joined(words, ", ") + "]";
    case Kind::words_in_any_case:
      return "(case insensitive) [" + joined(words, ", ") + "]";
    case Kind::not_empty:
      return "non-empty string";
    case Kind::protocol_version:
      return "any IBP version";
    case Kind::throttled_replicas:
      return "list of int:int, or *";
  }
  return {};
}

}  // namespace quokka
