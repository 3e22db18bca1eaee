#include "broker/failover/busy_notices.h"

#include <algorithm>
#include <utility>

#include "coord/failover/detector.h"
#include "coord/failover/witness_ring.h"
#include "protocol/messages/peer_heartbeat.h"

namespace quokka {

BusyNotices::BusyNotices(NodeContext& context)
    : context_(context),
      client_(context.broker_client("busy-notice", Duration::seconds(10))),
      pings_(context.ports().loops.size()) {}

Duration BusyNotices::measure_lag() {
  const MonoTime now = context_.loop().now();
  Duration lag;
  for (size_t i = 0; i < pings_.size(); ++i) {
    Ping& ping = pings_[i];
    if (ping.posted_at && !ping.has_run->exchange(false)) {
      lag = std::max(lag, now - *ping.posted_at);
      continue;
    }
    ping.posted_at = now;
    context_.ports().loops[i].loop.post_behind_requests(
        [has_run = ping.has_run] { *has_run = true; });
  }
  return lag;
}

Duration BusyNotices::check(FailoverTiming timing) {
  const Duration lag = measure_lag();
  // A heartbeat takes about three turns of a loop, so a smaller lag cannot make it too late.
  if (lag.us * 2 < timing.heartbeat_interval().us) return {};
  std::set<BrokerId> witnesses = std::exchange(pinged_by_, {});
  for (const Incarnation& each : witnesses_of(context_.self(), client_.view()->brokers()))
    witnesses.insert(each.id);
  for (const BrokerId id : witnesses) {
    if (!notified_.insert(id).second) continue;
    client_.send<PeerHeartbeatResponse>(id, PeerHeartbeatRequest{id, 0, context_.self()},
                                        {.version = 0},
                                        [this, id](const auto&) { notified_.erase(id); });
  }
  // A loop that is stuck for good must not keep this broker from reporting others.
  return std::min(lag, Duration{timing.silence.us * Detector::kBusySilences});
}

}  // namespace quokka
