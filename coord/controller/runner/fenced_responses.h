// Keeps a FENCED_LEADER_EPOCH response from stalling a leader that runs Kafka 2.8.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "coord/controller/effects.h"
#include "coord/controller/events.h"

namespace quokka {

// LeaderAndIsr makes Kafka 2.8 drop a partition's pending proposal, even if it is in flight. The
// leader takes the response to it for that of its next proposal, which then stays pending until
// another leader epoch begins (KAFKA-12686). After a top-level error, it instead builds a new
// request from what is pending. Kafka 3.0 sends the same version, but keeps the old proposal until
// it gets the partition's error.
//
// The error of a partition is therefore withheld until the leader has built its request after
// handling LeaderAndIsr, or has repeated it 100 times. ControllerRunner owns this object and calls
// it on the controller's loop.
class FencedResponses {
 public:
  // Returns true if the request must fail as a whole instead of getting `response`.
  // `has_pending_requests` says whether the leader has yet to respond to a control request.
  bool withhold(const AlterIsrRequest& request, const LiveBroker& leader,
                const AlterIsrAnswer& response, bool has_pending_requests);

 private:
  using Proposals = std::set<std::pair<TopicPartition, LeaderEpoch>>;
  struct Withheld {
    // This identifies the connection. On a new one, Kafka resends a request unchanged.
    MonoTime connected_at;
    Proposals proposals;
    int repeats = 0;
    // The leader had responded to all control requests when the last request failed, so it builds
    // the next request from the state after LeaderAndIsr.
    bool has_handled_roles = false;
  };

  std::map<BrokerId, Withheld> by_leader_;
};

}  // namespace quokka
