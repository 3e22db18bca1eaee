// The faults that mislead fast failover: false reports, heartbeats that fail while all other
// requests work, and connections that fail in one direction.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/failure_report.h"
#include "integration-tests/simulation/broker_machine.h"
#include "integration-tests/simulation/client.h"

namespace quokka::simulation {

// Each fault ends by itself after a random time. World owns this object.
class FailoverFaults {
 public:
  // The references in `surroundings`, `brokers` and `shape` must outlive this object.
  struct Surroundings {
    Agenda& agenda;
    Network& network;
    FakeZookeeper& zookeeper;
    std::function<void(const std::string&)> trace;
  };
  FailoverFaults(Surroundings surroundings, std::vector<std::unique_ptr<BrokerMachine>>& brokers,
                 const ClusterShape& shape)
      : around_(std::move(surroundings)), brokers_(brokers), shape_(shape) {}

  // Raises a false suspicion of this broker, and sometimes of others too.
  void accuse(int broker);
  // Either no other broker can connect to this one, or this one can connect to no other.
  void cut_connections(int broker);
  // Ends all false suspicions. Network::mend_all() ends the cuts.
  void heal();

 private:
  void accuse_one(int broker);
  void forge_lost_contact(Incarnation subject, Duration span);
  void forge_hung_disk(Incarnation subject, Duration span);
  void forge(const FailureReport& report, Duration span);
  void withdraw(const std::string& path);
  Incarnation incarnation_of(int broker) const;
  Duration any_span();

  const Surroundings around_;
  std::vector<std::unique_ptr<BrokerMachine>>& brokers_;
  const ClusterShape& shape_;
  std::set<std::string> forged_;  // the paths of all forged reports
};

}  // namespace quokka::simulation
