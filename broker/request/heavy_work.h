// Where handlers run work that would occupy their event loop for more than a few milliseconds.
#pragma once

#include "protocol/base/loop.h"

namespace quokka {

// A connection has at most one task in the pool, because its next request waits for the result.
// The RequestSubsystem owns it, and any thread may use it.
struct HeavyWork {
  Pool* pool = nullptr;  // Without one, the work stays on the loop.
};

}  // namespace quokka
