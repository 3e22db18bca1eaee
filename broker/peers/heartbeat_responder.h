// Responds to the PeerHeartbeat requests of this broker's witnesses.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "broker/peers/leader_news.h"
#include "broker/request/call.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"

namespace quokka {

// A request waits on the loop of its connection. The coordination loop has no part in it, so a
// controller that is busy with a large event is not taken for dead.
//
// FailoverSubsystem owns it, and the event loops call it. It must outlive their last task.
class HeartbeatResponder {
 public:
  static constexpr Duration kWaitMax = Duration::seconds(60);

  // Callbacks that notify this broker's failure detector. Any thread may call them.
  struct Listeners {
    std::function<void(BrokerId)> on_busy;  // see BusyNotices
    std::function<void(BrokerId, BrokerEpoch)> on_controlled_shutdown;
    std::function<void(PartitionLeaders)> on_leaders{};
    std::function<void(BrokerId)> on_request_without_zookeeper{};
  };

  // The view must outlive this object.
  HeartbeatResponder(const ViewHolder& view, Listeners listeners)
      : view_(view), listeners_(std::move(listeners)) {}

  void on_busy_notice(BrokerId sender) const { listeners_.on_busy(sender); }
  // The controller calls it after broker `id` has completed its controlled shutdown. A busy
  // controller can miss the heartbeat response in which that broker announces its stop.
  void on_controlled_shutdown(BrokerId id, BrokerEpoch epoch) const {
    listeners_.on_controlled_shutdown(id, epoch);
  }
  // On the call's loop.
  void respond_to(const PeerHeartbeatRequest& request, CallPtr call) EXCLUDES(mutex_);
  // Any thread. Responses report this until the next call.
  void set_state(bool lacks_zookeeper, std::vector<BrokerId> lost_peers) EXCLUDES(mutex_);
  // Any thread. Returns whether a request has had has_reports since the last call.
  bool take_has_reports() { return has_reports_.exchange(false); }
  // Any thread. Responds at once with is_stopping, so that the witnesses do not report the shutdown
  // as a failure.
  void announce_stop() EXCLUDES(mutex_);

 private:
  void respond(uint64_t number, BrokerId leaders_wanted_by, int64_t leaders_revision)
      EXCLUDES(mutex_);

  const ViewHolder& view_;
  const Listeners listeners_;
  std::atomic<bool> has_reports_{false};
  Mutex mutex_;
  bool lacks_zookeeper_ GUARDED_BY(mutex_) = false;
  std::vector<BrokerId> lost_peers_ GUARDED_BY(mutex_);
  std::map<uint64_t, CallPtr> waiting_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  bool is_stopping_ GUARDED_BY(mutex_) = false;
};

}  // namespace quokka
