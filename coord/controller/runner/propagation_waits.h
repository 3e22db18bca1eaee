// Delays the response to an admin request until the brokers have applied the change. A client may
// send its next request to any broker, and must not be told there that its new topic does not
// exist.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "coord/controller/peers.h"
#include "coord/controller/runner/topic_waits.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"

namespace quokka {

// Tracks the control requests that await a response. The controller's runner owns it, and uses it
// on the controller's loop.
class PropagationWaits {
 public:
  // A broker that has crashed stays registered until its ZooKeeper session expires, so the wait
  // needs a limit.
  static constexpr Duration kWaitMax = Duration::seconds(2);

  explicit PropagationWaits(Loop& loop) : loop_(loop), waits_(loop) {}

  // These three mirror the calls of Peers, which delivers the responses of a broker in order.
  void set_brokers(const std::vector<PeerAddress>& brokers);
  void on_request(BrokerId to);
  void on_response(BrokerId from);

  // Calls `done` once the brokers have responded to all requests so far, or after `timeout`, but
  // at the latest after kWaitMax. A broker that has owed a response for kWaitMax is not awaited, so
  // it does not delay every request of a script.
  void wait(Task done, Duration timeout = kWaitMax);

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
  uint64_t next_number_ = 0;
  uint64_t first_awaited_ = 0;  // no request with a lower number is awaited
  TopicWaits waits_;
};

}  // namespace quokka
