#include "tools/commands/preflight/release_number.h"

#include "protocol/base/text_parts.h"

namespace quokka::preflight_tool {

std::string KafkaRelease::str() const {
  return std::to_string(major_version) + "." + std::to_string(minor_version);
}

std::optional<KafkaRelease> parse_release(std::string_view text) {
  text = trimmed(text);
  const size_t dot = text.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string_view rest = text.substr(dot + 1);
  const auto first = number_in<uint16_t>(text.substr(0, dot));
  const auto second = number_in<uint16_t>(rest.substr(0, rest.find_first_of(".-")));
  if (!first || !second) return std::nullopt;
  return KafkaRelease{*first, *second};
}

}  // namespace quokka::preflight_tool
