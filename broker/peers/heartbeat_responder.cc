#include "broker/peers/heartbeat_responder.h"

#include <algorithm>
#include <utility>

#include "broker/request/reply.h"
#include "protocol/base/timer_grid.h"
#include "protocol/messages/peer_heartbeat.h"

namespace quokka {

void HeartbeatResponder::set_state(bool lacks_zookeeper, std::vector<BrokerId> lost_peers) {
  const MutexLock lock(mutex_);
  lacks_zookeeper_ = lacks_zookeeper;
  lost_peers_ = std::move(lost_peers);
}

void HeartbeatResponder::respond_to(const PeerHeartbeatRequest& request, CallPtr call) {
  if (request.has_reports) has_reports_ = true;
  if (!request.leaders.empty())
    listeners_.on_leaders({request.leaders.begin(), request.leaders.end()});
  const Duration wait = Duration::millis(request.wait_ms);
  const BrokerId sender = request.leaders_wanted_by;
  if (sender.value >= 0) listeners_.on_request_without_zookeeper(sender);
  const int64_t revision = request.leaders_revision;
  Loop& loop = call->loop();
  uint64_t number = 0;
  bool is_stopping = false;
  {
    const MutexLock lock(mutex_);
    number = ++last_number_;
    is_stopping = is_stopping_;
    waiting_.emplace(number, std::move(call));
  }
  if (is_stopping || wait.us <= 0) return respond(number, sender, revision);
  // All witnesses get their responses at the same instants.
  loop.call_at(next_multiple(loop.now(), std::min(wait, kWaitMax)),
               [this, number, sender, revision] { respond(number, sender, revision); });
}

void HeartbeatResponder::respond(uint64_t number, BrokerId leaders_wanted_by,
                                 int64_t leaders_revision) {
  CallPtr call;
  PeerHeartbeatResponse response{.has_relay = true};
  std::vector<BrokerId> lost_peers;
  {
    const MutexLock lock(mutex_);
    if (auto found = waiting_.extract(number)) call = std::move(found.mapped());
    response.is_stopping = is_stopping_;
    response.lacks_zookeeper = lacks_zookeeper_;
    if (lacks_zookeeper_) lost_peers = lost_peers_;
  }
  if (!call) return;
  PartitionLeaders leaders;
  if (leaders_wanted_by.value >= 0) {
    const ClusterViewPtr view = view_.get();
    const auto revision = static_cast<int64_t>(view->revision());
    if (revision != leaders_revision && may_have_been_replaced(*view, leaders_wanted_by)) {
      leaders = leaders_for(*view, leaders_wanted_by);
      response.leaders_revision = revision;
    }
  }
  response.leaders = leaders;
  response.lost_peers = lost_peers;
  reply(std::move(call), response);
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
