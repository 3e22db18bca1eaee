// Where handlers run work that would occupy their event loop for more than a few milliseconds.
#pragma once

#include "protocol/base/loop.h"

namespace quokka {

// A connection has at most one task in the pools, because its next request waits for the result.
// The RequestSubsystem owns it, and any thread may use it.
struct HeavyWork {
  // Without a pool, the work stays on the loop. There are two, so that writes never wait for
  // metadata.
  Pool* validation = nullptr;
  Pool* metadata = nullptr;
};

}  // namespace quokka
