// Problems for people who read them in a terminal or a browser. PURE.
#pragma once

#include <string>

#include "coord/causes/problem.h"

namespace quokka {

//   ERROR orders-3 (under-min-isr) since 2026-11-21T11:50:00Z, 5 min
//     Producers with acks=all are refused: ...
//     What to do: Start broker 2.
// Troubles with the same cause and advice are one entry that names what they are about. Names may
// come from clients: control characters in them are written as escapes.
std::string text_of(const Problems& problems, WallTime now);

}  // namespace quokka
