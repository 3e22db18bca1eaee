// Formats times in the user's time zone.
#pragma once

#include <cstdio>
#include <ctime>
#include <string>

#include "protocol/base/time.h"

namespace quokka {

// `format` has the syntax of strftime.
inline std::string local_time(WallTime time, const char* format) {
  const std::time_t seconds = time.ms / 1000;
  std::tm local{};
  ::localtime_r(&seconds, &local);
  char text[64];
  return {text, std::strftime(text, sizeof text, format, &local)};
}

// Returns, for example, "2024-05-01 17:30:00,123" with the separator ','.
inline std::string local_time_with_millis(WallTime time, char separator) {
  char millis[8];
  std::snprintf(millis, sizeof millis, "%c%03d", separator, static_cast<int>(time.ms % 1000));
  return local_time(time, "%Y-%m-%d %H:%M:%S") + millis;
}

}  // namespace quokka
