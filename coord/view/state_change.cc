#include "coord/view/state_change.h"

#include <set>

namespace quokka {

std::vector<BrokerId> demoted_brokers(const StateChange& change) {
  std::set<BrokerId> demoted(change.isr_before.begin(), change.isr_before.end());
  for (const BrokerId id : change.isr) demoted.erase(id);
  if (change.leader_before.value >= 0 && change.leader_before != change.leader)
    demoted.insert(change.leader_before);
  return {demoted.begin(), demoted.end()};
}

std::string session_ended_cause(BrokerId broker) {
  return "the ZooKeeper session of broker " + std::to_string(broker.value) + " ended";
}

std::string log_directory_failed_cause(BrokerId broker) {
  return "a log directory or a log of broker " + std::to_string(broker.value) + " failed";
}

std::string available_again_cause(BrokerId broker) {
  return "the replica on broker " + std::to_string(broker.value) + " is available again";
}

}  // namespace quokka
