// How often each error code occurs in one message.
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/base/error_code.h"

namespace quokka {

// The writer fills it while it encodes, so that metrics need no further pass over a response. A
// message without errors allocates nothing.
struct ErrorCounts {
  struct Entry {
    ErrorCode code;
    uint32_t count;
  };

  void add(ErrorCode code) {
    if (code == ErrorCode::NONE) {
      ++none;
      return;
    }
    for (Entry& each : errors) {
      if (each.code != code) continue;
      ++each.count;
      return;
    }
    errors.push_back({code, 1});
  }

  uint32_t none = 0;
  std::vector<Entry> errors;  // one entry for each other code
};

}  // namespace quokka
