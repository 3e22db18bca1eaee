// Gathers the facts about one share group from its coordinator and its partition leaders.
#pragma once

#include <string>

#include "broker/insight/insight.h"
#include "broker/queues/diagnosis/queue_causes.h"
#include "broker/queues/diagnosis/share_figures.h"

namespace quokka {

// Combines what is known about a share group with the cluster metadata. It leaves the facts that
// come from configs at their defaults.
QueueFacts queue_facts(const MeasuredGroup& group, const ShareFiguresByPartition& figures,
                       const ClusterView& view, const MinInsyncReplicasOf& min_insync_replicas);

// ShareSubsystem owns it. It is called on the coordination loop, where `done` runs too. It sends
// requests only when it is called.
class QueueInspector {
 public:
  // The arguments must outlive this object.
  QueueInspector(NodeContext& context, Insight& insight) : context_(context), insight_(insight) {}

  // Asks the leaders of the group's partitions.
  void figures(const MeasuredGroup& group, Function<void(ShareFiguresByPartition)> done);
  // Reports the causes that no single broker sees. `found` has the findings of all brokers.
  void explain(const Question& question, const Problems& found, Function<void(Problems)> done);

 private:
  // Returns `found` with the problems of the group appended.
  Async<Problems> explain_group(std::string name, Problems found);
  // Returns a problem if share groups are not offered and that matters to the question.
  Problems explain_gate(const Question& question, const Problems& found) const;

  NodeContext& context_;
  Insight& insight_;
  Scope scope_{context_.loop()};
};

}  // namespace quokka
