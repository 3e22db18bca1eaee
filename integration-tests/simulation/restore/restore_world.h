// One run of a small cluster whose ZooKeeper is restored from a backup, from one seed. Logs are
// checked only when the cluster is at rest, so that thousands of seeds are affordable.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/base/loop.h"

namespace quokka::simulation {

struct RestoreRunSettings {
  uint64_t seed = 1;   // In every fifth seed, ZooKeeper fails but keeps its data.
  bool trace = false;  // to standard output
};

struct RestoreCounts {
  uint64_t acknowledged = 0, restores = 0, tool_runs = 0, topic_conflicts = 0;
  uint64_t noticed = 0, diverged = 0;  // seeds

  RestoreCounts& operator+=(const RestoreCounts& other);
  std::string str() const;
};

struct RestoreRunReport {
  std::optional<std::string> violation;
  uint64_t events = 0, fingerprint = 0;
  Duration simulated;
  RestoreCounts counts;
};

RestoreRunReport run_restore_seed(const RestoreRunSettings& settings);

}  // namespace quokka::simulation
