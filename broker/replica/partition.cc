#include "broker/replica/partition.h"

#include <algorithm>

#include "broker/log/producer_batches.h"
#include "broker/replica/group_commit.h"
#include "broker/replica/isr_change.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"
#include "protocol/records/record_batch.h"

namespace quokka {

namespace {

Error not_leader(const TopicPartition& name) {
  return {ErrorCode::NOT_LEADER_OR_FOLLOWER, "this broker does not lead " + name.str()};
}

// min.insync.replicas is capped at the number of replicas. A replica that a reassignment adds must not raise that cap, or a partition
// with a single replica would reject acks=all until the copy has caught up.
Leader::Settings without_adding(Leader::Settings settings, size_t replicas, size_t adding) {
  if (adding > 0 && adding < replicas) settings.min_insync_replicas = std::min(settings.min_insync_replicas, static_cast<int32_t>(replicas - adding));
  return settings;
}

}  // namespace

Partition::Partition(TopicPartition name, TopicId topic_id, PartitionLogPtr log, Surroundings& surroundings)
    : name_(std::move(name)),
      topic_id_(topic_id),
      log_(std::move(log)),
      surroundings_(surroundings),
      held_acks_(parked_, surroundings.ack_hold),
      follower_(name_, log_, following_, parked_, surroundings.directories, surroundings.clock) {}

void Partition::attach() {
  StateLock lock(*log_->mutex);
  log_->on_flushed = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->on_flushed();
  };
}

// --- Roles

Result<bool> Partition::take_role(const PartitionRole& role) {
  attach();
  Result<bool> changed = role.leader == surroundings_.self ? make_leader(role) : make_follower(role);
  if (changed && role.leader.value >= 0 && std::ranges::count(role.isr, surroundings_.self) > 0) follower_.on_in_sync();
  if (changed && role.leader.value < 0) follower_.on_offline();
  return changed;
}

Result<bool> Partition::make_leader(const PartitionRole& role) {
  Afterwards after;
  bool newly = false;
  {
    const RoleLock lock(*log_->mutex, role_lock_timeout());
    if (lock.is_write_blocked()) return Error{kWriteIsBlocked, "a write to " + name_.str() + " is blocked"};
    Log& log = *log_->log;
    if (guard_on("H38 a") && log.files().fenced()) return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the log of " + name_.str() + " is offline"};
    newly = !leading_;
    // Another broker may also have led while this one was down, or in an epoch that it has skipped.
    const bool has_missed_epochs = role.leader_epoch > (leading_ ? leader_epoch_.next() : LeaderEpoch(0));
    if (following_ || (has_missed_epochs && role.replicas.size() > 1)) hand_over_.begin(!role.recovering);
    following_.reset();
    leader_id_ = role.leader;
    leader_epoch_ = role.leader_epoch;
    successor_epoch_ = LeaderEpoch();
    controller_epoch_ = role.controller_epoch;
    defer_if_unsure(role);
    if (deferred_role_)
      parked_.release_all(ErrorCode::NOT_LEADER_OR_FOLLOWER, after.released);
    else
      start_leading(role, after);
  }
  perform(std::move(after));
  return newly;
}

// A log is known to have all remote records if the partition is new, if this replica has led it, or if it has matched a leader's log and stayed in
// sync. A log with records is almost always complete, so its wait is short.
void Partition::defer_if_unsure(const PartitionRole& role) {
  const Log& log = *log_->log;
  const LogConfig& config = *log.config();
  const bool was_deferred = std::exchange(deferred_role_, nullptr) != nullptr;
  if (!config.remote_storage_enable || is_internal_topic(name_.topic) || role.leader_epoch.value == 0 || leading_) return;
  // A log in conflict is tiered even on a broker without a store, where nothing would end the wait.
  if (config.quokka_remote_leader_wait_ms == 0 && !log_->log->tiering().mark().wanted()->remote_storage_enable) return;
  if (!was_deferred) deferred_full_ = {};
  const bool is_empty = log.log_start() == log.log_end() && log.epochs().entries().empty();
  if (is_empty && !follower_.has_caught_up()) {
    deferred_until_.reset();
  } else if (!was_deferred) {
    if (config.quokka_remote_leader_wait_ms == 0 || (follower_.has_caught_up() && !role.recovering)) return;
    deferred_until_ = surroundings_.clock.now() + Duration::millis(config.quokka_remote_leader_wait_ms);
  }
  deferred_role_ = std::make_unique<PartitionRole>(role);
}

