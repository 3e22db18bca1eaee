// The times of fast failover, which all follow from quokka.failover.silence.ms. PURE.
#pragma once

#include "protocol/base/time.h"

namespace quokka {

struct FailoverTiming {
  // A witness reports a broker whose heartbeat response is this late. Zero turns failover off.
  Duration silence{};

  bool is_on() const { return silence.us > 0; }
  Duration heartbeat_interval() const { return {silence.us / 6}; }
  // The interval for a broker that is not one of the witness's successors on the ring.
  Duration distant_interval() const { return {heartbeat_interval().us * 4}; }
  // A broker reports a log directory in which a write has been blocked for this long.
  Duration hung_disk() const { return {silence.us * 10 / 3}; }

  bool operator==(const FailoverTiming&) const = default;
};

}  // namespace quokka
