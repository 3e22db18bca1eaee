// Decides the response of /health/serving, the readiness probe for rolling restarts.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "coord/view/cluster_view.h"
#include "protocol/base/time.h"

namespace quokka {

// It waits once for the broker's replicas to join their ISRs. Later faults do not concern it,
// because they would take all brokers out of their service together.
//
// The broker owns it. Any thread may call it.
class ServingProbe {
 public:
  // Returns true if a reassignment is adding this broker's replica, which can take hours.
  using IsAdding = std::function<bool(const TopicPartition&)>;

  // Returns what a started broker still waits for, or nullopt if it passes.
  std::optional<std::string> obstacle(const ClusterView& view, BrokerId self, bool is_registered,
                                      const IsAdding& is_adding, MonoTime now);

 private:
  std::atomic<bool> has_passed_{false};
  std::atomic<MonoTime> first_asked_{MonoTime()};
};

}  // namespace quokka
