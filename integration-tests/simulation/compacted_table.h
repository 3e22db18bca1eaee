// A compacted topic in the simulated cluster, and the comparison of its replicas.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/replica/partition.h"
#include "integration-tests/simulation/broker_machine.h"
#include "integration-tests/simulation/transactions.h"

namespace quokka::simulation {

// Transactions update and delete keys, and tombstones and markers expire sooner than most faults
// end. World owns it.
class CompactedTable {
 public:
  using Brokers = std::vector<std::unique_ptr<BrokerMachine>>;

  CompactedTable(Agenda& agenda, Network& network, int brokers, History& history);

  void start();
  void finish();
  // True if no transaction is open on the leader, and three in-sync replicas know its end.
  bool is_at_rest(const Brokers& brokers) const;
  // Requires that all in-sync replicas show a read_committed consumer the same latest values.
  void check(const Brokers& brokers);

 private:
  using Values = std::map<std::string, Offset>;  // the offset of each key's latest value

  // Returns the leader first, and nothing if there is none.
  std::vector<PartitionPtr> in_sync_replicas(const Brokers& brokers) const;
  static Result<Values> read_committed(Partition& replica);

  const ClusterShape shape_;
  History& history_;
  TransactionHistory transactions_{history_};
  TopicMaker topic_maker_;
  std::vector<std::unique_ptr<TransactionWriter>> writers_;
};

}  // namespace quokka::simulation
