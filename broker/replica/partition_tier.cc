#include "broker/replica/partition_tier.h"

#include <algorithm>

namespace quokka {

bool PartitionTier::has_work() const {
  const StateLock lock(*partition_.log_->mutex);
  const LogConfig& config = *partition_.log_->log->config();
  return config.remote_storage_enable || config.remote_log_delete_on_disable ||
         partition_.deferred_role_;
}

TierFacts PartitionTier::facts() const {
  const StateLock lock(*partition_.log_->mutex);
  const Log& log = *partition_.log_->log;
  TierFacts facts;
  if (partition_.following_) facts.role = TierFacts::Role::follower;
  if (partition_.leading_) facts.role = TierFacts::Role::leader;
  if (partition_.deferred_role_) facts.role = TierFacts::Role::deferred_leader;
  if (log.files().fenced()) facts.role = TierFacts::Role::none;
  facts.leader_epoch = partition_.leader_epoch_;
  if (partition_.deferred_role_) facts.deferred_until = partition_.deferred_until_;
  facts.config = log.config();
  const TierMark& mark = LogTiering(*partition_.log_->log).mark();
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

Error PartitionTier::fenced() const {
  return {ErrorCode::FENCED_LEADER_EPOCH, "the leader of " + partition_.name().str() + " changed"};
}

Status PartitionTier::check_leading(LeaderEpoch epoch) const {
  const StateLock lock(*partition_.log_->mutex);
  return partition_.leading_ && partition_.leader_epoch_ == epoch ? Status() : fenced();
}

Status PartitionTier::check_elected(LeaderEpoch epoch) const {
  const StateLock lock(*partition_.log_->mutex);
  const bool is_elected = partition_.leading_ || partition_.deferred_role_;
  return is_elected && partition_.leader_epoch_ == epoch ? Status() : fenced();
}

Status PartitionTier::raise_log_start(LeaderEpoch epoch, Offset offset) {
  Partition::Afterwards after;
  {
    const StateLock lock(*partition_.log_->mutex);
    if (!partition_.leading_ || partition_.leader_epoch_ != epoch) return fenced();
    const Log& log = *partition_.log_->log;
    offset = std::min(offset, log.high_watermark());
    if (offset <= log.log_start()) return {};
    if (Status status = partition_.raise_log_start(offset, after); !status) return status;
  }
  partition_.perform(std::move(after));
  return {};
}

Status PartitionTier::insist_on_waiting(LeaderEpoch epoch) {
  const StateLock lock(*partition_.log_->mutex);
  if (!partition_.deferred_role_ || partition_.leader_epoch_ != epoch) return fenced();
  partition_.deferred_until_.reset();
  return {};
}

bool PartitionTier::is_overdue() const {
  const StateLock lock(*partition_.log_->mutex);
  return partition_.deferred_role_ && partition_.deferred_until_ &&
         *partition_.deferred_until_ <= partition_.surroundings_.clock.now();
}

void PartitionTier::lead_if_overdue() {
  if (!is_overdue()) return;
  Partition::Afterwards after;
  {
    const MutexLock lock(*partition_.log_->mutex);
    if (!partition_.deferred_role_ || !partition_.deferred_until_) return;
    partition_.end_deferral(after);
  }
  partition_.perform(std::move(after));
}

void PartitionTier::update_record(const std::function<void(TierRecord&)>& change) {
  const StateLock lock(*partition_.log_->mutex);
  Log& log = *partition_.log_->log;
  TierMark& mark = LogTiering(log).mark();
  TierRecord record = mark.record().value_or(TierRecord());
  change(record);
  if (mark.record() || record != TierRecord()) mark.set_record(record);
  log.set_config(mark.wanted());
}

Status PartitionTier::resume_leading(LeaderEpoch epoch, const std::optional<RemotePrefix>& remote) {
  Partition::Surroundings& surroundings = partition_.surroundings_;
  if (remote) {
    {
      const MutexLock lock(*partition_.log_->mutex);
      while (partition_.log_->log->flusher().flushing()) partition_.log_->await_flush_event();
      if (!partition_.deferred_role_ || partition_.leader_epoch_ != epoch) return fenced();
      LogTiering log(*partition_.log_->log);
      if (Status status = log.restart_after(*remote, surroundings.clock.wall_now()); !status)
        return status;
    }
    if (Status status = surroundings.directories.upkeep().finish_truncation(partition_.log_);
        !status)
      return status;
  }
  Partition::Afterwards after;
  {
    const MutexLock lock(*partition_.log_->mutex);
    if (!partition_.deferred_role_ || partition_.leader_epoch_ != epoch) return fenced();
    partition_.end_deferral(after);
  }
  partition_.perform(std::move(after));
  return {};
}

}  // namespace quokka
