// One run of two linked clusters, from one seed. An operator creates, pauses, resumes and alters a
// link, promotes it or fails over, reverses it, and promotes it back. Faults occur during each
// command, and some commands are interrupted and run again. link_observer.h has the invariants.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "protocol/base/loop.h"

namespace quokka::simulation {

struct LinkRunSettings {
  uint64_t seed = 1;   // An odd seed fails over, and an even one promotes.
  bool trace = false;  // to standard output
  bool has_faults = true;
  // After each promotion, the link's znode is put back to its earlier states, as by the restore of
  // a backup. That happens while the brokers run, and while all of them are down.
  bool restores = false;
};

using Tally = std::map<std::string, uint64_t>;

struct LinkCounts {
  uint64_t faults = 0, interrupted_commands = 0, failed_commands = 0, restores = 0;
  uint64_t acknowledged = 0, rejected_by_mirrors = 0, committed_transactions = 0;
  uint64_t mirrored_batches = 0, forced_aborts = 0, stray_batches = 0;
  Tally of_sites;  // the events and checks of site_world.h

  LinkCounts& operator+=(const LinkCounts& other);
  std::string str() const;
};

struct LinkRunReport {
  std::optional<std::string> violation;
  uint64_t events = 0, fingerprint = 0;
  Duration simulated;
  LinkCounts counts;
};

LinkRunReport run_link_seed(const LinkRunSettings& settings);

}  // namespace quokka::simulation
