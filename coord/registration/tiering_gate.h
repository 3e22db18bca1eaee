// Decides whether the cluster is ready for one more tiered topic.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coord/registration/registration_watch.h"
#include "coord/remote/tiering_status.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Knows the registered brokers that lack tiered storage. A broker that is down does not count,
// because it cannot start without tiered storage once a tiered topic exists. The coordination
// subsystem owns the gate, and any thread may call it.
class TieringGate {
 public:
  explicit TieringGate(std::function<StoreStatus()> store) : store_(std::move(store)) {}

  void on_registrations(const Registrations& registrations);
  // One clause for each such broker, for example "broker 3 runs Apache Kafka".
  std::vector<std::string> obstacles() const;
  // Returns INVALID_CONFIG if a broker lacks tiered storage, or if the store is misconfigured. A
  // store that is only unreachable passes, because uploads wait for it.
  Status check() const;

 private:
  const std::function<StoreStatus()> store_;
  mutable Mutex mutex_;
  std::optional<std::vector<std::string>> obstacles_ GUARDED_BY(mutex_);
};

}  // namespace quokka
