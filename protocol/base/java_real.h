// Formats and parses floating-point numbers as Java does, because Kafka stores configs and quotas
// in that format.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quokka {

// Returns, for example, 0.5, 100.0, 1.0E7, NaN or Infinity.
std::string java_real(double value);
// Accepts surrounding whitespace and a trailing f or d. Returns nullopt unless the whole text is a
// number.
std::optional<double> parse_java_real(std::string_view text);

}  // namespace quokka
