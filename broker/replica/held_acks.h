// Decides how long the acks=1 requests of one partition wait for replication.
#pragma once

#include <optional>

#include "broker/replica/ack_hold.h"
#include "broker/replica/parked_requests.h"

namespace quokka {

// A leader that may soon be replaced, or may have been already, must not acknowledge records that
// its successor lacks. There are three such times: a planned change of this partition's leader, a
// hold of the whole broker (see AckHold), and a disk that hangs or is still reported as hung.
//
// Owned by a Partition and guarded by its lock. The partition sets the timers that it asks for.
class HeldAcks {
 public:
  HeldAcks(ParkedRequests& parked, AckHold& broker_hold)
      : parked_(parked), broker_hold_(broker_hold) {}

  void begin_leader_change(MonoTime until) { leader_change_until_ = until; }
  void end_leader_change() { leader_change_until_ = kLongAgo; }

  // Returns how long a new acks=1 request may wait for replication, as a deadline. Returns nullopt
  // if the request need not wait for the followers.
  std::optional<MonoTime> hold_until(MonoTime now, bool is_disk_suspected,
                                     bool has_enough_replicas);
  // Holds `ack` until its `give_up`. If no timer is set for that time yet, `timer` is raised to it.
  void hold(ParkedRequests::Ack ack, std::optional<MonoTime>& timer);
  // Ends the holds whose time is over. Returns the time of the next timer if they were renewed.
  std::optional<MonoTime> on_timer(MonoTime now, bool disk_hangs, bool has_enough_replicas,
                                   Offset durable_end, ReleasedRequests& released);

 private:
  MonoTime broker_hold_end(MonoTime now, bool has_enough_replicas);

  static constexpr MonoTime kLongAgo{INT64_MIN};

  ParkedRequests& parked_;
  AckHold& broker_hold_;
  MonoTime leader_change_until_ = kLongAgo;
  MonoTime last_timer_ = kLongAgo;
};

}  // namespace quokka
