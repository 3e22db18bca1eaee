// Sizes, durations and points in time as text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/time.h"

namespace quokka {

enum class SizeForm {
  whole,    // "512 bytes", "20 KiB", "3000 MiB", "12 GiB"
  decimal,  // "512 B", "1.5 KiB", "2.9 GiB"
};
std::string size_text(int64_t bytes, SizeForm form = SizeForm::whole);

// "45 s", "12 min", "5 h", "3 days".
std::string duration_text(Duration duration);

// The time in UTC, by default as "2026-11-21T11:50:00Z". `format` has the syntax of strftime.
std::string time_text(WallTime time, const char* format = "%Y-%m-%dT%H:%M:%SZ");

// Parses an ISO 8601 duration in any letter case, as Java's Duration.parse does:
//   duration := [sign] "P" [number "D"] ["T" [number "H"] [number "M"] [number [fraction] "S"]]
// Each number may have a sign, and is at most `number_max`, which must not exceed 10^11.
std::optional<int64_t> iso_duration_ms(std::string_view text, int64_t number_max);

}  // namespace quokka
