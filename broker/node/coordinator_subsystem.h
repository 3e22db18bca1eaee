// The subsystem that coordinates groups and transactions.
#pragma once

#include <deque>

#include "broker/group/group_coordinator.h"
#include "broker/journal/coordinator_metrics.h"
#include "broker/journal/partition_journal_log.h"
#include "broker/journal/shard_loop.h"
#include "broker/node/group_metrics.h"
#include "broker/queues/end_offset_reader.h"
#include "broker/request/producer_connections.h"
#include "broker/subsystem/node_context.h"
#include "broker/txn/transaction_coordinator.h"
#include "broker/txn/transaction_verifier.h"

namespace quokka {

// Owns the group coordinator and the transaction coordinator, their access to the internal topics,
// and the supply of producer ids. The node owns it and calls it on the coordination loop.
class CoordinatorSubsystem final : public Subsystem {
 public:
  // Needs the parts of ReplicationSubsystem.
  explicit CoordinatorSubsystem(NodeContext& context);

  void prepare(StepDone done) override;
  void start() override;
  void tick() override;
  void reconfigure(const BrokerConfig& config) override;
  void on_replicas_offline(const std::vector<TopicPartition>& partitions) override;
  void find_problems(const Question& question, Function<void(Problems)> done) override;
  void drain(Task done) override;

 private:
  using BlockAllocated = Function<void(Result<ProducerIdBlock>)>;
  void allocate_producer_ids(BlockAllocated done);
  void request_producer_ids(BlockAllocated done);

  NodeContext& context_;
  GroupMetrics group_metrics_;
  CoordinatorMetrics group_loads_;
  CoordinatorMetrics transaction_loads_;
  Gauge& delayed_markers_;
  ProducerIds producer_ids_;
  PartitionJournalLogs journal_logs_;
  CoordinatorTopic group_topic_;
  CoordinatorTopic transaction_topic_;
  std::deque<ShardLoop> shard_loops_;
  EndOffsetReader end_offsets_;
  GroupCoordinator groups_;
  MarkerSender marker_sender_;
  TransactionCoordinator transactions_;
  TransactionVerifier verifier_;
  ProducerConnections producer_connections_;
  TickInterval group_count_{Duration::seconds(10)};
};

}  // namespace quokka
