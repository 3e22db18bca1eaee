#include "broker/log/batch_place.h"

#include <bit>

#include "protocol/base/guard.h"

namespace quokka {

namespace {

// Without overflow, whatever the offsets are.
bool fits_between(const BatchView& batch, Offset from, Offset to) {
  return static_cast<uint64_t>(to.value) - static_cast<uint64_t>(from.value) == static_cast<uint64_t>(batch.last_offset_delta()) + 1;
}

}  // namespace

bool looks_like_flipped_bit(Offset base, Offset due) {
  return std::has_single_bit(static_cast<uint64_t>(base.value ^ due.value));
}

BatchPlacement place_batch(const BatchView& batch, const BatchSurroundings& around) {
  constexpr std::string_view goes_back = "its offset goes back";
  const Offset base = batch.base_offset();
  if (!batch.is_v2()) return {base, batch.last_offset() < around.due ? goes_back : ""};
  if (base == around.due) return {base, ""};
  if (guard_on("F29 c") && around.following && fits_between(batch, around.due, *around.following)) return {around.due, ""};
  if (guard_on("F29 b") && !around.following && !around.may_have_gaps && looks_like_flipped_bit(base, around.due)) return {around.due, ""};
  return {base, base < around.due || batch.last_offset() < base ? goes_back : ""};
}

}  // namespace quokka
