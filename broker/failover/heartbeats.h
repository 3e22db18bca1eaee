// Sends this broker's heartbeats to the brokers that it watches.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/failover/busy_notices.h"
#include "broker/subsystem/node_context.h"
#include "coord/causes/problem.h"
#include "coord/failover/detector.h"
#include "protocol/base/backoff.h"
#include "protocol/messages/peer_heartbeat.h"

namespace quokka {

// Sends PeerHeartbeat requests, and passes their results to Detector. Each watched broker, called a
// subject, has a connection of its own with one request in flight. FailoverSubsystem owns this
// object and calls it on the coordination loop.
class Heartbeats {
 public:
  // `changed` runs after losses() has changed, never within a call.
  Heartbeats(NodeContext& context, Task changed);

  // Follows the brokers of the view and the timing. It stops all heartbeats if failover is off.
  void update(FailoverTiming timing);
  void on_busy(BrokerId id) { detector_.on_busy(id, context_.loop().now()); }
  // Does nothing if this broker does not watch `broker`.
  void on_controlled_shutdown(const Incarnation& broker);
  const std::vector<Detector::Loss>& losses() const { return losses_; }
  // Returns a problem for each subject whose last heartbeat failed in the authentication.
  Problems authentication_failures() const;

 private:
  struct Link {
    Link(const NodeContext& context, Duration timeout)
        : client(context.broker_client("heartbeat", timeout)), scope(context.loop()) {}
    BrokerClient client;
    Backoff retries{};
    bool has_responded = false;
    std::optional<Error> last_error{};  // nullopt after a response
    Scope scope;
  };

  void send(BrokerId id, Link& link);
  void on_result(BrokerId id, Link& link, const Result<Answer<PeerHeartbeatResponse>>& result);
  void plan_check();
  void report_changes();

  NodeContext& context_;
  Task changed_;
  FailoverTiming timing_;
  int64_t brokers_digest_ = 0;
  Detector detector_;
  BusyNotices busy_notices_{context_};
  std::map<Incarnation, std::unique_ptr<Link>> links_;
  std::vector<Detector::Loss> losses_;
  Scope scope_;
  Scope::Timer check_{scope_};
};

}  // namespace quokka