void Partition::start_leading(const PartitionRole& role, Afterwards& after) {
  Log& log = *log_->log;
  if (guard_on("H5 a")) log.assign_epoch(role.leader_epoch);
  const MonoTime now = surroundings_.clock.now();
  const Leader::Start start{surroundings_.self,
                            {role.leader_epoch, role.partition_epoch, role.isr, role.recovering, role.has_eligible},
                            role.replicas,
                            log.log_end(),
                            log.high_watermark(),
                            log.local().recovery_point()};
  Leader leader(start, without_adding(leader_settings(*log.config()), role.replicas.size(), role.adding.size()), now);
  if (leading_) leader.remember_brokers(*leading_);
  // In a skipped epoch, the followers may have copied from another leader.
  if (!leading_ || leading_->committed().leader_epoch.next() != role.leader_epoch) lagging_ = {};
  log.compaction().purged().limit_to(log.log_end());
  leading_.emplace(std::move(leader));
  log.tiering().mark().set_leading(true);
  update_purge_limit();
  reassigning_ = role.reassigning;
  adding_ = role.adding;
  // Acknowledgements that are parked stay: leadership was never lost, so their records are where they were.
  collect(leading_->on_appended(log.log_end(), now), after);
  parked_.release_consumers(after.released);  // their epoch has passed
  parked_.release_followers(after.released);
  want_flush(after);
}

// The analysis cannot know that `locked` is *log_.
RoleState Partition::role_state(const PartitionLog& /*locked*/) const NO_THREAD_SAFETY_ANALYSIS {
  if (deferred_role_)
    return {RoleState::Role::deferred_leader, leader_epoch_, deferred_until_, deferred_until_ && *deferred_until_ <= surroundings_.clock.now()};
  if (leading_) return {RoleState::Role::leader, leader_epoch_, std::nullopt};
  return {following_ ? RoleState::Role::follower : RoleState::Role::none, leader_epoch_, std::nullopt};
}

Status Partition::insist_on_waiting(LeaderEpoch epoch) {
  const StateLock lock(*log_->mutex);
  if (!deferred_role_ || leader_epoch_ != epoch) return role_has_changed(name_);
  deferred_until_.reset();
  return {};
}

bool Partition::end_deferral_if(const std::function<bool(const RoleState&)>& is_due) {
  Afterwards after;
  {
    const MutexLock lock(*log_->mutex);
    if (!deferred_role_ || !is_due(role_state(*log_))) return false;
    start_leading(*std::exchange(deferred_role_, nullptr), after);
    collect(leading_->on_full_replicas(deferred_full_, surroundings_.clock.now()), after);
  }
  perform(std::move(after));
  surroundings_.control_news.publish();
  return true;
}

Result<bool> Partition::make_follower(const PartitionRole& role) {
  Afterwards after;
  bool changed = false;
  {
    const RoleLock lock(*log_->mutex, role_lock_timeout());
    if (lock.is_write_blocked()) return Error{kWriteIsBlocked, "a write to " + name_.str() + " is blocked"};
    if (guard_on("H38 b") && log_->log->files().fenced()) return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the log of " + name_.str() + " is offline"};
    changed = !following_ || leader_id_ != role.leader || (guard_on("H6") && leader_epoch_ != role.leader_epoch);
    if (leading_) held_acks_.end_leader_change();
    leading_.reset();
    deferred_role_.reset();
    log_->log->tiering().mark().set_leading(false);
    update_purge_limit();
    // Without a leader there is nothing to compare with, and the controller may ask for the epochs yet.
    const bool forgot_epochs = role.leader.value >= 0 && log_->log->follow_epoch(role.leader_epoch);
    following_.emplace(role.leader_epoch, forgot_epochs);
    leader_id_ = role.leader;
    leader_epoch_ = role.leader_epoch;
    successor_epoch_ = LeaderEpoch();
    controller_epoch_ = role.controller_epoch;
    adding_ = role.adding;
    parked_.release_all(ErrorCode::NOT_LEADER_OR_FOLLOWER, after.released);
    want_flush(after);
  }
  perform(std::move(after));
  return changed;
}

void Partition::confirm_role(BrokerEpoch registration) {
  StateLock lock(*log_->mutex);
  if (surroundings_.lost_registrations.contains(registration)) return;  // the request comes late
  role_registration_ = registration;
  is_confirmed_ = true;
}

