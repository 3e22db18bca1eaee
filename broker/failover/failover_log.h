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

// It also offers the current accusations to Insight, as an AccusedHolder. FailoverSubsystem owns it
// and calls it on the coordination loop.
class FailoverLog {
 public:
  explicit FailoverLog(NodeContext& context);

  void on_own_reports(const std::vector<FailureReport>& before,
                      const std::vector<FailureReport>& now);
  void on_accusations(const Accusations& before, const Accusations& now);
  void on_probations(std::map<BrokerId, Probation::Term> terms);
  // On the controller.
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
