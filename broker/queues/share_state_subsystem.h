// The subsystem that stores the state of share partitions.
#pragma once

#include <deque>

#include "broker/journal/coordinator_metrics.h"
#include "broker/journal/partition_journal_log.h"
#include "broker/journal/shard_loop.h"
#include "broker/queues/state/share_state_router.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns the share coordinator and the ShareStateStore. The node owns it and calls it on the
// coordination loop.
class ShareStateSubsystem final : public Subsystem {
 public:
  // Needs the parts of ReplicationSubsystem, and after the start TopicCreator.
  explicit ShareStateSubsystem(NodeContext& context);

  void prepare(StepDone done) override;
  void start() override { coordinator_.start(); }
  void tick() override;
  void on_replicas_offline(const std::vector<TopicPartition>& partitions) override;
  void stop(Task done) override;

 private:
  NodeContext& context_;
  CoordinatorMetrics loads_;
  PartitionJournalLogs journal_logs_;
  CoordinatorTopic topic_;
  std::deque<ShardLoop> shard_loops_;
  ShareCoordinator coordinator_;
  ShareStateRouter router_;
  TickInterval load_count_{Duration::seconds(10)};
};

}  // namespace quokka
