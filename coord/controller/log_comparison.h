// Chooses the leader of a partition whose whole ISR has failed, from the logs that its live
// replicas have reported. PURE.
#pragma once

#include <optional>
#include <vector>

#include "coord/controller/election.h"

namespace quokka {

// A "holder" is a member of the ISR or the ELR. It has every committed record unless its own disk
// has lost some. LogInquiries creates a comparison for each decision.
class LogComparison {
 public:
  // The comparison borrows `state`, `replicas` and `logs`. Only the logs of `online` count.
  LogComparison(const LeaderAndIsr& state, const Replicas& replicas, const Replicas& online,
                const ReplicaLogs& logs);

  const Replicas& holders() const { return holders_; }
  // The online replicas that have responded, in the order of the assignment.
  const Replicas& responders() const { return responders_; }
  bool has_intact_holder() const;
  // Also true for an ISR member that cannot report its integrity, which Kafka would elect, unless
  // it is a Kafka broker that has restarted after a failure.
  bool has_trusted_holder() const;
  // True if no absent replica is needed: winner() has every committed record, provided that fewer
  // than min.insync.replicas replicas have lost data.
  bool is_conclusive() const;
  // The replica with the most complete log, or nullopt if there are no responders.
  std::optional<BrokerId> winner() const;
  // The state in which winner() leads. The election is unclean unless is_conclusive().
  std::optional<LeaderAndIsr> elect() const;

 private:
  // ends_before() compares an empty log by its end offset alone, but later leaders may have reused
  // offsets. True if that could let this responder beat a log of a later epoch.
  bool may_be_outdated(BrokerId id) const;
  // True if all holders have lost their logs, and expired records leave it open whether a log that
  // ends after the winner's is older.
  bool may_reuse_offsets() const;
  std::optional<BrokerId> longest_of(const Replicas& replicas) const;
  // The responders among `replicas` whose log end offset is unknown.
  Replicas unmeasured_of(const Replicas& replicas) const;

  const LeaderAndIsr& state_;
  const Replicas& replicas_;
  const ReplicaLogs& logs_;
  Replicas responders_;
  Replicas holders_;
  const ReplicaLog* best_holder_ = nullptr;  // their longest log, unless it was recreated
  // The holders, and the last known ELR unless a holder is known to have their records.
  Replicas candidates_;
};

}  // namespace quokka
