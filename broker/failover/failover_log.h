// Reports suspicions and failovers in the log, in metrics, and as findings for `quokka explain`.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "broker/subsystem/accused_holder.h"
#include "broker/subsystem/node_context.h"
#include "coord/controller/leader_changes.h"
#include "coord/failover/accusations.h"
#include "coord/failover/probation.h"

namespace quokka {

// Logs each change of the reports, suspicions and probations, updates their metrics, and remembers
// recent failovers. It also provides the AccusedHolder from which Insight reads the current
// accusations. FailoverSubsystem owns it and calls it on the coordination loop.
class FailoverLog {
 public:
  explicit FailoverLog(NodeContext& context);

  void on_own_reports(const std::vector<FailureReport>& before,
                      const std::vector<FailureReport>& now);
  void on_accusations(const Accusations& before, const Accusations& now);
  void on_cuts(const Cuts& cuts);
  void on_probations(std::map<BrokerId, Probation::Term> terms);
  // Only the controller calls it, after it has moved work away from suspects.
  void on_moved(const MovedWorkBySuspect& moved, const Accusations& accusations);

  // The failovers that this broker has performed as the controller in the last hour.
  Problems recent_failovers() const;
  // The current accusations and probations, which every broker knows. See explain_suspicions().
  Problems suspicions(const Accusations& accusations, const Question& question,
                      const Problems& found) const;

 private:
  struct Failover {
    BrokerId broker;
    MonoTime since;  // the beginning of the failure
    std::string cause;
    MovedWork moved{};
    Duration took{};
  };

  void log_end_of_suspicion(BrokerId id, const Accusation& accusation) const;
  static std::string figures_of(const Failover& failover);

  NodeContext& context_;
  AccusedHolder accused_;
  std::map<BrokerId, Probation::Term> probations_;
  std::deque<Failover> failovers_;
};

}  // namespace quokka
