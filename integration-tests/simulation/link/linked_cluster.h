// One of the two clusters of a simulated link.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/replica/partition.h"
#include "integration-tests/simulation/broker_machine.h"
#include "integration-tests/simulation/client.h"

namespace quokka::simulation {

inline constexpr const char* kLinkName = "link";

using Trace = std::function<void(const std::string&)>;

// Three brokers with their own ZooKeeper. Both clusters have the broker ids 1 to 3. Cluster 0 is
// on the hosts b1 to b3 and has the topics first, and cluster 1 is on b4 to b6.
class LinkedCluster {
 public:
  static constexpr int kBrokers = 3;

  LinkedCluster(Agenda& agenda, Network& network, int index, const Trace& trace);

  size_t index() const { return index_; }
  std::string name() const { return index_ == 0 ? "west" : "east"; }
  std::string bootstrap_servers() const;
  FakeZookeeper& zookeeper() { return zookeeper_; }
  const std::vector<std::unique_ptr<BrokerMachine>>& brokers() const { return brokers_; }
  // Returns nullptr if there is none.
  BrokerMachine* controller() const;
  // Starts the brokers that are down. Returns true if all are up.
  bool start_brokers();

  // Idempotent producers write to events(), and transactions to the others. table() is compacted.
  const ClusterShape& events() const { return topics_[0]; }
  const ClusterShape& ledger() const { return topics_[1]; }
  const ClusterShape& table() const { return topics_[2]; }
  const std::vector<TopicPartition>& partitions() const { return partitions_; }
  // Returns the replicas on the brokers that run.
  std::vector<PartitionPtr> replicas(const TopicPartition& partition) const;
  // Returns the batches in all of the partition's -stray directories.
  std::vector<uint8_t> stray_batches(const TopicPartition& partition) const;

 private:
  const size_t index_;
  Machine zookeeper_machine_;
  SimulatedLoop zookeeper_loop_{zookeeper_machine_};
  FakeZookeeper zookeeper_{zookeeper_loop_};
  const std::array<ClusterShape, 3> topics_;
  std::vector<TopicPartition> partitions_;
  std::vector<std::unique_ptr<BrokerMachine>> brokers_;
};

// Returns nullptr if the broker is down or lacks the partition.
PartitionPtr replica_on(const BrokerMachine& broker, const TopicPartition& partition);

}  // namespace quokka::simulation
