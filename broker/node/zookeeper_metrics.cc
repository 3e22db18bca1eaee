#include "broker/node/zookeeper_metrics.h"

namespace quokka {
namespace {

constexpr char kSessionFamily[] = "kafka_server_SessionExpireListener";

}  // namespace

ZookeeperMetrics::ZookeeperMetrics(Registry& registry, ZookeeperSession& session)
    : session_(session),
      connects_(registry.meter(kSessionFamily, "ZooKeeperSyncConnectsPerSec")),
      disconnects_(registry.meter(kSessionFamily, "ZooKeeperDisconnectsPerSec")),
      expirations_(registry.meter(kSessionFamily, "ZooKeeperExpiresPerSec")),
      authentication_failures_(registry.meter(kSessionFamily, "ZooKeeperAuthFailuresPerSec")),
      connected_(registry.gauge(kSessionFamily, "SessionState", {{"state", "CONNECTED"}})),
      connecting_(registry.gauge(kSessionFamily, "SessionState", {{"state", "CONNECTING"}})),
      expired_(registry.gauge(kSessionFamily, "SessionState", {{"state", "EXPIRED"}})) {
  enter(connecting_);
  Timing& latency =
      registry.timing("kafka_server_ZooKeeperClientMetrics", "ZooKeeperRequestLatencyMs");
  session.observe_latency([&latency](Duration took) { latency.record(took); });
  session.add_listener(*this);
}

void ZookeeperMetrics::tick() {
  authentication_failures_.mark(session_.authentication_failures() -
                                authentication_failures_.count());
}

void ZookeeperMetrics::on_session(SessionEvent event) {
  switch (event) {
    case SessionEvent::established:
    case SessionEvent::reconnected:
      connects_.mark();
      return enter(connected_);
    case SessionEvent::disconnected:
      disconnects_.mark();
      return enter(connecting_);
    case SessionEvent::expired:
      expirations_.mark();
      return enter(expired_);
  }
}

void ZookeeperMetrics::enter(const Gauge& state) {
  for (Gauge* each : {&connected_, &connecting_, &expired_}) each->set(each == &state ? 1 : 0);
}

}  // namespace quokka
