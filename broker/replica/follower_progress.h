// The facts about followers that a Leader shares with request handlers and metrics. PURE.
#pragma once

#include <optional>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

struct ReplicaFetch {
  BrokerId follower;
  BrokerEpoch broker_epoch;  // -1 if the version of the request has none
  Offset fetch_offset;
  Offset log_start;  // of the follower's log
  bool live = true;  // The follower is registered, according to this broker's metadata.
  // For this long, the follower's further fetches are not reported unless the log grows.
  Duration quiet_for{};
  // For a fetch without `broker_epoch`: the follower's epoch in this broker's metadata, or -1.
  BrokerEpoch registration{};
};

struct InSyncFollower {
  BrokerId id;
  Offset log_end;
  MonoTime last_caught_up;
};

struct OutOfSyncFollower {
  BrokerId id;
  MonoTime since;  // when it left the ISR, or when this broker began to lead without it
  std::optional<MonoTime> last_fetch;  // from this leader
  Offset log_end;                      // -1 if it is unknown
  MonoTime last_caught_up{};
};

// The result of an ISR proposal that no newer state has overtaken.
enum class IsrUpdate { expanded, shrunk, failed };

}  // namespace quokka
