// Compares the sequence numbers of an idempotent producer. PURE.
#pragma once

#include <cstdint>

namespace quokka {

// Sequence numbers wrap at 2^31, so a later one is less than half of that range ahead.
inline bool is_later_sequence(int32_t sequence, int32_t other) {
  const uint32_t ahead =
      (static_cast<uint32_t>(sequence) - static_cast<uint32_t>(other)) & 0x7fffffffU;
  return ahead != 0 && ahead < 0x40000000U;
}

// Returns true if at least one sequence number lies between `last` and `sequence`. `last` is -1
// before the first batch of an epoch.
inline bool skips_sequence(int32_t last, int32_t sequence) {
  const auto next = static_cast<int32_t>((static_cast<uint32_t>(last) + 1) & 0x7fffffffU);
  return is_later_sequence(sequence, next);
}

}  // namespace quokka
