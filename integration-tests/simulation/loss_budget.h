// Limits the faults that destroy data to what min.insync.replicas=2 promises to survive.
#pragma once

#include <cstdint>

#include "integration-tests/simulation/broker_machine.h"
#include "integration-tests/simulation/observer.h"

namespace quokka::simulation {

// At most one broker at a time has lost data that it has not copied again. Nothing else is ruled
// out: it may be the controller or the last in-sync replica, and all other faults go on meanwhile.
// World owns it.
class LossBudget {
 public:
  explicit LossBudget(const Observer& observer) : observer_(observer) {}

  // Returns true if the broker may lose data now, and then assumes that it does.
  bool spend_on(const BrokerMachine& broker);

 private:
  bool has_recovered() const;

  const Observer& observer_;
  const BrokerMachine* loser_ = nullptr;
  uint64_t life_ = 0;  // the life of loser_ that lost the data
};

}  // namespace quokka::simulation
