// Delays the response to an admin request until the brokers have applied the change. A client may
// send its next request to any broker, and must not be told there that its new topic does not
// exist.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "coord/controller/peers.h"
#include "coord/controller/runner/topic_waits.h"
#include "coord/view/suspicions.h"
#include "protocol/base/function.h"
#include "protocol/base/scope.h"

namespace quokka {

// Tracks the LeaderAndIsr, UpdateMetadata and StopReplica requests that have no response yet.
// ControllerRunner owns this object and calls it on the controller's loop.
class PropagationWaits {
 public:
  // This limit keeps a crashed broker from blocking admin requests until its session expires.
  static constexpr Duration kWaitMax = Duration::seconds(2);

  explicit PropagationWaits(Loop& loop) : loop_(loop), waits_(loop) {}

  // The runner reports here what it passes to Peers and receives from it. Peers delivers the
  // responses of a broker in the order of the requests.
  void set_brokers(const std::vector<PeerAddress>& brokers);
  void on_request(BrokerId to);
  void on_response(BrokerId from);
  bool has_pending_requests(BrokerId to) const;
  // Unreachable suspects are not awaited.
  void set_suspicions(const Suspicions& suspicions);

  // Calls `done` once the brokers have responded to all requests so far, at the latest after
  // kWaitMax. A broker whose oldest pending request is kWaitMax old is not awaited, so it does not
  // delay every command of a script. The client may give up at `deadline`, so the wait also ends
  // after half of the time until then.
  void wait(MonoTime deadline, Task done);
  // Removes every wait without calling its `done`.
  void drop_all() { waits_.drop_all(); }

 private:
  struct Request {
    uint64_t number = 0;  // counts the requests to all brokers
    MonoTime queued_at;
  };
  struct Queue {
    BrokerEpoch epoch;
    std::deque<Request> requests;
  };

  void end_finished_waits();

  Loop& loop_;
  std::map<BrokerId, Queue> queues_;
  std::set<BrokerId> unreachable_;
  uint64_t next_number_ = 0;
  uint64_t first_awaited_ = 0;  // no request with a lower number is awaited
  Scope overdue_{loop_};        // its timer fires when the oldest awaited request is kWaitMax old
  TopicWaits waits_;
};

}  // namespace quokka
