// Shorthands with which the rules of `quokka preflight` state their findings. PURE.
#pragma once

#include <string>
#include <utility>

#include "coord/causes/problem.h"

namespace quokka::preflight_tool {

// The take-over or the way back would fail.
inline Problem error(std::string kind, std::string subject, std::string cause,
                     std::string advice = {}) {
  return {std::move(kind), Severity::error,  std::move(subject),
          std::nullopt,    std::move(cause), std::move(advice)};
}

// It would work, but at a cost that the operator must know.
inline Problem warning(std::string kind, std::string subject, std::string cause,
                       std::string advice = {}) {
  return {std::move(kind), Severity::warning, std::move(subject),
          std::nullopt,    std::move(cause),  std::move(advice)};
}

inline Problem notice(std::string kind, std::string subject, std::string cause,
                      std::string advice = {}) {
  return {std::move(kind), Severity::notice, std::move(subject),
          std::nullopt,    std::move(cause), std::move(advice)};
}

inline std::string subject_of(BrokerId id) { return "broker " + std::to_string(id.value); }

}  // namespace quokka::preflight_tool
