// What a configuration key allows besides its type, as data. The check of a value, the error about a wrong one and the reference page are made from
// it.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quokka {

struct AllowedValues {
  enum class Kind : uint8_t {
    any,
    range,  // low <= value <= high, or value == or_value
    words,  // one of `words`; each entry of a list
    words_in_any_case,
    not_empty,
    protocol_version,    // "3.9" or "3.9-IV0"
    throttled_replicas,  // partition:broker, separated by commas, or *
  };

  Kind kind = Kind::any;
  double low = -std::numeric_limits<double>::infinity();
  double high = std::numeric_limits<double>::infinity();
  std::optional<double> or_value = {};
  std::span<const std::string_view> words = {};

  constexpr AllowedValues or_equal(double value) const {
    AllowedValues changed = *this;
    changed.or_value = value;
    return changed;
  }
  constexpr AllowedValues in_any_case() const {
    AllowedValues changed = *this;
    changed.kind = Kind::words_in_any_case;
    return changed;
  }

  // In the notation of Kafka's documentation: "[1..]", "[1..9] or -1", "[compact, delete]"; "" if any value is allowed.
  std::string str() const;
};

// "1048576", "0.5"; "" for infinity.
std::string bound_text(double bound);

}  // namespace quokka
