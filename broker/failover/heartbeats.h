// Sends this broker's heartbeats to all other brokers.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/failover/busy_notices.h"
#include "broker/failover/zookeeper_probe.h"
#include "broker/peers/heartbeat_responder.h"
#include "broker/subsystem/node_context.h"
#include "coord/causes/problem.h"
#include "coord/failover/detector.h"
#include "coord/failover/reachability.h"
#include "protocol/base/backoff.h"
#include "protocol/messages/peer_heartbeat.h"

namespace quokka {

// Sends PeerHeartbeat requests, and passes their results to Reachability and, for the successors
// on the ring, to Detector. Each broker, called a subject, has a connection of its own with one
// request in flight. FailoverSubsystem owns this object and calls it on the coordination loop.
class Heartbeats {
 public:
  // These callbacks run in tasks of their own, and never within a call to this object.
  struct Listeners {
    Task on_losses;  // after losses() has changed
    Function<void(PartitionLeaders)> on_leaders;
    Function<void(const Reachability::LostPeers&)> on_lost_peers;  // see IsolationRule
  };

  Heartbeats(NodeContext& context, HeartbeatResponder& responder, Listeners listeners);

  // Follows the brokers of the view and the timing. It stops all heartbeats if failover is off.
  void update(FailoverTiming timing);
  void set_has_reports(bool has_reports) { has_reports_ = has_reports; }
  bool is_successor(const Incarnation& broker) const {
    return std::ranges::contains(successors_, broker);
  }
  bool responds(BrokerId id) const { return reachability_.responds(id, context_.loop().now()); }
  void on_busy(BrokerId id);
  void on_request_without_zookeeper(BrokerId id) {
    reachability_.on_request_without_zookeeper(id, context_.loop().now());
  }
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
    bool is_successor = false;
    bool has_responded = false;  // to the last heartbeat
    bool is_stopping = false;
    bool lacks_zookeeper = false;
    uint64_t sent_revision = 0;  // of the leaders in a request
    int64_t received_revision = 0;
    std::optional<Error> last_error{};  // nullopt after a response
    Scope scope;
  };

  void send(BrokerId id, Link& link);
  void on_result(BrokerId id, Link& link, const Result<Answer<PeerHeartbeatResponse>>& result);
  void on_response(BrokerId id, Link& link, const PeerHeartbeatResponse& response);
  Duration interval_of(const Link& link) const;
  void on_ping(BrokerId id);
  void plan_check();
  void check(MonoTime planned);
  void report_changes();

  NodeContext& context_;
  HeartbeatResponder& responder_;
  Listeners listeners_;
  FailoverTiming timing_;
  int64_t brokers_digest_ = 0;
  std::vector<Incarnation> successors_;
  Detector detector_;
  Reachability reachability_;
  MonoTime next_ping_round_;
  ZookeeperProbe zookeeper_;
  bool has_reports_ = false, lacks_zookeeper_ = false;
  BusyNotices busy_notices_{context_};
  std::map<Incarnation, std::unique_ptr<Link>> links_;
  std::vector<Detector::Loss> losses_;
  Scope scope_;
  Scope::Timer check_{scope_};
};

}  // namespace quokka
