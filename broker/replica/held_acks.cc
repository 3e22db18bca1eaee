#include "broker/replica/held_acks.h"

#include <algorithm>
#include <utility>

namespace quokka {
namespace {

// A follower that works needs less time than this. If the disk still hangs then, the request fails.
constexpr Duration kDiskHoldTime = Duration::seconds(3);
// No timer is set further ahead, so that held requests notice a hold that has been shortened.
constexpr Duration kHoldTimerMax = Duration::seconds(30);

// The time is rounded down, so that the holds of one second share a timer.
MonoTime rounded_after(MonoTime now, Duration wait) {
  return MonoTime{now.us - now.us % 1'000'000} + wait;
}

}  // namespace

// A cut can last for hours, and below the minimum ISR, no replication would end the wait.
MonoTime HeldAcks::broker_hold_end(MonoTime now, bool has_enough_replicas) {
  return std::max(broker_hold_.until(now),
                  has_enough_replicas ? broker_hold_.cut_hold_end() : kLongAgo);
}

std::optional<MonoTime> HeldAcks::hold_until(MonoTime now, bool is_disk_suspected,
                                             bool has_enough_replicas) {
  MonoTime until = std::max(leader_change_until_, broker_hold_end(now, has_enough_replicas));
  // The controller is replacing this leader, and the disk may block the request that says so.
  if (is_disk_suspected) until = std::max(until, rounded_after(now, kDiskHoldTime));
  if (until <= now) return std::nullopt;
  return std::min(until, rounded_after(now, kHoldTimerMax));
}

void HeldAcks::hold(ParkedRequests::Ack ack, std::optional<MonoTime>& timer) {
  if (std::exchange(last_timer_, ack.give_up) != ack.give_up)
    timer = std::max(timer.value_or(ack.give_up), ack.give_up);
  parked_.hold(std::move(ack));
}

std::optional<MonoTime> HeldAcks::on_timer(MonoTime now, bool disk_hangs, bool has_enough_replicas,
                                           Offset durable_end, ReleasedRequests& released) {
  if (const MonoTime renewed = broker_hold_end(now, has_enough_replicas); now < renewed) {
    const MonoTime next = std::min(renewed, rounded_after(now, kHoldTimerMax));
    return std::exchange(last_timer_, next) != next ? std::optional(next) : std::nullopt;
  }
  // A leader that is cut off, or whose disk hangs, may have been replaced without hearing of it.
  if (broker_hold_.is_cut_off(now) || disk_hangs)
    parked_.fail_holds(now, released);
  else
    parked_.end_holds(now, durable_end, released);
  return std::nullopt;
}

}  // namespace quokka
