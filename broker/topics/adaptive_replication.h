// The replication of internal topics under quokka.internal.replication.factor.adaptive.
#pragma once

#include <cstddef>

#include "broker/config/configuration.h"
#include "broker/topics/topic_plans.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// Fits the default replication of the internal topics to a cluster of one or two brokers.
// Configs that the operator has set stay as they are. A topic keeps its replication
// factor, so a cluster that may still be starting gets time to become complete.
// TopicCreator owns it and calls it on the coordination loop.
class AdaptiveReplication {
 public:
  // How long no broker must have joined before the cluster counts as complete.
  static constexpr Duration kSettleTime = Duration::seconds(10);

  explicit AdaptiveReplication(MonoTime broker_started) : last_join_(broker_started) {}

  // Changes a result of automatic_topic(). Fails with the retriable LEADER_NOT_AVAILABLE while it
  // waits for more brokers.
  Status adapt(WantedTopic& topic, const ConfigSnapshot& settings, size_t live_brokers,
               MonoTime now);

 private:
  size_t brokers_seen_ = 1;  // at the last call; at the start, this broker
  MonoTime last_join_;
};

}  // namespace quokka
