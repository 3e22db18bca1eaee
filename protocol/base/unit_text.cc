#include "protocol/base/unit_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// Removes the first character of `text` if it is one of `wanted`.
bool take_one_of(std::string_view& text, std::string_view wanted) {
  if (text.empty() || !wanted.contains(text.front())) return false;
  text.remove_prefix(1);
  return true;
}

int64_t take_sign(std::string_view& text) {
  const bool is_negative = text.starts_with('-');
  take_one_of(text, "+-");
  return is_negative ? -1 : 1;
}

std::string_view take_digit_run(std::string_view& text) {
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
  text.remove_prefix(digits.size());
  return digits;
}

}  // namespace

std::string size_text(int64_t bytes, SizeForm form) {
  constexpr std::array<std::string_view, 7> kUnits{"bytes", "KiB", "MiB", "GiB",
                                                   "TiB",   "PiB", "EiB"};
  size_t unit = 0;
  if (form == SizeForm::whole) {
    for (; bytes >= (10 << 10) && kUnits.at(unit) != "GiB"; ++unit) bytes >>= 10;
    return fmt::format("{} {}", bytes, kUnits.at(unit));
  }
  auto value = static_cast<double>(bytes);
  for (; value >= 1023.95; ++unit) value /= 1024;  // a larger value would be rounded to 1024.0
  return unit == 0 ? fmt::format("{} B", bytes) : fmt::format("{:.1f} {}", value, kUnits.at(unit));
}

std::string duration_text(Duration duration) {
  const int64_t seconds = std::max<int64_t>(duration.to_millis() / 1000, 0);
  constexpr int64_t minute = 60, hour = 60 * minute, day = 24 * hour;
  if (seconds < 2 * minute) return std::to_string(seconds) + " s";
  if (seconds < 2 * hour) return std::to_string(seconds / minute) + " min";
  if (seconds < 2 * day) return std::to_string(seconds / hour) + " h";
  return std::to_string(seconds / day) + " days";
}

std::string time_text(WallTime time, const char* format) {
  const std::time_t seconds = time.ms / 1000;
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  char text[64];
  return {text, std::strftime(text, sizeof text, format, &utc)};
}

std::optional<int64_t> iso_duration_ms(std::string_view text, int64_t number_max) {
  const int64_t total_sign = take_sign(text);
  if (!take_one_of(text, "Pp") || text.empty()) return std::nullopt;
  int64_t total_ms = 0;
  // Leaves `text` unchanged unless it begins with a valid number of this unit.
  const auto take_part = [&](std::string_view unit, int64_t unit_ms) {
    std::string_view rest = text;
    const int64_t sign = take_sign(rest);
    const std::optional<int64_t> number = number_in(take_digit_run(rest));
    std::string millis(unit == "Ss" && take_one_of(rest, ".,") ? take_digit_run(rest) : "");
    millis.resize(3, '0');
    if (!number || *number > number_max || !take_one_of(rest, unit)) return;
    total_ms += sign * (*number * unit_ms + number_in(millis).value_or(0));
    text = rest;
  };
  take_part("Dd", 86'400'000);
  if (text.size() > 1 && take_one_of(text, "Tt")) {
    take_part("Hh", 3'600'000);
    take_part("Mm", 60'000);
    take_part("Ss", 1'000);
  }
  return text.empty() ? std::optional(total_sign * total_ms) : std::nullopt;
}

}  // namespace quokka
