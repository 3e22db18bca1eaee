// One run of the planner, with everything that precedes it. BalancerCore describes the job on the
// controller's loop, and the pool runs it once the brokers have reported their sizes. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/balance/planner.h"
#include "coord/balance/stored_state.h"
#include "coord/balance/survey.h"
#include "coord/controller/picture.h"
#include "protocol/base/result.h"

namespace quokka {

struct PlanningJob {
  ClusterLoad load;                // without sizes; its topics are sorted by name
  std::optional<PlanGoals> goals;  // nullopt: the job only measures the brokers' shares
  // Balancing is skipped if one of these brokers does not respond to the survey.
  std::set<BrokerId> awaited;
  std::set<BrokerId> in_maintenance;
  Suspicions suspicions;  // the survey leaves out the suspects
  std::vector<std::string> excluded_topics;
  std::vector<int64_t> topics_created;  // the zxids, in the order of ClusterLoad::topics
  std::vector<ReplicationFactorChange> replication_factors;
};

struct MeasuredBroker {
  BrokerShare share;
  int32_t disk_percent = -1;
};

struct PlanningOutcome {
  std::map<BrokerId, MeasuredBroker> measured;
  std::set<BrokerId> silent;
  bool has_suspects = false;
  std::set<BrokerId> kafka_brokers;  // they lack the balancer's throttle
  // The brokers that could take replicas, but not those of tiered topics. It is empty if no tiered
  // topic may be balanced.
  std::set<BrokerId> without_store;
  std::set<BrokerId> with_store;  // the plan relies on their access to the object store

  BalancePlan plan;
  std::map<BrokerId, BrokerShare> shares_after;
  bool evens_out = false;
  // For each of PlanningJob::replication_factors.
  struct Change {
    Status selection;  // an error if a pattern matches no topic, or cannot be used
    bool is_finished = true;
  };
  std::vector<Change> changes;
  // If the excluded topics cannot be selected, all topics count as excluded.
  Status exclusion;
};

// The brokers and partitions of the picture. A reassignment in progress counts as a manual one.
ClusterLoad load_of(const Picture& picture);
// nullptr if it does not exist. The topics must be sorted by name.
PartitionLoad* find_partition(ClusterLoad& load, const TopicPartition& tp);

// `min_insync_replicas` may omit the topics that use `min_insync_replicas_default`.
PlanningOutcome run_planning_job(PlanningJob job, const Survey& survey,
                                 const std::map<std::string, int32_t>& min_insync_replicas,
                                 int32_t min_insync_replicas_default);

}  // namespace quokka
