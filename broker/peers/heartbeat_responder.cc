#include "broker/peers/heartbeat_responder.h"

#include <algorithm>
#include <utility>

#include "broker/request/reply.h"
#include "protocol/base/timer_grid.h"
#include "protocol/messages/peer_heartbeat.h"

namespace quokka {

void HeartbeatResponder::respond_after(Duration wait, CallPtr call) {
  Loop& loop = call->loop();
  uint64_t number = 0;
  bool is_stopping = false;
  {
    const MutexLock lock(mutex_);
    number = ++last_number_;
    is_stopping = is_stopping_;
    waiting_.emplace(number, std::move(call));
  }
  if (is_stopping || wait.us <= 0) return respond(number);
  // All witnesses get their responses at the same instants.
  loop.call_at(next_multiple(loop.now(), std::min(wait, kWaitMax)),
               [this, number] { respond(number); });
}

void HeartbeatResponder::respond(uint64_t number) {
  CallPtr call;
  PeerHeartbeatResponse response;
  {
    const MutexLock lock(mutex_);
    if (auto found = waiting_.extract(number)) call = std::move(found.mapped());
    response.is_stopping = is_stopping_;
  }
  if (call) reply(std::move(call), response);
}

void HeartbeatResponder::announce_stop() {
  std::map<uint64_t, CallPtr> waiting;
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
    waiting.swap(waiting_);
  }
  for (auto& [number, call] : waiting)
    reply(std::move(call), PeerHeartbeatResponse{.is_stopping = true});
}

}  // namespace quokka
