// Formats problems as text for a terminal or a browser. PURE.
#pragma once

#include <string>

#include "coord/causes/problem.h"

namespace quokka {

// Each entry looks like this:
//   ERROR orders-3 (under-min-isr) since 2026-11-21T11:50:00Z, 5 min
//     Producers with acks=all are refused: ...
//     What to do: Start broker 2.
// Problems with the same cause and advice are merged into one entry that lists their subjects.
// Control characters are escaped, because names may come from clients.
std::string text_of(const Problems& problems, WallTime now);

}  // namespace quokka
