// Kafka's metrics about the ZooKeeper client: SessionExpireListener and ZooKeeperClientMetrics.
#pragma once

#include "broker/metrics/registry.h"
#include "coord/session/zookeeper_session.h"

namespace quokka {

// Counts the events of the broker's session and times its requests. CoordinationSubsystem owns it
// and calls it on the coordination loop. The registry and the session must outlive it.
class ZookeeperMetrics final : public ZookeeperListener {
 public:
  // Must be constructed before the session is established.
  ZookeeperMetrics(Registry& registry, ZookeeperSession& session);
  ~ZookeeperMetrics() { session_.remove_listener(*this); }
  ZookeeperMetrics(const ZookeeperMetrics&) = delete;
  ZookeeperMetrics& operator=(const ZookeeperMetrics&) = delete;

  // Reads the number of failed authentications, which cause no session event.
  void tick();

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent /*event*/, const std::string& /*path*/) override {}

 private:
  void enter(const Gauge& state);

  ZookeeperSession& session_;
  Meter& connects_;
  Meter& disconnects_;
  Meter& expirations_;
  Meter& authentication_failures_;
  // The gauge of the current state is 1, and the others are 0.
  Gauge& connected_;
  Gauge& connecting_;
  Gauge& expired_;
};

}  // namespace quokka
