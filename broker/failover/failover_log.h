// Reports suspicions and failovers in the log, in metrics, and as findings for `quokka explain`.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/controller/leader_changes.h"
#include "coord/failover/accusations.h"
#include "coord/failover/probation.h"

namespace quokka {

// FailoverSubsystem owns it and calls it on the coordination loop.
class FailoverLog {
 public:
  explicit FailoverLog(NodeContext& context);

  void on_own_reports(const std::vector<FailureReport>& before,
                      const std::vector<FailureReport>& now);
  void on_accusations(const Accusations& before, const Accusations& now);
  // On the controller.
  void on_moved(const MovedWorkBySuspect& moved, const Accusations& accusations);

  // The failovers that this broker has performed as the controller in the last hour.
  Problems recent_failovers() const;
  // The current accusations and probations, which every broker knows.
  Problems suspicions(const Accusations& accusations, const Probation& probation) const;

 private:
  struct Failover {
    BrokerId broker;
    MonoTime since;  // the beginning of the failure
    std::string cause;
    MovedWork moved{};
    Duration took{};
  };

  WallTime wall_time_of(MonoTime time) const;
  static std::string describe(const Failover& failover);

  NodeContext& context_;
  std::deque<Failover> failovers_;
};

}  // namespace quokka
