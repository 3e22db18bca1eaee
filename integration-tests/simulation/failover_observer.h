// Checks that a suspicion does no harm, by following the writes to ZooKeeper.
//
//   HarmlessSuspicion  The controller takes a partition offline, elects a leader outside the ISR,
//                      or shrinks the ISR below min.insync.replicas only for a broker that has lost
//                      its registration, is shutting down, or has trouble with a log directory.
//   TwoWitnesses       A controller is deposed only after two brokers have reported it.
//   Settled            Once the cluster has settled, there is no new report and no new controller.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/failure_report.h"
#include "coord/znodes/topic.h"
#include "integration-tests/simulation/broker_machine.h"
#include "integration-tests/simulation/client.h"
#include "integration-tests/simulation/history.h"

namespace quokka::simulation {

// Observer owns it. Violations go to the history.
class FailoverObserver {
 public:
  // The references must outlive this object.
  FailoverObserver(const Agenda& agenda, const FakeZookeeper& zookeeper,
                   const std::vector<std::unique_ptr<BrokerMachine>>& brokers, History& history,
                   const ClusterShape& shape)
      : agenda_(agenda),
        zookeeper_(zookeeper),
        brokers_(brokers),
        history_(history),
        shape_(shape) {}

  // Must get every write, in order.
  void on_write(const FakeZookeeper::Write& write);
  // `topic` has the current assignment of the partition.
  void on_state_change(const TopicPartition& name, const znodes::Topic& topic,
                       const znodes::PartitionState& before, const znodes::PartitionState& after);

  // Returns true if no report exists, and if for so long no report, registration, controller or
  // leader has changed. The election of a preferred leader does not count.
  bool is_quiet_for(Duration span) const;
  std::string describe_unrest() const;
  // Enables the invariant Settled. It ends if a registration changes, which a late effect of a
  // fault may still cause.
  void expect_no_change() { is_settled_ = true; }

  uint64_t reports() const { return reports_; }
  uint64_t deposed_controllers() const { return deposed_controllers_; }

 private:
  void on_report(const FakeZookeeper::Write& write);
  void on_controller_created(const FakeZookeeper::Write& write);
  void on_controller_deposed();
  void note_change(std::string what);
  bool has_failed(BrokerId id, const TopicPartition& name) const;
  BrokerEpoch registration_of(BrokerId id) const;

  const Agenda& agenda_;
  const FakeZookeeper& zookeeper_;
  const std::vector<std::unique_ptr<BrokerMachine>>& brokers_;
  History& history_;
  const ClusterShape& shape_;
  // The brokers that have ever lost a registration. The controller may react to a loss much later,
  // but only once for each partition. The sets have the partitions for which it has done so.
  std::map<BrokerId, std::set<TopicPartition>> handled_losses_;
  std::map<Incarnation, std::set<BrokerId>> witnesses_;  // of all reports so far
  BrokerId controller_;
  int64_t controller_session_ = 0;
  int64_t election_zxid_ = 0;
  int64_t epoch_check_zxid_ = 0;  // of the last transaction that checked /controller_epoch
  MonoTime changed_at_;
  std::string last_change_;
  bool is_settled_ = false;
  uint64_t reports_ = 0;
  uint64_t deposed_controllers_ = 0;
};

}  // namespace quokka::simulation
