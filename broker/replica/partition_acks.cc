// The methods of PartitionMonitor that decide when an appended batch is acknowledged.
#include <algorithm>
#include <utility>

#include "broker/replica/group_commit.h"
#include "broker/replica/partition_monitor.h"
#include "protocol/base/guard.h"

namespace quokka {

// Requests that wait for record_ack_epoch() notice a hung disk after this time.
constexpr Duration kRecordCheckInterval = Duration::seconds(1);

void PartitionMonitor::await_ack(Append& append, Afterwards& after) {
  const Log& log = *log_->log;
  const Offset required = append.result->result.last_offset + 1;
  const bool is_committed = leading()->high_watermark() >= required;
  const auto take_ack = [&](MonoTime give_up) {
    append.result->waits = true;
    return ParkedRequests::Ack{required, give_up, std::move(append.on_done)};
  };
  // The isolation has begun during the write.
  if (!is_committed && leadership()->is_isolated)
    return after.released.acks.push_back({take_ack({}).done, ErrorCode::NOT_LEADER_OR_FOLLOWER});
  if (append.terms.ack_when == AckWhen::committed) {
    if (!is_committed) parked_.park_until_committed(take_ack(append.terms.give_up));
    return;
  }
  if (!is_committed) record_ack_epoch(after);
  if (!is_committed && guard_on("W4")) {
    // The report of a disk outlasts its hang, and can still move the leadership. Below the minimum
    // ISR, no replication would end the wait.
    const DirectoryHealthPtr& disk = log.files().health();
    const bool is_disk_suspected =
        disk->hangs() || (disk->activity().is_reported && leading()->has_enough_replicas());
    if (const auto until = held_acks_.hold_until(surroundings_.clock.now(), is_disk_suspected,
                                                 leading()->has_enough_replicas()))
      return held_acks_.hold(take_ack(*until), after.end_holds_at);
  }
  // Until the epoch is on the disk, a restart would truncate the records without a copy. Their
  // replication ends the wait too.
  if (!is_committed && pending_records_ > 0) {
    if (!parked_.has_holds()) after.end_holds_at = surroundings_.clock.now() + kRecordCheckInterval;
    return parked_.hold(take_ack(surroundings_.clock.now()));
  }
  if (!is_committed) log_->acks.end = std::max(log_->acks.end, required);
  if (is_unsynced(log) && log.local().recovery_point() < required)
    parked_.park_until_flushed(take_ack(append.terms.give_up));
}

void PartitionMonitor::record_ack_epoch(Afterwards& after) {
  const LeaderEpoch epoch = log_->log->epochs().latest();
  if (std::exchange(log_->acks.epoch, epoch) == epoch || std::exchange(after.stores_record, true))
    return;
  ++pending_records_;
}

// A failed write ends the wait too, so that acks=1 does not depend on the followers while the disk
// is full.
void PartitionMonitor::on_ack_epoch_recorded() {
  {
    StateLock lock(*log_->mutex);
    if (--pending_records_ > 0 || !parked_.has_holds()) return;
  }
  end_holds();
}

bool PartitionMonitor::hold_acks(MonoTime until, AckCallback replicated) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    // PrepareLeaderChange has its own connection, so it can overtake the LeaderAndIsr request that
    // makes this broker the leader.
    held_acks_.begin_leader_change(until);
    if (!leading()) return false;
    const Offset end = log_->log->log_end();
    if (leading()->high_watermark() >= end) return false;
    held_acks_.hold({end, until, std::move(replicated), false}, after.end_holds_at);
  }
  perform(std::move(after));
  return true;
}

void PartitionMonitor::end_holds() {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    const Log& log = *log_->log;
    const bool is_disk_bad = log.files().health()->hangs() || log.files().health()->offline();
    const Offset durable_end = is_unsynced(log) ? log.local().recovery_point() : log.log_end();
    // A leader that has lost its registration may have been replaced without hearing of it.
    if (leading() && !is_confirmed_)
      parked_.release_all(ErrorCode::NOT_LEADER_OR_FOLLOWER, after.released);
    else if (pending_records_ > 0 && !is_disk_bad && parked_.has_holds())
      after.end_holds_at = surroundings_.clock.now() + kRecordCheckInterval;
    else
      after.end_holds_at = held_acks_.on_timer(surroundings_.clock.now(), is_disk_bad,
                                               leading() && leading()->has_enough_replicas(),
                                               durable_end, after.released);
    log_->acks.end = std::max(log_->acks.end, after.released.unreplicated_end);
    const MonoTime now = surroundings_.clock.now();
    if (leading() && parked_.has_holds() && now < surroundings_.ack_hold.cut_hold_end())
      collect(leading()->on_tick(now, surroundings_.ack_hold.cut_lag_max()), after);
  }
  perform(std::move(after));
}

}  // namespace quokka
