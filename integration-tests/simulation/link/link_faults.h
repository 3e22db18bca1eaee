// The faults of a simulated link.
#pragma once

#include <array>
#include <vector>

#include "integration-tests/simulation/link/linked_cluster.h"

namespace quokka::simulation {

// Disturbs both clusters and the network between them. No fault loses data, so every mirror must
// recover without an operator. The clients always reach the brokers that run.
class LinkFaults {
 public:
  LinkFaults(Agenda& agenda, Network& network, std::array<LinkedCluster*, 2> clusters, Trace trace);

  // Causes faults for so long. Each of them ends by itself, some seconds later.
  void disturb_for(Duration span);
  // Ends all faults but pauses. The caller starts the brokers that are down.
  void heal();
  // The steps of a command take milliseconds, so some faults are aimed at the time after one.
  void on_link_stored(LinkedCluster& cluster);
  void separate_clusters(Duration span);
  uint64_t count() const { return count_; }

 private:
  enum class Kind {
    kill,
    kill_cluster,
    stop,
    pause,
    session_expiry,
    zookeeper_cut,
    zookeeper_writes,
    isolation,
    one_way_cut,
    separation,
    reset,
  };
  using Ways = std::vector<std::pair<std::string, std::string>>;

  void disturb_later();
  void disturb(LinkedCluster& cluster);
  void disturb_broker(Kind kind, LinkedCluster& cluster, BrokerMachine& broker, Duration span);
  void disturb_network(Kind kind, LinkedCluster& cluster, const std::string& host, Duration span);
  void cut_for(const Ways& ways, Duration span);
  void start_later(BrokerMachine& broker, Duration delay);

  Agenda& agenda_;
  Network& network_;
  const std::array<LinkedCluster*, 2> clusters_;
  const Trace trace_;
  std::vector<Kind> chosen_;
  Duration pace_;  // the longest time between two faults
  MonoTime until_{};
  bool is_active_ = false;  // until heal()
  uint64_t round_ = 0, count_ = 0;
};

}  // namespace quokka::simulation
