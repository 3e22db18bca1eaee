// Finds a lopsided cluster, and work of the balancer that needs an operator. PURE.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coord/causes/problem.h"

namespace quokka {

struct BalancerFacts {
  struct Obstruction {
    TopicPartition partition;
    std::string cause;
  };

  bool is_paused = false;
  int64_t moves_left = 0;
  std::vector<Obstruction> stalled{};
  std::vector<Obstruction> blocked{};  // only moves that must happen, such as for a decommission
  std::string repair_stop{};           // why automatic repair has stopped; "" if it has not
};
Problems explain(const BalancerFacts& facts);

// A live broker that is not decommissioned, now and after the plan of `quokka balance`.
struct BrokerShareFacts {
  struct Share {
    int64_t replicas = 0, leaders = 0, bytes = 0;
    int64_t traffic = 0;  // bytes per second
  };

  BrokerId id;
  bool is_in_maintenance = false;
  Share now{}, after{};
};
// Reports a broker that is far from the mean only if the plan brings it markedly closer. Racks or
// a single large partition can make a cluster uneven in a way that no plan improves.
std::optional<Problem> find_lopsidedness(const std::vector<BrokerShareFacts>& brokers);

}  // namespace quokka
