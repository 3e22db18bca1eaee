// Gathers the facts about one share group from its coordinator and its partition leaders.
#pragma once

#include <string>

#include "broker/insight/lag_monitor.h"
#include "broker/insight/share_figures.h"
#include "coord/causes/partition_state.h"
#include "coord/causes/queue_causes.h"

namespace quokka {

class Configuration;
class Kafka4Gate;

// Combines what is known about a share group with the cluster metadata. It leaves the facts that
// come from configs at their defaults.
QueueFacts queue_facts(const MeasuredGroup& group, const ShareFiguresByPartition& figures,
                       const ClusterView& view, const MinInsyncReplicasOf& min_insync_replicas);

// Insight owns it and calls it on its loop, where `done` runs too. It sends requests only when it
// is called.
class QueueInspector {
 public:
  // They must outlive this object.
  struct Configs {
    const Configuration& broker;
    const Kafka4Gate& gate;
  };
  // `patience` is the timeout of each request.
  QueueInspector(LagMonitor& lags, const Configs& configs, MinInsyncReplicasOf min_insync_replicas,
                 Duration patience);

  // Asks the leaders of the group's partitions.
  void figures(const MeasuredGroup& group, Function<void(ShareFiguresByPartition)> done);
  // Reports the causes that no single broker sees.
  void explain(const std::string& group, Function<void(Problems)> done);
  // Adds a problem if share groups are not offered and that matters to the question. `problems` has
  // the other findings.
  void add_gate(const Question& question, Problems& problems) const;

 private:
  LagMonitor& lags_;
  const Configs configs_;
  const MinInsyncReplicasOf min_insync_replicas_;
  const Duration patience_;
};

}  // namespace quokka
