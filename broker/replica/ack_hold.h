// Decides when acks=1 must wait for replication because this broker may be losing its leaderships.
#pragma once

#include <atomic>
#include <cstdint>

#include "protocol/base/time.h"

namespace quokka {

// A broker that was frozen or cut off may have been replaced without knowing it. What it then
// acknowledged with acks=1 would be truncated, such as the requests that piled up in its sockets.
// So when the heartbeats of its witnesses stop, acks=1 waits for the followers for a limited time.
// If the broker still leads, that adds only the latency of replication.
//
// ReplicaTable owns it. Any thread may call it.
class AckHold {
 public:
  // `silence` is quokka.failover.silence.ms. Zero turns the hold off.
  void set_silence(Duration silence) { silence_us_ = silence.us; }
  void on_heartbeat(MonoTime now) {
    (void)until(now);
    last_heartbeat_us_ = now.us;
  }
  void begin(MonoTime now) { until_us_ = now.us + 2 * silence_us_; }

  // Returns the end of the latest hold. The first caller after a pause of the process begins the
  // hold, because no timer has run yet.
  MonoTime until(MonoTime now) {
    int64_t last = last_heartbeat_us_;
    if (last != kNoHeartbeat && now.us - last > silence_us_ / 2) {
      begin(now);
      last_heartbeat_us_.compare_exchange_strong(last, kNoHeartbeat);
    }
    return {until_us_};
  }

 private:
  static constexpr int64_t kNoHeartbeat = INT64_MIN;

  std::atomic<int64_t> silence_us_{0};
  std::atomic<int64_t> last_heartbeat_us_{kNoHeartbeat};
  std::atomic<int64_t> until_us_{INT64_MIN};
};

}  // namespace quokka
