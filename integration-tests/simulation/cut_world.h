// Checks the promise of docs/guides/failover.md under random graphs of network cuts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/base/time.h"

namespace quokka::simulation {

struct CutCounts {
  uint64_t promises = 0;  // one for each partition that had to take writes in a graph
  Duration longest_outage;

  CutCounts& operator+=(const CutCounts& other);
  std::string str() const;
};

struct CutReport {
  CutCounts counts;
  std::optional<std::string> violation;
  uint64_t fingerprint = 0, events = 0;
  Duration simulated;
};

// Cuts links among 3 to 6 brokers and ZooKeeper, kills or freezes some brokers, and later replaces
// the cuts between brokers with others. A partition with enough in-sync replicas that reach each
// other and ZooKeeper must take writes within 10 seconds, and then keep its leader.
CutReport run_cut_seed(uint64_t seed, bool trace = false);

}  // namespace quokka::simulation
