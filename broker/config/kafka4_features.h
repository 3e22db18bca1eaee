// The gate of the features of Kafka 4 that need every broker of the cluster: share groups, group
// configs, subscriptions by regular expression, and the migration of live groups.
#pragma once

#include <atomic>
#include <string>
#include <string_view>

#include "protocol/base/mutex.h"

namespace quokka {

// Holds whether the features are offered, and the cause if they are not. The coordination subsystem
// owns and sets it. Any thread may call it.
class Kafka4Gate {
 public:
  const std::atomic<bool>& offered() const { return offered_; }
  // A clause such as "broker 3 runs Apache Kafka". It is empty while the features are offered.
  std::string obstacle() const;
  void set_obstacle(std::string obstacle);

 private:
  std::atomic<bool> offered_{false};
  mutable Mutex mutex_;
  std::string obstacle_ GUARDED_BY(mutex_) = "this broker has not read the registrations yet";
};

// Returns the error message for a client that uses `feature`, such as "share groups", while the
// gate is closed. With the gate (Kafka4Features::gate), the message names the broker at fault.
std::string why_not_offered(std::string_view feature, const Kafka4Gate* gate = nullptr);

}  // namespace quokka
