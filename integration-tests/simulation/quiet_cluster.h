// A simulated cluster with default timeouts and without random faults, for tests that cause one
// fault and measure its effect in simulated time.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "integration-tests/simulation/observer.h"
#include "integration-tests/simulation/write_probe.h"
#include "protocol/base/invariants.h"

namespace quokka::simulation {

// Its topic has one partition for each broker, and three replicas. All
// invariants of Observer are checked. A test owns it, and everything runs on the test's thread.
class QuietCluster {
 public:
  // Returns when all replicas are in sync.
  QuietCluster(uint64_t seed, int brokers, size_t min_insync_replicas = 2);
  ~QuietCluster();

  MonoTime now() const { return agenda_.now(); }
  void run_for(Duration span);
  // Ends the writes, waits until all replicas are in sync, and looks for lost records. The test
  // must have ended its fault.
  void finish();
  const std::optional<std::string>& violation() const { return history_.violation(); }

  BrokerMachine& broker(int id) { return *brokers_.at(static_cast<size_t>(id - 1)); }
  Network& network() { return network_; }
  FakeZookeeper& zookeeper() { return zookeeper_; }
  Agenda& agenda() { return agenda_; }
  void violated(const std::string& text) { history_.violated(text); }
  WriteProbe& add_probe() {
    return probes_.emplace_back(agenda_, network_, shape_, history_,
                                static_cast<int>(probes_.size() + 1));
  }
  const Observer& observer() const { return observer_; }
  // Returns -1 if the broker leads no partition.
  int partition_led_by(int id) const;
  // Returns the number of heartbeats that each broker has responded to since the last call.
  std::map<int, int> take_heartbeat_counts();

 private:
  bool run_until(Duration limit, const std::function<bool()>& condition);
  void await_rest();

  const InvariantChecks invariants_;
  Agenda agenda_;
  Network network_{agenda_};
  Machine zookeeper_machine_{agenda_, "zookeeper", 2000};
  SimulatedLoop zookeeper_loop_{zookeeper_machine_};
  FakeZookeeper zookeeper_{zookeeper_loop_};
  History history_{agenda_};
  ClusterShape shape_;
  std::map<int, int> heartbeats_;
  std::vector<std::unique_ptr<BrokerMachine>> brokers_;
  Observer observer_{agenda_, zookeeper_, brokers_, history_, shape_, nullptr};
  TopicMaker topic_maker_{agenda_, network_, shape_, 90};
  std::deque<WriteProbe> probes_;
};

}  // namespace quokka::simulation
