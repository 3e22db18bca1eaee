// F50: a cluster with default timeouts is overloaded and slow, but must not fail over.
#pragma once

#include <cstdint>
#include <string>

#include "integration-tests/faults/fault_row.h"
#include "integration-tests/faults/replication_proxies.h"

namespace quokka {

// A load saturates the CPUs, and all traffic between brokers is 100 ms late in each direction.
// Meanwhile single brokers pause for one second, fsyncs take two seconds, and the three ZooKeeper
// servers restart in turn. QUOKKA_STEADY_SECONDS in the environment sets the duration.
class NoFalseFailover final : public Fault {
 public:
  std::string missing() override;
  void prepare(SceneOptions& options) override;
  void run(Scene& scene) override;

 private:
  void disturb(Scene& scene, int round);
  void delay_traffic(Scene& scene, int delay_ms);

  ReplicationProxies proxies_;
  int64_t longest_pause_ms_ = 0;
};

}  // namespace quokka
