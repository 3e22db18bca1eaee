// Makes many calls of ShareStateStore without flooding the share coordinators.
#pragma once

#include <cstddef>
#include <vector>

#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

inline constexpr size_t kStateCallsInFlightMax = 256;

// Starts call number `index`. It reports its result once, on any thread.
using StartStateCall = Function<void(size_t index, Function<void(Status)> done)>;

// Runs `count` calls. After a failure it starts no further call, and the remaining ones get the
// same error, because each could take as long as the store's timeout. The caller, `start` and
// `done` run on `loop`. `done` gets one result for each call, and never runs before this returns.
void run_state_calls(Loop& loop, size_t count, StartStateCall start,
                     Function<void(std::vector<Status>)> done);

}  // namespace quokka
