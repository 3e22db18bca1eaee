// Where handlers run work that would occupy their event loop for more than a few milliseconds.
#pragma once

#include "protocol/base/loop.h"

namespace quokka {

// A connection has at most one task in the pools, because its next request waits for the result.
// The RequestSubsystem owns it, and any thread may use it.
struct HeavyWork {
  // Without `validation` or `metadata`, that work stays on the loop. The pools are separate, so
  // that large writes never wait behind a storm of small requests that are expensive.
  Pool* validation = nullptr;
  Pool* metadata = nullptr;
  // It validates small batches that decompress to a large size, and is set if `validation` is.
  Pool* expansion = nullptr;
  // It converts records for old consumers. Without it, that work stays on the loop.
  Pool* conversion = nullptr;
};

}  // namespace quokka
