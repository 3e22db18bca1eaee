// The object store of a simulated cluster with tiered topics.
#pragma once

#include <functional>
#include <string>

#include "integration-tests/simulation/agenda.h"
#include "protocol/base/properties.h"
#include "protocol/objects/testing/memory_store.h"

namespace quokka::simulation {

// Goes through phases in which it is healthy, slow, unreliable or down. An unreliable store fails
// requests, loses their responses, and applies writes long after they have timed out. World owns
// it, and all brokers share it.
class SimulatedStore {
 public:
  // `delay_requests` makes the threads of one broker wait for the store for that long.
  SimulatedStore(Agenda& agenda, std::function<void(Duration)> delay_requests,
                 std::function<void(const std::string&)> trace);

  static Properties broker_configs();
  static Properties topic_configs();

  ObjectStore& objects() { return objects_; }
  uint64_t downloads() const { return objects_.calls("read"); }
  void disturb();
  void heal() { is_healed_ = true; }

 private:
  enum class Phase { healthy, slow, unreliable, down };

  MemoryObjectStore::Fault next_fault();

  Agenda& agenda_;
  const std::function<void(Duration)> delay_requests_;
  const std::function<void(const std::string&)> trace_;
  MemoryObjectStore objects_;
  Phase phase_ = Phase::healthy;
  bool is_healed_ = false;
};

}  // namespace quokka::simulation