void Partition::on_registration_lost() {
  StateLock lock(*log_->mutex);
  if (!guard_on("H33 k") || role_registration_.value < 0 || surroundings_.lost_registrations.contains(role_registration_)) is_confirmed_ = false;
}

// leader_epoch_ stays, so that the controller's requests for the epochs in between are not rejected.
bool Partition::step_down(BrokerId leader, LeaderEpoch epoch) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (epoch <= std::max(leader_epoch_, successor_epoch_)) return false;
    if (leading_) held_acks_.end_leader_change();
    leading_.reset();
    following_.reset();
    deferred_role_.reset();
    log_->log->tiering().mark().set_leading(false);
    update_purge_limit();
    leader_id_ = leader;
    successor_epoch_ = epoch;
    parked_.release_all(ErrorCode::NOT_LEADER_OR_FOLLOWER, after.released);
  }
  perform(std::move(after));
  return true;
}

void Partition::stop(ErrorCode for_waiters) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    leading_.reset();
    following_.reset();
    deferred_role_.reset();
    leader_id_ = BrokerId();
    parked_.release_all(for_waiters, after.released);
  }
  perform(std::move(after));
}

LeaderEpoch Partition::leader_epoch() const {
  StateLock lock(*log_->mutex);
  return leader_epoch_;
}

Leader::Settings Partition::leader_settings(const LogConfig& config) const {
  return {surroundings_.replica_lag_max, config.min_insync_replicas, config.durable()};
}

void Partition::set_config(LogConfigPtr config) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    log_->log->set_config(config);
    if (leading_) {
      const Leader::Settings settings = without_adding(leader_settings(*config), leading_->replicas().size(), adding_.size());
      collect(leading_->on_settings(settings, surroundings_.clock.now()), after);
    }
    want_flush(after);
  }
  perform(std::move(after));
}

void Partition::on_live_brokers(const std::vector<BrokerId>& live) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (!leading_) return;
    if (guard_on("H19 b")) collect(leading_->on_live_brokers(live, surroundings_.clock.now()), after);
  }
  perform(std::move(after));
}

void Partition::on_full_replicas(const FullReplicas& full) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (leading_) collect(leading_->on_full_replicas(full, surroundings_.clock.now()), after);
    if (deferred_role_) deferred_full_ = full;
  }
  perform(std::move(after));
}

LogConfigPtr Partition::config() const {
  StateLock lock(*log_->mutex);
  return log_->log->config();
}

// --- Produce

Result<Partition::AppendPermit> Partition::permit_append(int16_t acks, const std::optional<ProducerBatch>& batch, bool is_backlogged,
                                                         const std::optional<ProducerBatch>& rejected_early) {
  StateLock lock(*log_->mutex);
  if (guard_on("A5 e")) remember_refusal(rejected_early, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  if (log_->log->files().fenced()) return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the log of " + name_.str() + " is offline"};
  if (const Status status = surroundings_.mirrors.check_writable(name_.topic, topic_id_); !status) return status.error();
  if (const Status status = check_appendable(guard_on("H18 b") && acks == -1); !status) {
    remember_refusal(batch, status.code());
    return status.error();
  }
  if (const Status status = check_refused(batch); !status) return status.error();
  if (is_backlogged) {
    log_warn_every(Duration::seconds(10), "Refusing records for {} until earlier writes to {} have finished. Check the latency of that disk", name_,
                   log_->log->files().health()->path());
    remember_refusal(batch, ErrorCode::KAFKA_STORAGE_ERROR);
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "too many appends wait for the disk of " + name_.str()};
  }
  return AppendPermit{leader_epoch_, log_->log->config(), log_->log->log_start()};
}

Status Partition::check_appendable(bool for_all) const {
  if (!leading_) return not_leader(name_);
  // Whoever leads instead of a broker that is taken for dead has not got what would be acknowledged here.
  if (guard_on("H33 h") && !is_confirmed_) return not_leader(name_);
  if (!for_all || leading_->has_enough_replicas()) return {};
  return Error{ErrorCode::NOT_ENOUGH_REPLICAS, "the in-sync replicas of " + name_.str() + " are fewer than min.insync.replicas " +
                                                   std::to_string(log_->log->config()->min_insync_replicas)};
}

