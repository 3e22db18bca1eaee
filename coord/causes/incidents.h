// Groups the problems of a cluster by their root cause. One broker that is down harms thousands of
// partitions, and an operator needs to read about the broker first. PURE.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "coord/causes/partition_state.h"
#include "coord/causes/problem.h"
#include "coord/causes/suspect_causes.h"
#include "coord/view/cluster_view.h"

namespace quokka {

// A report with this many problems may have been cut off.
inline constexpr size_t kReportedProblemsMax = 1000;

struct AffectedTopic {
  std::string topic;
  size_t affected = 0, partitions = 0;  // the affected partitions, and all partitions
};

// The partitions that an incident affects in the same way, such as all that it took offline.
struct Consequence {
  static constexpr size_t kTopicsMax = 1000;

  std::string kind;  // machine-readable, such as "under-min-isr"
  Severity severity = Severity::warning;
  std::string text;  // "3 partitions have no leader and cannot be read or written"
  // At most kTopicsMax of the `topics_total` topics. Internal topics come last, and among the
  // others those with the largest share of affected partitions come first.
  std::vector<AffectedTopic> topics;
  size_t topics_total = 0;
};

struct Incident {
  std::string kind;  // machine-readable, such as "broker-down"
  Severity severity = Severity::warning;
  std::string title;  // "Broker 3 is down"
  std::vector<BrokerId> brokers;
  std::optional<WallTime> since;
  std::string cause, advice;
  std::vector<Consequence> consequences;  // the worst first
};

// Returns the incidents, the most severe first. Partitions are counted in `view`, so the counts are
// complete even if `problems` was cut off. `problems` must be sorted by put_in_order().
std::vector<Incident> find_incidents(const ClusterView& view, const Problems& problems,
                                     const MinInsyncReplicasOf& min_insync_replicas,
                                     const AccusedBrokers& accused);

// Returns true for the kinds of problem that find_incidents() covers.
bool is_part_of_incident(const Problem& problem);

}  // namespace quokka
