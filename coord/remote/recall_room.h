// The rule for the disk space of a recall. The brokers apply it, and `quokka remote recall` reports
// their errors.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace quokka {

// Returns the space that a recall must leave free for producers, because uploads pause meanwhile.
// The recall is cancelled when they have used half of it. The log directory's reserve bounds it, so
// that a large disk does not keep terabytes, and so that an operator can change it.
inline int64_t recall_room_bytes(int64_t total_bytes, int64_t reserve_bytes) {
  if (reserve_bytes == 0) return total_bytes / 10;
  const int64_t reserve = std::min(reserve_bytes, INT64_MAX / 4);
  return std::clamp(total_bytes / 10, 2 * reserve, 4 * reserve);
}

// A replica's error begins with this text if its records do not fit. That cancels the recall too.
inline constexpr std::string_view kRecallDoesNotFit = "the recall does not fit";

}  // namespace quokka
