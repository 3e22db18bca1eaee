// The rule for the disk space of a recall, which the brokers and `quokka remote recall` share.
#pragma once

#include <cstdint>
#include <string_view>

namespace quokka {

// Uploads pause during a recall, so producers need the rest of the disk.
inline constexpr int64_t kRecallFreePercentMin = 10;

// A replica's error begins with this text if its records do not fit. The tool then cancels the
// recall.
inline constexpr std::string_view kRecallDoesNotFit = "the recall does not fit";

}  // namespace quokka
