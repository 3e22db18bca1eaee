// F45 to F48: one broker fails, and its work must move long before its ZooKeeper session expires.
#pragma once

#include <string>

#include "integration-tests/faults/fault_row.h"
#include "integration-tests/faults/replication_proxies.h"

namespace quokka {

// The session timeout and replica.lag.time.max.ms are so long that only fast failover can end the
// outage in time.
class SuspectedBroker final : public Fault {
 public:
  // A failing follower leads no partition. The other two roles lead some and follow the rest.
  enum class Role { leader, follower, controller };
  enum class Failure { killed, frozen, unreachable, disk_hangs };

  // Most of this is for the clients, which wait five seconds for each request to a silent broker.
  static constexpr int kOutageMsMax = 20'000;

  SuspectedBroker(Role role, Failure failure) : role_(role), failure_(failure) {}

  std::string missing() override;
  void prepare(SceneOptions& options) override;
  void run(Scene& scene) override;

 private:
  int choose_victim(Scene& scene) const;
  void fail(Scene& scene, int victim);
  void repair(Scene& scene, int victim);

  const Role role_;
  const Failure failure_;
  ReplicationProxies proxies_;
};

}  // namespace quokka
