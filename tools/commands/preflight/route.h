// Chooses how a cluster gets from Kafka to Quokka, or back, from the versions of its brokers. PURE.
#pragma once

#include <optional>
#include <vector>

#include "tools/commands/preflight/facts.h"

namespace quokka::preflight_tool {

enum class Way : uint8_t {
  unknown,  // the versions are not known, or they rule out both ways
  none,     // no broker is left to replace
  live,     // one broker at a time, while the cluster serves clients
  offline,  // all brokers stop, and the other kind starts on their data
};

struct Route {
  Way way = Way::unknown;
  std::optional<KafkaRelease> protocol;  // of the cluster, or else of the file
  std::optional<KafkaRelease> target;    // the release to go back to
  std::vector<BrokerId> down;            // brokers that have replicas and are not live
  std::vector<BrokerId> order;           // the live brokers to replace, with the controller last
};

// Adds the findings about releases and protocol versions to `problems`.
Route choose_route(const Facts& facts, const Intent& intent, Problems& problems);

}  // namespace quokka::preflight_tool
