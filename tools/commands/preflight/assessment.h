// Applies all rules of `quokka preflight` to the facts, and reaches the verdict. PURE.
#pragma once

#include <vector>

#include "tools/commands/preflight/steps.h"

namespace quokka::preflight_tool {

// The values are the exit statuses of the tool.
enum class Verdict : uint8_t {
  ready = 0,       // there may be warnings
  blocked = 1,     // there are errors
  incomplete = 2,  // there are no errors, but a check could not be made
};

struct Assessment {
  Verdict verdict = Verdict::ready;
  Route route;
  Problems problems;  // the worst first
  std::vector<Step> steps;
};

Assessment assess(const Facts& facts, const Intent& intent);

}  // namespace quokka::preflight_tool