Status Partition::check_space() const {
  const bool is_full = log_->log->files().health()->space().level() != SpaceLevel::ample;
  if (!is_full && !leading_->followers_lack_space()) return {};
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, std::string(is_full ? "The disk of the leader of " : "The disks of the followers of ") + name_.str() +
                                                   (is_full ? " is" : " are") + " full. Records are accepted again when there is free space."};
}

void Partition::remember_refusal(const std::optional<ProducerBatch>& batch, ErrorCode error) {
  if (batch) refused_.refuse(*batch, error, surroundings_.clock.now());
}

Status Partition::check_refused(const std::optional<ProducerBatch>& batch) {
  if (!guard_on("A5 a") || !batch || refused_.empty()) return {};
  const ErrorCode error = refused_.check(*batch, log_->log->producers().find(batch->producer_id), surroundings_.clock.now());
  if (error == ErrorCode::NONE) return {};
  return Error{error, "an earlier batch of this producer was refused, and was not sent to " + name_.str() + " again"};
}

uint64_t Partition::queue_marker(ProducerId producer) {
  StateLock lock(*log_->mutex);
  return marker_tickets_.try_emplace(producer, ++last_marker_ticket_).first->second;
}

bool Partition::has_valid_ticket(const Append& marker) const {
  const auto found = marker_tickets_.find(marker.batch.view().producer_id());
  return found != marker_tickets_.end() && found->second == marker.marker_ticket;
}

void Partition::append_together(std::span<Append* const> appends) {
  Afterwards after;
  {
    const auto pending = log_->begin_append();
    MutexLock lock(*log_->mutex);
    Log& log = *log_->log;
    const WallTime now = surroundings_.clock.wall_now();
    const Offset end_before = log.log_end();
    AppendRun run;
    for (Append* const each : appends) each->result = add(*each, now, run);
    for (const Append* const each : appends)
      if (each->marker_ticket != 0 && has_valid_ticket(*each)) marker_tickets_.erase(each->batch.view().producer_id());
    if (const Status written = log.write(run, now); !written) {
      // Of several batches the first ones may be complete on the disk, and clients take KAFKA_STORAGE_ERROR for "not written".
      // A log that is not fenced has removed them again.
      const ErrorCode code = appends.size() > 1 && log.files().fenced() ? ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND : written.code();
      for (Append* const each : appends) {
        if (!each->result || each->result->result.last_offset < log.log_end()) continue;
        each->result = Error{code, written.error().message};
        if (each->origin == AppendOrigin::CLIENT) remember_refusal(idempotent_batch(each->batch.view()), code);
      }
    }
    if (!leading_) {
      // stop() does not wait for a write. These batches end like those that it found parked.
      for (Append* const each : appends)
        if (each->result) each->result = not_leader(name_);
      return;
    }
    if (log.log_end() > end_before) on_log_grown(after);
    for (Append* const each : appends)
      if (each->result && each->on_done) await_ack(*each, after);
  }
  perform(std::move(after));
}

Status Partition::append_mirrored(LeaderEpoch epoch, Mirrored kind, const std::function<Status(Log&)>& append) {
  Afterwards after;
  Status status;
  {
    const auto pending = log_->begin_append();
    MutexLock lock(*log_->mutex);
    status = leader_epoch_ == epoch ? check_appendable(false) : not_leader(name_);
    if (status && kind == Mirrored::records) status = check_space();
    if (!status) return status;
    status = append(*log_->log);
    if (leading_) on_log_grown(after);
  }
  perform(std::move(after));
  return status;
}

void Partition::on_log_grown(Afterwards& after) {
  collect(leading_->on_appended(log_->log->log_end(), surroundings_.clock.now()), after);
  parked_.release_followers(after.released);
  want_flush(after);
}

void Partition::await_ack(Append& append, Afterwards& after) {
  const Log& log = *log_->log;
  const Offset required = append.result->result.last_offset + 1;
  const bool is_committed = leading_->high_watermark() >= required;
  const auto take_ack = [&](MonoTime give_up) {
    append.result->waits = true;
    return ParkedRequests::Ack{required, give_up, std::move(append.on_done)};
  };
  if (append.terms.ack_when == AckWhen::committed) {
    if (!is_committed) parked_.park_until_committed(take_ack(append.terms.give_up));
    return;
  }
  if (!is_committed && guard_on("W4")) {
    // The report of a disk outlasts its hang, and can still move the leadership. Below the minimum ISR, no replication would end the wait.
    const DirectoryHealthPtr& disk = log.files().health();
    const bool is_disk_suspected = disk->hangs() || (disk->activity().is_reported && leading_->has_enough_replicas());
    if (const auto until = held_acks_.hold_until(surroundings_.clock.now(), is_disk_suspected))
      return held_acks_.hold(take_ack(*until), after.end_holds_at);
  }
  if (is_unsynced(log) && log.local().recovery_point() < required) parked_.park_until_flushed(take_ack(append.terms.give_up));
}

