// Describes accusations and probations for the log and for `quokka explain`. PURE.
#pragma once

#include <map>
#include <string>

#include "coord/causes/problem.h"
#include "coord/causes/suspect_causes.h"
#include "coord/failover/accusations.h"
#include "coord/failover/probation.h"

namespace quokka {

AccusedBrokers accused_in(const Accusations& accusations);
// Returns a text that names the witnesses, their evidence and the consequence. It has no final
// period.
std::string accusation_text(BrokerId id, const Accusation& accusation);

struct FailoverFacts {
  const ClusterView& view;
  const Accusations& accusations;
  std::map<BrokerId, Probation::Term> probations;
  bool is_on = true;  // quokka.failover.silence.ms is not -1
  MonoTime now;
  WallTime wall_now;
};

// Returns the findings about accusations and probations. `found` has the findings of all brokers so
// far. A cluster without fast failover is not a problem in itself, so the result says why fast
// failover is unavailable only for a broker that `found` shows to be silent.
Problems explain_suspicions(const FailoverFacts& facts, const Question& question,
                            const Problems& found);

}  // namespace quokka
