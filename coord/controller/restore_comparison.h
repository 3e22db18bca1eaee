// Chooses the leader of a partition whose stored state is older than its logs. PURE.
#pragma once

#include <optional>
#include <set>

#include "coord/controller/election.h"
#include "coord/controller/record_mismatches.h"

namespace quokka {

// The ISR of such a state proves nothing, and neither does a higher leader epoch: a stale replica
// may have been elected before any broker could notice the restore. Only a log that contains all
// others is a safe choice. LogInquiries creates a comparison for each decision.
class RestoreComparison {
 public:
  // The comparison borrows `logs`. `online` lists the live replicas in the order of the assignment.
  // `ahead` is Generation::ahead.
  RestoreComparison(const Replicas& online, const ReplicaLogs& logs, RecordMismatches mismatches,
                    const std::set<BrokerId>& ahead);

  // False if the logs have diverged or have a mismatch, or if one of Kafka's is unknown or may
  // still grow.
  bool is_conclusive() const;
  // If the logs have diverged, that with the highest high watermark leads. If no replica reports
  // its log, the first live member of the ISR does.
  std::optional<LeaderAndIsr> elect(const LeaderAndIsr& state) const;

 private:
  // `measured_` must not be empty.
  BrokerId winner() const;
  ptrdiff_t mismatch_count(BrokerId id) const;

  const ReplicaLogs& logs_;
  RecordMismatches mismatches_;
  Replicas responders_;
  Replicas measured_;  // the responders that report a log end offset
  Replicas complete_;  // of those, the ones whose log contains all others
  Replicas fallback_;  // the choice of an unclean election if there is no such log
};

}  // namespace quokka
