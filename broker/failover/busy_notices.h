// Keeps a saturated broker from being taken for a frozen one.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "broker/subsystem/node_context.h"
#include "coord/failover/timing.h"

namespace quokka {

// A heartbeat on a new connection waits behind the handshakes of clients. While a loop lags, this
// class sends busy notices to the broker's witnesses from the coordination loop, which serves no
// clients. A busy notice is a PeerHeartbeat request with busy_broker_id.
//
// Heartbeats owns it and calls it on the coordination loop.
class BusyNotices {
 public:
  explicit BusyNotices(NodeContext& context);

  // Call it at least once per heartbeat interval. Returns how far the slowest loop is behind, or
  // zero if that is negligible.
  Duration check(FailoverTiming timing);
  // A broker that pings this one misses a response, so it gets the next notice too.
  void on_ping(BrokerId sender) { pinged_by_.insert(sender); }

 private:
  // An empty task on an event loop. The time for which it has not run is the lag of that loop.
  struct Ping {
    std::optional<MonoTime> posted_at{};
    std::shared_ptr<std::atomic<bool>> has_run = std::make_shared<std::atomic<bool>>(false);
  };

  Duration measure_lag();

  NodeContext& context_;
  BrokerClient client_;
  std::vector<Ping> pings_;  // one for each loop
  std::set<BrokerId> pinged_by_;
  std::set<BrokerId> notified_;  // the witnesses that have yet to respond to a notice
};

}  // namespace quokka
