// The subsystem that leads and follows partitions.
#pragma once

#include "broker/control/control_requests.h"
#include "broker/node/partition_metrics.h"
#include "broker/peers/controller_channel.h"
#include "broker/peers/isr_proposer.h"
#include "broker/peers/leader_epoch_requester.h"
#include "broker/peers/replica_fetchers.h"
#include "broker/quota/replication_throttles.h"
#include "broker/replica/replica_table.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Owns this broker's replicas, the replica fetchers with their throttles, the connection to the
// controller, and the queue in which the controller's requests change the roles of replicas. Its
// drain() is the controlled shutdown. The node owns it and calls it on the coordination loop.
class ReplicationSubsystem final : public Subsystem {
 public:
  // The logs must be loaded.
  explicit ReplicationSubsystem(NodeContext& context);

  void tick() override;
  void reconfigure(const BrokerConfig& config) override;
  void reconfigure_topic(const std::string& topic, const znodes::ConfigMap& overrides) override;
  void on_registration_lost(BrokerEpoch epoch) override;
  void on_replicas_offline(const std::vector<TopicPartition>& partitions) override;
  void drain(Task done) override;
  void stop(Task done) override;

 private:
  void request_controlled_shutdown(MonoTime deadline, Task done);
  // `unmoved` has the leaderships that remain, if the controller has responded.
  void end_drain(std::optional<std::vector<TopicPartition>> unmoved, Task done);
  bool should_retry_shutdown(const Result<std::vector<TopicPartition>>& remaining,
                             MonoTime deadline) const;

  NodeContext& context_;
  Serial control_queue_;
  ControlRequests control_requests_;
  ReplicationThrottles throttles_;
  ControllerChannel controller_channel_;
  IsrProposer isr_proposer_;
  LeaderEpochRequester epoch_requester_;
  ReplicaFetchers fetchers_;
  ReplicaTable replicas_;
  PartitionMetrics partition_metrics_;
  TickInterval lag_check_;
};

}  // namespace quokka
