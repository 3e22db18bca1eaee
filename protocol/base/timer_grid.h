// Lets periodic timers expire together. Waking a thread costs more than most of these timers do,
// so an idle broker's CPU time depends mostly on the number of different instants.
#pragma once

#include "protocol/base/time.h"

namespace quokka {

// It equals the default interval of the heartbeats, which wake every thread anyway.
inline constexpr Duration kTimerGrid = Duration::millis(250);

// Returns the first multiple of `period` after `now`.
inline MonoTime next_multiple(MonoTime now, Duration period) {
  return {(now.us / period.us + 1) * period.us};
}

// Returns the last point of the grid that is not after `time`.
inline MonoTime on_grid(MonoTime time) { return {time.us - time.us % kTimerGrid.us}; }

// Returns the time for a timer with this delay. A delay below twice the grid is kept exactly.
inline MonoTime on_grid(MonoTime now, Duration delay) {
  return delay.us < 2 * kTimerGrid.us ? now + delay : on_grid(now + delay);
}

}  // namespace quokka