bool Partition::hold_acks(MonoTime until, AckCallback replicated) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    // PrepareLeaderChange has its own connection, so it can overtake the LeaderAndIsr request that makes this broker the leader.
    held_acks_.begin_leader_change(until);
    if (!leading_) return false;
    const Offset end = log_->log->log_end();
    if (leading_->high_watermark() >= end) return false;
    held_acks_.hold({end, until, std::move(replicated)}, after.end_holds_at);
  }
  perform(std::move(after));
  return true;
}

void Partition::end_holds() {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    const Log& log = *log_->log;
    const Offset durable_end = is_unsynced(log) ? log.local().recovery_point() : log.log_end();
    // A leader that has lost its registration may have been replaced without hearing of it.
    if (leading_ && !is_confirmed_)
      parked_.release_all(ErrorCode::NOT_LEADER_OR_FOLLOWER, after.released);
    else
      after.end_holds_at = held_acks_.on_timer(surroundings_.clock.now(), log.files().health()->hangs(), durable_end, after.released);
  }
  perform(std::move(after));
}

Result<Partition::Appended> Partition::add(Append& append, WallTime now, AppendRun& run) {
  if (append.marker_ticket != 0 && !has_valid_ticket(append))
    return Error{ErrorCode::REQUEST_TIMED_OUT, "a later marker of this producer was appended to " + name_.str() + " first"};
  const auto idempotent = append.origin == AppendOrigin::CLIENT ? idempotent_batch(append.batch.view()) : std::nullopt;
  // The set may have shrunk since the permit; whoever waits for all must not find the record in the log then.
  const bool for_all = append.on_done && append.terms.ack_when == AckWhen::committed;
  Status status = leader_epoch_ == append.permitted ? check_appendable(guard_on("H18 c") && for_all) : not_leader(name_);
  if (status) status = surroundings_.mirrors.check_writable(name_.topic, topic_id_);
  if (status && append.origin == AppendOrigin::CLIENT) {
    status = check_space();
    append.lacks_space = !status;
  }
  if (!status) {
    remember_refusal(idempotent, status.code());
    return status.error();
  }
  if (status = check_refused(idempotent); !status) return status.error();
  if (guard_on("A5 d") && idempotent && hand_over_.is_active() && !run.is_continued_by(append.batch.view())) {
    // The producer's state does not include the batches of the run until they are written.
    if (status = log_->log->write(run, now); !status) {
      if (status.code() == ErrorCode::KAFKA_STORAGE_ERROR) remember_refusal(idempotent, status.code());
      return status.error();
    }
    if (hand_over_.awaits_earlier_batch(*idempotent, log_->log->producers().find(idempotent->producer_id), surroundings_.clock.now())) {
      log_info_every(Duration::seconds(10), "Asking producer {} to resend its batches for {}: an earlier batch is missing, which the former leader may have rejected",
                     idempotent->producer_id, name_);
      return not_leader(name_);
    }
  }
  Result<AppendResult> result = log_->log->add_as_leader(append.batch, leader_epoch_, append.origin, now, append.guard, run);
  if (result.code() == ErrorCode::KAFKA_STORAGE_ERROR) remember_refusal(idempotent, result.code());
  if (!result) return result.error();
  return Appended{*std::move(result), false};
}

Result<std::optional<TransactionGuard>> Partition::begin_verification(const ProducerBatch& batch) {
  StateLock lock(*log_->mutex);
  if (!leading_) return not_leader(name_);
  return log_->log->begin_verification(batch, surroundings_.clock.wall_now());
}

Result<std::vector<ProducerEntry>> Partition::producers() const {
  StateLock lock(*log_->mutex);
  if (!leading_ && !following_) return not_leader(name_);
  return log_->log->producers().entries();
}

// --- Fetch

