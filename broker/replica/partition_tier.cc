#include "broker/replica/partition_tier.h"

#include "broker/replica/replica_control.h"

namespace quokka {

RoleState PartitionTier::role() const {
  const StateLock lock(*shared_.mutex);
  return partition_.control().role_state(shared_);
}

bool PartitionTier::has_work() const {
  const StateLock lock(*shared_.mutex);
  const LogConfig& config = *shared_.log->config();
  return config.remote_storage_enable || config.remote_log_delete_on_disable ||
         partition_.control().role_state(shared_).role == RoleState::Role::deferred_leader;
}

TierFacts PartitionTier::facts() const {
  const StateLock lock(*shared_.mutex);
  Log& log = *shared_.log;
  TierFacts facts;
  static_cast<RoleState&>(facts) = partition_.control().role_state(shared_);
  if (log.files().fenced()) facts.role = RoleState::Role::none;
  facts.config = log.config();
  const TierMark& mark = log.tiering().mark();
  facts.conflict = mark.conflict();
  facts.record = mark.record().value_or(TierRecord());
  facts.log_start = log.log_start();
  facts.local_start = local_log_start(log);
  facts.last_stable_offset = log.last_stable_offset();
  facts.high_watermark = log.high_watermark();
  facts.recovery_point = log.local().recovery_point();
  facts.log_end = log.log_end();
  facts.epochs = log.epochs().entries();
  facts.segments = log.local().segments();
  facts.local_bytes = log.local().size_bytes();
  return facts;
}

Status PartitionTier::check_leading(LeaderEpoch epoch) const {
  return role().is(RoleState::Role::leader, epoch) ? Status() : role_has_changed(partition_.name());
}

Status PartitionTier::check_elected(LeaderEpoch epoch) const {
  const RoleState state = role();
  if (state.is(RoleState::Role::leader, epoch) || state.is(RoleState::Role::deferred_leader, epoch))
    return {};
  return role_has_changed(partition_.name());
}

void PartitionTier::lead_if_overdue() {
  if (is_overdue())
    partition_.control().end_deferral_if(
        [](const RoleState& state) { return state.deferred_until.has_value(); });
}

void PartitionTier::update_record(const std::function<void(TierRecord&)>& change) {
  const StateLock lock(*shared_.mutex);
  Log& log = *shared_.log;
  TierMark& mark = log.tiering().mark();
  TierRecord record = mark.record().value_or(TierRecord());
  change(record);
  if (mark.record() || record != TierRecord()) mark.set_record(record);
  log.set_config(mark.wanted());
}

Status PartitionTier::restart_after(LeaderEpoch epoch, const RemotePrefix& remote,
                                    LogUpkeep& upkeep, Loop& clock) {
  {
    const MutexLock lock(*shared_.mutex);
    while (shared_.log->flusher().flushing()) shared_.await_flush_event();
    if (!partition_.control().role_state(shared_).is(RoleState::Role::deferred_leader, epoch))
      return role_has_changed(partition_.name());
    if (Status status = shared_.log->truncation().restart_after(remote, clock.wall_now()); !status)
      return status;
  }
  return upkeep.finish_truncation(partition_.log());
}

Status PartitionTier::resume_leading(LeaderEpoch epoch) {
  const auto has_epoch = [epoch](const RoleState& state) { return state.leader_epoch == epoch; };
  return partition_.control().end_deferral_if(has_epoch) ? Status()
                                                         : role_has_changed(partition_.name());
}

}  // namespace quokka
