// Tells a network cut from the failure of a broker, by asking that broker through ZooKeeper. PURE.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "coord/failover/detector.h"

namespace quokka {

// It covers all peers, and pings one through ZooKeeper when its heartbeat response is late:
//
//   heartbeats | ping      | evidence
//   -----------+-----------+--------------------------------------------------------------------
//   fail       | is taken  | cut
//   fail       | is unread | absent
//   succeed    | is unread | absent if the peer has a cut to report; stranded for the controller
//
// ZooKeeper's responses prove that this broker is not the isolated one, so these findings need
// neither a second witness nor a limit, unlike those of Detector. The class Heartbeats owns it and
// calls it on the coordination loop.
class Reachability {
 public:
  struct Response {
    Duration next_within;    // the time for which the peer may hold the next heartbeat
    bool has_relay = false;  // Release 0.4.0 takes no pings.
    bool lacks_zookeeper = false;
    std::vector<BrokerId> lost_peers{};  // those that it would report if it had ZooKeeper
  };
  enum class Failure { other, refused, authentication };
  struct LostPeers {
    std::vector<BrokerId> all{};
    std::vector<BrokerId> silent{};   // These do not refuse connections.
    std::vector<BrokerId> reached{};  // The state of any other peer is unknown.
  };
  struct Situation {
    BrokerId self, controller;
    bool has_reports = false;  // ZooKeeper has a failure report of any broker.
    Duration own_lag{};        // see Detector::set_own_lag()
  };

  // The reconnect backoff gives the witnesses on the ring a lead, which saves needless reports.
  static constexpr int kRefusalsNeeded = Detector::kRefusalsNeeded + 2;
  // Counting checks instead of time leaves out the pauses of this broker and of ZooKeeper. A peer
  // behind a cut gets twice as many, because it is pinged for as long as the cut lasts.
  static constexpr int kUnreadChecksNeeded = 6;

  // Peers that stay keep their state.
  void watch(const std::vector<Incarnation>& peers, FailoverTiming timing, MonoTime now);
  void on_response(BrokerId id, Response response, MonoTime now);
  // Returns true if the peer should be pinged at once.
  bool on_failure(BrokerId id, Failure failure, MonoTime now);
  // These three are as in Detector, except that a stopping peer is never reported.
  void on_stopping(BrokerId id);
  void on_controlled_shutdown(BrokerId id) { peers_.at(id).has_shut_down = true; }
  void on_busy(BrokerId id, MonoTime now);
  // The peer has said in a heartbeat of its own that it lacks ZooKeeper.
  void on_request_without_zookeeper(BrokerId id, MonoTime now);
  void on_receipt(BrokerId id, bool is_taken, MonoTime now);
  // Call it once per heartbeat interval. Returns the peers to ping.
  std::vector<BrokerId> on_check(const Situation& situation, MonoTime planned, MonoTime now);

  std::vector<Detector::Loss> losses() const;
  // Returns true if the peer responds in time, and is not stopping.
  bool responds(BrokerId id, MonoTime now) const;
  // Returns the peers whose response is late by at least `lateness`.
  std::vector<BrokerId> late_peers(Duration lateness, MonoTime now) const;
  // Returns the late peers that may have replaced this broker, which lacks ZooKeeper. The result is
  // empty if a peer with ZooKeeper responds, because that one would report the new leaders.
  LostPeers possible_successors(Duration lateness, MonoTime now) const;

 private:
  struct Peer {
    BrokerEpoch epoch;
    MonoTime heard_at;  // the last response, or the beginning of the watch
    MonoTime due;       // The next response is late from this time on.
    Response last{};
    bool has_responded = false, has_shut_down = false;
    bool is_exempt = false;  // It is stopping, or the authentication fails.
    int refusals = 0, responses = 0, unread_checks = 0;  // in a row
    std::optional<Evidence> if_unread{};                 // It is set while the peer is pinged.
    std::optional<MonoTime> alive_since{};  // the first receipt since the last response
    MonoTime next_ping{};
    std::optional<MonoTime> asked_without_zookeeper_at{};
    std::map<Evidence, Duration> findings{};  // with their ages
  };

  bool is_late(const Peer& peer, MonoTime now) const;
  std::optional<Evidence> reason_to_ping(BrokerId id, const Situation& situation,
                                         MonoTime now) const;

  FailoverTiming timing_;
  std::map<BrokerId, Peer> peers_;
};

}  // namespace quokka