ErrorCode Partition::check_epoch(LeaderEpoch asked) const {
  if (!guard_on("H3") || asked.value == -1 || asked == leader_epoch_) return ErrorCode::NONE;
  return asked < leader_epoch_ ? ErrorCode::FENCED_LEADER_EPOCH : ErrorCode::UNKNOWN_LEADER_EPOCH;
}

ErrorCode Partition::check_readable(LeaderEpoch current_leader_epoch, bool leader_only) const {
  if (const ErrorCode error = check_epoch(current_leader_epoch); error != ErrorCode::NONE) return error;
  if (log_->log->files().health()->offline()) return ErrorCode::KAFKA_STORAGE_ERROR;
  if (leading_ || (guard_on("H25 a") && (!leader_only || !guard_on("H25 b")) && following_)) return ErrorCode::NONE;
  return ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

Offset Partition::end_for(Isolation isolation) const {
  switch (isolation) {
    case Isolation::read_uncommitted:
      return guard_on("H25 c") ? log_->log->high_watermark() : log_->log->log_end();
    case Isolation::read_committed: return log_->log->last_stable_offset();
    case Isolation::log_end: return log_->log->log_end();
  }
  return log_->log->high_watermark();
}

Result<Partition::ReadAnswer> Partition::read(const Read& read) {
  Afterwards after;
  ReadAnswer answer;
  {
    StateLock lock(*log_->mutex);
    const Log& log = *log_->log;
    if (const ErrorCode error = check_readable(read.current_leader_epoch, read.leader_only); error != ErrorCode::NONE)
      return Error{error, name_.str()};
    if (read.follower && !leading_->is_replica(read.follower->follower))
      return Error{read.current_leader_epoch.value >= 0 ? ErrorCode::UNKNOWN_LEADER_EPOCH : ErrorCode::NOT_LEADER_OR_FOLLOWER,
                   "no replica of " + name_.str() + " is assigned to that broker"};
    answer.high_watermark = log.high_watermark();
    answer.last_stable_offset = log.last_stable_offset();
    answer.log_start = log.log_start();
    answer.local_log_start = local_log_start(log);
    answer.end = end_for(read.isolation);
    // Who fetches from a follower by an old word of its leadership must not take the end of its log for that of the partition, and begin anew.
    if (guard_on("H25 e") && !leading_ && read.offset > log.log_end())
      return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "the log of this follower of " + name_.str() + " ends before the fetch offset"};
    if (!guard_on("H10") && read.follower) collect(leading_->on_follower_fetch(*read.follower, surroundings_.clock.now()), after);
    if (read.last_fetched_epoch.value >= 0) {
      const EpochEnd ours = log.reader().end_of_epoch(read.last_fetched_epoch);
      if (ours.epoch.value < 0 || ours.end_offset.value < 0 || read.offset < log.log_start())
        return Error{ErrorCode::OFFSET_OUT_OF_RANGE, name_.str() + ": the end of the last fetched epoch is not known"};
      if (ours.epoch < read.last_fetched_epoch || ours.end_offset < read.offset) {
        answer.diverging = ours;
        return answer;
      }
    }
    Result<ReadPlan> plan = log.reader().plan_read(
        {read.offset, answer.end, read.bytes_max, read.min_one_message, read.isolation == Isolation::read_committed});
    if (!plan) return plan.error();
    check_purges(read, answer);
    if (answer.diverging) return answer;
    answer.plan = *std::move(plan);
    if (read.follower) collect(leading_->on_follower_fetch(*read.follower, surroundings_.clock.now()), after);
  }
  perform(std::move(after));
  return answer;
}

void Partition::check_purges(const Read& read, ReadAnswer& answer) {
  if (read.copier.value < 0 || !leading_) return;
  const Log& log = *log_->log;
  const PurgedRecords& purged = log.compaction().purged();
  // A new replica of a tiered topic starts in the middle of the log, with the leader's producer state.
  if ((!log.config()->cleanup_compact && read.offset >= purged.end()) || local_log_start(log) > log.log_start()) return;
  if (!leading_->is_replica(read.copier) || std::ranges::count(leading_->committed().isr, read.copier) > 0) return;
  if (read.offset < purged.end()) answer.purged_end = purged.end();
  if (!lagging_.on_fetch(read.copier, read.copier_log_start, read.offset, {purged.end(), purged.generation()}, surroundings_.clock.now())) {
    // Kafka and earlier releases empty their log for this too.
    answer.diverging = EpochEnd{std::max(read.last_fetched_epoch, LeaderEpoch(0)), Offset(0)};
  }
  update_purge_limit();
}

