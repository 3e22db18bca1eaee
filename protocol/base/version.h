// The version and commit of this build, as the programs, the log, the dashboard, the metrics and
// the packages show them.
#pragma once

#include <string>

namespace quokka {

// A semantic version. The Makefile reads this line to name the packages.
inline constexpr const char* kVersion = "0.5.0";

// The abbreviated commit, or "unknown" outside a git clone. The Makefile generates its definition,
// so that a new commit recompiles nothing else.
extern const char* const kCommit;
// It is true only for VARIANT=shipped, which is fully optimized and hardened.
extern const bool kIsProductionBuild;

// "Quokka 0.4.0, commit 61bf79a"
inline std::string version_text() {
  return std::string("Quokka ") + kVersion + ", commit " + kCommit +
         (kIsProductionBuild ? "" : ", development build, not for production");
}

}  // namespace quokka
