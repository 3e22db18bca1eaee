// The rule for the disk space of a recall, which the brokers and `quokka remote recall` share.
#pragma once

#include <cstdint>
#include <string_view>

namespace quokka {

// Uploads pause during a recall, so producers need the rest of the disk.
inline constexpr int64_t kRecallFreePercentMin = 10;

// A recall that has begun is cancelled when producers have used half of that.
inline bool is_too_full_for_recall(int64_t free_bytes, int64_t total_bytes) {
  return total_bytes > 0 && free_bytes < total_bytes / 200 * kRecallFreePercentMin;
}

// A replica's error begins with this text if its records do not fit. That cancels the recall too.
inline constexpr std::string_view kRecallDoesNotFit = "the recall does not fit";

}  // namespace quokka