void Partition::update_purge_limit() {
  if (!leading_) lagging_ = {};
  if (!lagging_.empty())
    for (const BrokerId id : leading_->committed().isr) lagging_.on_in_sync(id);
  log_->log->compaction().purged().set_limit(lagging_.purge_limit(surroundings_.clock.now()));
}

std::vector<Leader::Holder> Partition::holders(Offset offset) const {
  StateLock lock(*log_->mutex);
  return leading_ ? leading_->holders(offset) : std::vector<Leader::Holder>();
}

bool Partition::park(const FetchWaiterPtr& waiter, Isolation isolation, Offset end, LeaderEpoch current_leader_epoch) {
  StateLock lock(*log_->mutex);
  if (check_readable(current_leader_epoch, false) != ErrorCode::NONE || end_for(isolation) != end) return false;
  if (isolation == Isolation::log_end)
    parked_.park_follower(waiter);
  else
    parked_.park_consumer(waiter);
  return true;
}

// --- The log start offset

Result<Offset> Partition::delete_records(Offset before) {
  Afterwards after;
  Offset target;
  {
    StateLock lock(*log_->mutex);
    if (const Status status = check_appendable(false); !status) return status.error();
    if (const Status status = surroundings_.mirrors.check_writable(name_.topic, topic_id_); !status) return status.error();
    Log& log = *log_->log;
    if (!log.config()->cleanup_delete)
      return Error{ErrorCode::POLICY_VIOLATION, "the cleanup.policy of " + name_.topic + " has no delete: its records cannot be deleted"};
    target = before.value == -1 ? log.high_watermark() : before;
    if (target.value < 0) return Error{ErrorCode::OFFSET_OUT_OF_RANGE, "the offset " + std::to_string(before.value) + " is negative"};
    if (const Status status = raise_log_start(target, after); !status) return status.error();
    TierMark& mark = log.tiering().mark();
    if (std::optional<TierRecord> record = mark.record()) {
      record->requested_start = std::max(record->requested_start, target);
      mark.set_record(record);
    }
  }
  perform(std::move(after));
  return target;
}

Status Partition::raise_log_start(LeaderEpoch epoch, Offset offset) {
  Afterwards after;
  {
    const StateLock lock(*log_->mutex);
    if (!leading_ || leader_epoch_ != epoch) return role_has_changed(name_);
    offset = std::min(offset, log_->log->high_watermark());
    if (offset <= log_->log->log_start()) return {};
    if (Status status = raise_log_start(offset, after); !status) return status;
  }
  perform(std::move(after));
  return {};
}

Status Partition::raise_log_start(Offset offset, Afterwards& after) {
  Log& log = *log_->log;
  if (const Status status = log.retention().raise_log_start(offset); !status) return status;
  collect(leading_->on_log_start(log.log_start()), after);
  parked_.release_followers(after.released);  // they are to delete the records too
  parked_.release_consumers(after.released);  // their idle partitions report the new log start offset
  return {};
}

Result<Offset> Partition::low_watermark(Offset target, const FetchWaiterPtr& waiter) {
  StateLock lock(*log_->mutex);
  if (!leading_) return not_leader(name_);
  const Offset low = leading_->low_watermark(log_->log->log_start());
  if (waiter && low < target) parked_.park_deletion(target, waiter);
  return low;
}

// --- In-sync set

void Partition::on_isr_written(const IsrProposal& proposal, ProposalOutcome outcome, std::optional<CommittedPartitionState> answer) {
  Afterwards after;
  std::vector<StateChange> changes;
  {
    StateLock lock(*log_->mutex);
    if (!leading_ || proposal.leader_epoch != leader_epoch_) return;
    const BeforeIsrChange before{leading_->committed().isr, leading_->high_watermark(), log_->log->log_end(), surroundings_.clock.now(),
                                 surroundings_.clock.wall_now()};
    collect(leading_->on_isr_written(proposal, outcome, answer, before.now), after);
    update_purge_limit();
    // A replica that has left the ISR, or has not joined it, is proposed at its next fetch. So its fetch session must not skip the partition.
    const auto is_outside = [&leader = *leading_](BrokerId id) { return !leader.in_maximal_isr(id); };
    if (std::ranges::any_of(before.isr, is_outside) || std::ranges::any_of(proposal.isr, is_outside)) parked_.release_followers(after.released);
    collect_acks(after);  // min.insync.replicas may be met, or no longer
    if (!std::ranges::is_permutation(before.isr, leading_->committed().isr))
      changes.push_back(describe_isr_change(name_, surroundings_.self, before, *leading_, surroundings_.replica_lag_max));
  }
  surroundings_.state_changes.add(std::move(changes));
  perform(std::move(after));
}

