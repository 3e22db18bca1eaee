// Decides when acks=1 must wait for replication because this broker may be losing its leaderships.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "protocol/base/time.h"

namespace quokka {

// A broker that was frozen or cut off may have been replaced without knowing it. Records that it
// then acknowledged with acks=1 would be truncated, such as those that piled up in its sockets. So
// when the heartbeats of its witnesses stop, acks=1 waits for the followers. If the broker still
// leads, that adds only the latency of replication.
//
// The hold is renewed while the broker reaches neither a witness nor ZooKeeper, for at most a
// session timeout. After a contact, it lasts long enough for the news of a failover to arrive.
//
// ReplicaTable owns it. Any thread may call it.
class AckHold {
 public:
  // `silence` is quokka.failover.silence.ms. Zero turns the hold off.
  void set_times(Duration silence, Duration session_timeout, MonoTime now) {
    silence_us_ = silence.us;
    // A hold that began with a longer silence is shortened.
    if (until_us_ > now.us + 2 * silence.us) begin(now);
    cut_until_us_ = std::min<int64_t>(cut_until_us_, now.us + 2 * silence.us);
    session_timeout_us_ = session_timeout.us;
  }
  // A witness's heartbeat has arrived. If it comes after a gap, it begins a hold itself.
  void on_heartbeat(MonoTime now) {
    (void)until(now);
    last_heartbeat_us_ = now.us;
    on_contact(now);
  }
  // Returns true if neither a witness nor ZooKeeper has been heard since the heartbeats stopped.
  // The caller then checks whether ZooKeeper responds, and calls on_contact() if it does.
  bool is_cut_off(MonoTime now) {
    (void)until(now);
    return cut_off_until_us_ != kNone;
  }
  void on_contact(MonoTime now) {
    if (now.us < cut_off_until_us_.exchange(kNone) && until_us_ < now.us + silence_us_)
      until_us_ = now.us + silence_us_;
  }
  // Holds acks=1 for twice the silence.
  void begin(MonoTime now) { until_us_ = now.us + 2 * silence_us_; }
  // A follower may have been cut from this broker, and may take over. This holds only acks=1.
  void on_cut(MonoTime now) {
    cut_until_us_ = std::max<int64_t>(cut_until_us_, now.us + 2 * silence_us_);
  }
  MonoTime cut_hold_end() const { return {cut_until_us_}; }
  // A follower that delays such a hold for this long leaves the ISR, even below the minimum. The
  // controller would have moved the leadership by then if another replica could use it.
  Duration cut_lag_max() const { return {6 * silence_us_}; }

  // The only live broker has no witnesses. It cannot be suspected, and expects no heartbeats.
  void set_has_witnesses(bool has_witnesses) {
    if (has_witnesses_.exchange(has_witnesses) && !has_witnesses) last_heartbeat_us_ = kNone;
  }
  // Takes the interval of each heartbeat, which depends on its sender's quokka.failover.silence.ms.
  void on_heartbeat_interval(Duration interval) {
    if (interval.us == 0) return;  // the first heartbeat of a connection does not wait
    if (interval.us <= silence_us_ / 3)
      slow_heartbeats_ = 0;
    else
      slow_heartbeats_ = slow_heartbeats_ == kNone ? kSlowHeartbeatsMax : slow_heartbeats_ + 1;
  }
  // Returns true if a failover may have happened that this broker has not heard of. If all
  // witnesses have a much longer silence, every heartbeat is late, and a hold proves nothing.
  bool may_have_missed_failover(MonoTime now) {
    if (!has_witnesses_ || slow_heartbeats_ >= kSlowHeartbeatsMax) return false;
    return until(now) > now || is_cut_off(now);
  }

  // Returns the end of the latest hold, at which the caller must ask again. The first caller after
  // a pause of the process begins the hold, because no timer has run yet.
  MonoTime until(MonoTime now) {
    int64_t last = last_heartbeat_us_;
    if (last != kNone && silence_us_ > 0 && now.us - last > silence_us_ / 2) {
      begin(now);
      cut_off_until_us_ = now.us + session_timeout_us_;
      last_heartbeat_us_.compare_exchange_strong(last, kNone);
    }
    if (now.us < cut_off_until_us_ && now.us >= until_us_) begin(now);
    return {until_us_};
  }

 private:
  static constexpr int64_t kNone = INT64_MIN;
  // A run of this many slow heartbeats shows that no witness sends fast ones.
  static constexpr int64_t kSlowHeartbeatsMax = 8;

  std::atomic<bool> has_witnesses_{false};
  std::atomic<int64_t> slow_heartbeats_{kNone};  // consecutive ones; kNone before any heartbeat
  std::atomic<int64_t> silence_us_{0};
  std::atomic<int64_t> session_timeout_us_{0};
  std::atomic<int64_t> last_heartbeat_us_{kNone};
  std::atomic<int64_t> cut_off_until_us_{kNone};
  std::atomic<int64_t> cut_until_us_{kNone};
  std::atomic<int64_t> until_us_{kNone};
};

}  // namespace quokka
