#include "broker/log/log_offsets.h"

#include <algorithm>
#include <utility>

#include "protocol/base/guard.h"

namespace quokka {

Offset LogOffsets::last_stable_offset() const {
  const auto unstable = producers_.first_unstable_offset(high_watermark_);
  if (!guard_on("A7 a") || !unstable) return high_watermark_;
  return std::min(high_watermark_, std::max(*unstable, log_start_));
}

void LogOffsets::set_high_watermark(Offset high_watermark) {
  store_high_watermark(
      std::clamp(high_watermark, log_start_, std::max(log_start_, local_.end_offset())));
  producers_.on_high_watermark(high_watermark_);
}

Status LogOffsets::raise_log_start(Offset offset) {
  if (offset > high_watermark_)
    return Error{ErrorCode::OFFSET_OUT_OF_RANGE,
                 "the log start offset of " + files_.partition().str() +
                     " cannot pass its high watermark " + std::to_string(high_watermark_.value) +
                     " to " + std::to_string(offset.value)};
  if (offset <= log_start_) return {};
  log_start_ = offset;
  epochs_.truncate_from_start(offset);
  producers_.on_log_start(offset);
  return {};
}

void LogOffsets::on_deleted_below(Offset first_kept) {
  if (first_kept <= log_start_) return;
  log_start_ = first_kept;
  epochs_.truncate_from_start(log_start_);
  if (!guard_on("H45")) producers_.clear();
  producers_.on_log_start(log_start_);
}

void LogOffsets::on_truncated(Offset end) {
  log_start_ = std::min(log_start_, end);
  store_high_watermark(std::min(high_watermark_, end));
}

void LogOffsets::on_restarted_at(Offset offset) {
  log_start_ = offset;
  if (guard_on("H20 a")) store_high_watermark(offset);
}

void LogOffsets::take_over(const LogOffsets& original) {
  log_start_ = original.log_start_;
  store_high_watermark(original.high_watermark_);
}

void LogOffsets::store_high_watermark(Offset offset) {
  if (std::exchange(high_watermark_, offset) != offset) files_.health()->on_high_watermark_change();
}

}  // namespace quokka