void Partition::on_tick() {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (!leading_) return;
    const MonoTime now = surroundings_.clock.now();
    collect(leading_->on_tick(now), after);
    parked_.release_timed_out(now, after.released);
    update_purge_limit();
  }
  perform(std::move(after));
}

Partition::Standing Partition::standing(BrokerId replica) const {
  StateLock lock(*log_->mutex);
  const auto names_it = [replica](const std::vector<BrokerId>& ids) { return std::find(ids.begin(), ids.end(), replica) != ids.end(); };
  return {leading_ && names_it(leading_->committed().isr), names_it(adding_), leading_ && leading_->in_maximal_isr(replica)};
}

Partition::State Partition::state() const {
  StateLock lock(*log_->mutex);
  const Log& log = *log_->log;
  State state;
  state.is_leader = leading_.has_value();
  state.is_mirror = surroundings_.mirrors.contains(topic_id_);
  state.leader = leader_id_;
  state.leader_epoch = std::max(leader_epoch_, successor_epoch_);
  if (leading_) {
    state.replicas = leading_->replicas().size();
    state.in_sync = leading_->committed().isr.size();
    state.under_min_isr = !leading_->has_enough_replicas();
    state.at_min_isr = leading_->has_just_enough_replicas();
    state.reassigning = reassigning_;
    state.min_insync_replicas = leading_->effective_min_isr();
    state.absent = leading_->absent();
  }
  if (following_) state.lag = std::max<int64_t>(0, following_->leaders_high_watermark() - log.log_end());
  state.parked_produces = parked_.ack_count();
  state.parked_fetches = parked_.fetch_count();
  state.log_start = log.log_start();
  state.log_end = log.log_end();
  state.high_watermark = log.high_watermark();
  state.newest_epoch = std::max(state.leader_epoch, log.reader().stored_epoch());
  if (state.log_end > state.log_start)
    state.last_epoch = log.epochs().epoch_at(Offset(state.log_end.value - 1));
  state.bytes = log.local().size_bytes();
  return state;
}

// --- What follows from a decision

void Partition::collect(const Leader::Effects& effects, Afterwards& after) {
  if (effects.propose) after.proposal = effects.propose;
  if (effects.isr_update) surroundings_.meters.mark(*effects.isr_update);
  if (parked_.has_deletions())
    parked_.release_deletions(leading_->low_watermark(log_->log->log_start()), after.released);
  if (!effects.high_watermark) return;
  log_->log->set_high_watermark(*effects.high_watermark);
  collect_acks(after);
  parked_.release_replicated(*effects.high_watermark, after.released);
  parked_.release_consumers(after.released);
}

void Partition::collect_acks(Afterwards& after) {
  if (!parked_.has_commits()) return;
  const ErrorCode error = leading_->had_enough_replicas()
                              ? ErrorCode::NONE
                              : ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND;
  parked_.release_committed(leading_->high_watermark(), error, after.released);
}

void Partition::want_flush(Afterwards& after) {
  if (claim_flush(*log_)) after.flush = true;
}

void Partition::on_flushed() {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    const Log& log = *log_->log;
    if (leading_) collect(leading_->on_synced(log.local().recovery_point(), surroundings_.clock.now()), after);
    parked_.release_flushed(log.local().recovery_point(), log.log_end(), after.released);
    want_flush(after);
  }
  perform(std::move(after));
}

void Partition::perform(Afterwards after) {
  if (after.flush) surroundings_.directories.upkeep().flush_soon(log_);
  if (after.proposal) surroundings_.proposals.propose(shared_from_this(), *std::move(after.proposal));
  if (after.end_holds_at) {
    surroundings_.clock.post([&loop = surroundings_.clock, weak = weak_from_this(), at = *after.end_holds_at] {
      loop.call_at(at, [weak] {
        if (const auto self = weak.lock()) self->end_holds();
      });
    });
  }
  after.released.notify();
}

}  // namespace quokka
