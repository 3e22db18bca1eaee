#include "broker/replica/partition.h"

#include <algorithm>

#include "broker/log/producer_batches.h"
#include "broker/replica/group_commit.h"
#include "broker/replica/isr_change.h"
#include "broker/replica/partition_monitor.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"
#include "protocol/records/record_batch.h"

namespace quokka {

namespace {

// min.insync.replicas is capped at the number of replicas. A replica that a reassignment adds must not raise that cap, or a partition
// with a single replica would reject acks=all until the copy has caught up.
Leader::Settings without_adding(Leader::Settings settings, size_t replicas, size_t adding) {
  if (adding > 0 && adding < replicas) settings.min_insync_replicas = std::min(settings.min_insync_replicas, static_cast<int32_t>(replicas - adding));
  return settings;
}

}  // namespace

PartitionPtr make_partition(TopicPartition name, TopicId topic_id, PartitionLogPtr log, Partition::Surroundings& surroundings) {
  return std::make_shared<PartitionMonitor>(std::move(name), topic_id, std::move(log), surroundings);
}

PartitionMonitor::PartitionMonitor(TopicPartition name, TopicId topic_id, PartitionLogPtr log, Surroundings& surroundings)
    : Partition(std::move(name), topic_id, std::move(log)),
      surroundings_(surroundings),
      admission_(name_),
      held_acks_(parked_, surroundings.ack_hold),
      follower_(name_, log_, following_, parked_, surroundings.directories, surroundings.clock) {}

void PartitionMonitor::attach() {
  StateLock lock(*log_->mutex);
  log_->on_flushed = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->on_flushed();
  };
}

// --- Roles

template <class Role>
void PartitionMonitor::change_role(Role next, Afterwards& after, ErrorCode for_waiters) {
  constexpr bool kWillLead = std::is_same_v<Role, Leadership>;
  if (leading() && !kWillLead) held_acks_.end_leader_change();
  role_.emplace<Role>(std::move(next));
  following_ = std::get_if<Follower>(&role_);
  log_->log->tiering().mark().set_leading(kWillLead);
  update_purge_limit();
  if (!kWillLead) parked_.release_all(for_waiters, after.released);
}

Result<bool> PartitionMonitor::take_role(const PartitionRole& role) {
  attach();
  Afterwards after;
  bool changed = false;
  {
    const RoleLock lock(*log_->mutex, log_->health()->hangs() ? Duration() : Duration::millis(250));
    if (lock.is_write_blocked()) return Error{kWriteIsBlocked, "a write to " + name_.str() + " is blocked"};
    const bool is_elected = role.leader == surroundings_.self;
    if (log_->log->files().fenced() && ((is_elected && guard_on("H38 a")) || (!is_elected && guard_on("H38 b")))) return log_is_offline(name_);
    changed = is_elected ? make_leader(role, after) : make_follower(role, after);
    leader_id_ = role.leader;
    leader_epoch_ = role.leader_epoch;
    successor_epoch_ = LeaderEpoch();
  }
  perform(std::move(after));
  if (role.leader.value >= 0 && std::ranges::count(role.isr, surroundings_.self) > 0) follower_.on_in_sync();
  return changed;
}

bool PartitionMonitor::make_leader(const PartitionRole& role, Afterwards& after) {
  const bool newly = !leading();
  // Another broker may also have led while this one was down, or in an epoch that it has skipped.
  const bool has_missed_epochs = role.leader_epoch > (leading() ? leader_epoch_.next() : LeaderEpoch(0));
  if (following_ || (has_missed_epochs && role.replicas.size() > 1)) hand_over_.begin(!role.recovering);
  if (std::optional<DeferredLeader> next = defer_if_unsure(role))
    change_role(*std::move(next), after);
  else
    start_leading(role, after);
  return newly;
}

// A log is known to have all remote records if the partition is new, if this replica has led it, or if it has matched a leader's log and stayed in
// sync. A log with records is almost always complete, so its wait is short.
std::optional<PartitionMonitor::DeferredLeader> PartitionMonitor::defer_if_unsure(const PartitionRole& role) {
  const Log& log = *log_->log;
  const LogConfig& config = *log.config();
  if (!config.remote_storage_enable || is_internal_topic(name_.topic) || role.leader_epoch.value == 0 || leading()) return std::nullopt;
  // A log in conflict is tiered even on a broker without a store, where nothing would end the wait.
  if (config.quokka_remote_leader_wait_ms == 0 && !log_->log->tiering().mark().wanted()->remote_storage_enable) return std::nullopt;
  DeferredLeader next = deferred() ? DeferredLeader{role, deferred()->until, deferred()->full} : DeferredLeader{role};
  const bool is_empty = log.log_start() == log.log_end() && log.epochs().entries().empty();
  if (is_empty && !follower_.has_caught_up()) {
    next.until.reset();
  } else if (!deferred()) {
    if (config.quokka_remote_leader_wait_ms == 0 || (follower_.has_caught_up() && !role.recovering)) return std::nullopt;
    next.until = surroundings_.clock.now() + Duration::millis(config.quokka_remote_leader_wait_ms);
  }
  return next;
}

void PartitionMonitor::start_leading(const PartitionRole& role, Afterwards& after) {
  Log& log = *log_->log;
  if (guard_on("H5 a")) log.assign_epoch(role.leader_epoch);
  const MonoTime now = surroundings_.clock.now();
  const Leader::Start start{surroundings_.self,
                            {role.leader_epoch, role.partition_epoch, role.isr, role.recovering, role.has_eligible, role.shared_end},
                            role.replicas,
                            log.log_end(),
                            log.high_watermark(),
                            log.local().recovery_point(),
                            role.is_stamp_pending && *role.is_stamp_pending};
  Leadership next{Leader(start, without_adding(leader_settings(*log.config()), role.replicas.size(), role.adding.size()), now), role.reassigning,
                  role.is_stamp_pending};
  // After a restore of ZooKeeper, which counts as an outage, broker epochs may be lower than before.
  if (leading() && role.outage_epoch <= leading()->committed().leader_epoch) next.core.remember_brokers(*leading());
  // In a skipped epoch, the followers may have copied from another leader.
  if (leading() && leading()->committed().leader_epoch.next() == role.leader_epoch) next.lagging = std::move(leadership()->lagging);
  fence_.on_leading(role.leader_epoch, leading() && role.leader_epoch <= leading()->committed().leader_epoch.next(), now);
  log.compaction().purged().limit_to(log.log_end());
  change_role(std::move(next), after);
  adding_ = role.adding;
  // Acknowledgements that are parked stay: leadership was never lost, so their records are where they were.
  collect(leading()->on_appended(log.log_end(), now), after);
  parked_.release_consumers(after.released);  // their epoch has passed
  parked_.release_followers(after.released);
  want_flush(after);
}

// The analysis cannot know that `locked` is *log_.
RoleState PartitionMonitor::role_state(const PartitionLog& /*locked*/) const NO_THREAD_SAFETY_ANALYSIS {
  if (const auto* const waiting = std::get_if<DeferredLeader>(&role_))
    return {RoleState::Role::deferred_leader, leader_epoch_, waiting->until, waiting->until && *waiting->until <= surroundings_.clock.now()};
  if (leading()) return {RoleState::Role::leader, leader_epoch_, std::nullopt, false, !leading()->has_enough_replicas(), leading()->isr_end()};
  return {following_ ? RoleState::Role::follower : RoleState::Role::none, leader_epoch_, std::nullopt};
}

Status PartitionMonitor::insist_on_waiting(LeaderEpoch epoch) {
  const StateLock lock(*log_->mutex);
  if (!deferred() || leader_epoch_ != epoch) return role_has_changed(name_);
  deferred()->until.reset();
  return {};
}

bool PartitionMonitor::end_deferral_if(const std::function<bool(const RoleState&)>& is_due) {
  Afterwards after;
  {
    const MutexLock lock(*log_->mutex);
    if (!deferred() || !is_due(role_state(*log_))) return false;
    const DeferredLeader ended = std::move(*deferred());
    start_leading(ended.role, after);
    collect(leading()->on_full_replicas(ended.full, surroundings_.clock.now()), after);
  }
  perform(std::move(after));
  surroundings_.control_news.publish();
  return true;
}

bool PartitionMonitor::make_follower(const PartitionRole& role, Afterwards& after) {
  const bool changed = !following_ || leader_id_ != role.leader || (guard_on("H6") && leader_epoch_ != role.leader_epoch);
  // Without a leader there is nothing to compare with, and the controller may ask for the epochs yet.
  const bool forgot_epochs = role.leader.value >= 0 && log_->log->follow_epoch(role.leader_epoch);
  change_role(Follower(role.leader_epoch, forgot_epochs), after);
  adding_ = role.adding;
  want_flush(after);
  return changed;
}

void PartitionMonitor::confirm_role(BrokerEpoch registration) {
  StateLock lock(*log_->mutex);
  if (surroundings_.lost_registrations.contains(registration)) return;  // the request comes late
  role_registration_ = registration;
  is_confirmed_ = true;
}

void PartitionMonitor::on_registration_lost() {
  StateLock lock(*log_->mutex);
  if (!guard_on("H33 k") || role_registration_.value < 0 || surroundings_.lost_registrations.contains(role_registration_)) is_confirmed_ = false;
}

void PartitionMonitor::suspend_role() {
  StateLock lock(*log_->mutex);
  is_confirmed_ = false;
}

// leader_epoch_ stays, so that the controller's requests for the epochs in between are not rejected.
bool PartitionMonitor::step_down(BrokerId leader, LeaderEpoch epoch) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (epoch <= std::max(leader_epoch_, successor_epoch_)) return false;
    change_role(NoRole(), after);
    leader_id_ = leader;
    successor_epoch_ = epoch;
  }
  perform(std::move(after));
  return true;
}

void PartitionMonitor::on_isolation(const BrokerIsolation& isolation) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (!leading()) return;
    const auto is_lost = [&](BrokerId id) { return std::ranges::count(isolation.lost_peers, id) > 0; };
    const bool is_blocked = guard_on("W5") && std::ranges::any_of(leading()->committed().isr, is_lost);
    leadership()->is_isolated = is_blocked;
    leadership()->redirects_consumers = is_blocked && isolation.is_recent;
    if (is_blocked) parked_.release_all(ErrorCode::NOT_LEADER_OR_FOLLOWER, after.released);
  }
  perform(std::move(after));
}

void PartitionMonitor::stop(ErrorCode for_waiters) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    change_role(NoRole(), after, for_waiters);
    leader_id_ = BrokerId();
  }
  perform(std::move(after));
}

LeaderEpoch PartitionMonitor::leader_epoch() const {
  StateLock lock(*log_->mutex);
  return leader_epoch_;
}

Leader::Settings PartitionMonitor::leader_settings(const LogConfig& config) const {
  return {surroundings_.replica_lag_max, config.min_insync_replicas, config.durable()};
}

void PartitionMonitor::set_config(LogConfigPtr config) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    log_->log->set_config(config);
    if (leading()) {
      const Leader::Settings settings = without_adding(leader_settings(*config), leading()->replicas().size(), adding_.size());
      collect(leading()->on_settings(settings, surroundings_.clock.now()), after);
    }
    want_flush(after);
  }
  perform(std::move(after));
}

void PartitionMonitor::on_live_brokers(const std::vector<BrokerId>& live) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (!leading()) return;
    if (guard_on("H19 b")) collect(leading()->on_live_brokers(live, surroundings_.clock.now()), after);
  }
  perform(std::move(after));
}

void PartitionMonitor::on_full_replicas(const FullReplicas& full) {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (leading()) collect(leading()->on_full_replicas(full, surroundings_.clock.now()), after);
    if (deferred()) deferred()->full = full;
  }
  perform(std::move(after));
}

LogConfigPtr PartitionMonitor::config() const {
  StateLock lock(*log_->mutex);
  return log_->log->config();
}

// --- Produce

static std::optional<ProducerBatch> idempotent_batch_of(const Partition::Append& append) {
  if (append.origin != AppendOrigin::CLIENT) return std::nullopt;
  return idempotent_batch(append.batch.view(), append.guard.sender.connected_at);
}

Result<Partition::AppendPermit> PartitionMonitor::permit_append(int16_t acks, const std::optional<ProducerBatch>& batch, bool is_backlogged,
                                                                const std::optional<ProducerBatch>& rejected_early) {
  StateLock lock(*log_->mutex);
  const MonoTime now = batch || rejected_early ? surroundings_.clock.now() : MonoTime();
  if (guard_on("A5 e")) admission_.on_rejected(rejected_early, ErrorCode::NOT_LEADER_OR_FOLLOWER, now);
  const auto verdict = admission_.admit_to_queue(admission_facts(leader_epoch_), acks == -1, is_backlogged, batch, now);
  if (!verdict.status) return verdict.status.error();
  return AppendPermit{leader_epoch_, log_->log->config(), log_->log->log_start()};
}

AppendAdmission::Facts PartitionMonitor::admission_facts(LeaderEpoch epoch) const {
  const Log& log = *log_->log;
  return {.leader = epoch == leader_epoch_ ? leading() : nullptr,
          .is_confirmed = is_confirmed_ && !(leading() && std::get<Leadership>(role_).is_isolated),
          .is_offline = log.files().fenced(),
          .is_disk_full = log.files().health()->space().level() != SpaceLevel::ample,
          .min_insync_replicas = log.config()->min_insync_replicas,
          .writable = surroundings_.mirrors.check_writable(name_.topic, topic_id_, mirror_),
          .producers = log.producers()};
}

// Returns the offset of a marker that the log has already.
Result<std::optional<Offset>> PartitionMonitor::check_sender(const Append& append) {
  const BatchView view = append.batch.view();
  const MonoTime now = surroundings_.clock.now();
  if (const auto marker = view.is_control() ? transaction_marker(view) : std::nullopt) return fence_.check(*marker, append.guard, now);
  const ErrorCode error = fence_.admit(producer_batch(view), append.origin, append.guard.sender, log_->log->producers(), now);
  if (error == ErrorCode::NONE) return std::optional<Offset>();
  return Error{error, "the batch may belong to an earlier transaction"};
}

void PartitionMonitor::append_together(std::span<Append* const> appends) {
  Afterwards after;
  {
    const auto pending = log_->begin_append();
    MutexLock lock(*log_->mutex);
    Log& log = *log_->log;
    const WallTime now = surroundings_.clock.wall_now();
    const Offset end_before = log.log_end();
    AppendRun run;
    for (Append* const each : appends) each->result = add(*each, now, run);
    if (const Status written = log.write(run, now); !written) {
      // Of several batches the first ones may be complete on the disk, and clients take KAFKA_STORAGE_ERROR for "not written".
      // A log that is not fenced has removed them again.
      const ErrorCode code = appends.size() > 1 && log.files().fenced() ? ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND : written.code();
      for (Append* const each : appends) {
        if (!each->result || each->result->result.last_offset < log.log_end()) continue;
        each->result = Error{code, written.error().message};
        admission_.on_rejected(idempotent_batch_of(*each), code, surroundings_.clock.now());
      }
    }
    if (!leading()) {
      // stop() does not wait for a write. These batches end like those that it found parked.
      for (Append* const each : appends) {
        each->may_be_stored = each->result.ok();
        if (each->result) each->result = not_leader(name_);
      }
      return;
    }
    for (const Append* const each : appends)
      if (each->result && !each->result->result.duplicate && each->batch.view().is_control())
        if (const auto marker = transaction_marker(each->batch.view())) fence_.on_appended(*marker, each->guard, surroundings_.clock.now());
    if (log.log_end() > end_before) on_log_grown(after);
    for (Append* const each : appends)
      if (each->result && each->on_done) await_ack(*each, after);
  }
  perform(std::move(after));
}

Status PartitionMonitor::append_mirrored(LeaderEpoch epoch, Mirrored kind, const std::function<Status(Log&)>& append) {
  Afterwards after;
  Status status;
  {
    const auto pending = log_->begin_append();
    MutexLock lock(*log_->mutex);
    status = admission_.admit_mirrored(admission_facts(epoch), kind == Mirrored::control_batches);
    if (!status) return status;
    status = append(*log_->log);
    if (leading()) on_log_grown(after);
  }
  perform(std::move(after));
  return status;
}

void PartitionMonitor::on_log_grown(Afterwards& after) {
  collect(leading()->on_appended(log_->log->log_end(), surroundings_.clock.now()), after);
  parked_.release_followers(after.released);
  want_flush(after);
}

Result<Partition::Appended> PartitionMonitor::add(Append& append, WallTime now, AppendRun& run) {
  const auto idempotent = idempotent_batch_of(append);
  const bool for_all = append.on_done && append.terms.ack_when == AckWhen::committed;
  const auto write_run = [&]() REQUIRES(*log_->mutex) {
    const Status status = log_->log->write(run, now);
    if (status.code() == ErrorCode::KAFKA_STORAGE_ERROR) admission_.on_rejected(idempotent, status.code(), surroundings_.clock.now());
    return status;
  };
  if (idempotent && admission_.has_rejected(idempotent->producer_id)) {
    // The run may have the retry, which the producer's state does not include yet.
    if (const Status status = write_run(); !status) return status.error();
  }
  AppendAdmission::Facts facts = admission_facts(append.permitted);
  facts.passes_fence = !facts.writable && !mirror_.is_mirror && append.batch.view().is_control() && guard_on("M3");
  const auto verdict = admission_.admit_to_log(facts, for_all, append.origin == AppendOrigin::CLIENT, idempotent,
                                               idempotent ? surroundings_.clock.now() : MonoTime());
  append.lacks_space = verdict.lacks_space;
  if (!verdict.status) return verdict.status.error();
  if (append.batch.view().is_transactional()) {
    // The fence must know whether a batch of the run has opened the transaction.
    if (const Status status = write_run(); !status) return status.error();
    const Result<std::optional<Offset>> stored = check_sender(append);
    if (stored.code() == kRetryAfterAbort) admission_.on_rejected(idempotent, kRetryAfterAbort, surroundings_.clock.now());
    if (!stored) return stored.error();
    if (*stored) return Appended{{**stored, **stored, -1, log_->log->log_start(), log_->log->log_end(), true}, false};
  }
  if (guard_on("A5 d") && idempotent && hand_over_.is_active() && !run.is_continued_by(append.batch.view())) {
    // The producer's state does not include the batches of the run until they are written.
    if (const Status status = write_run(); !status) return status.error();
    if (hand_over_.awaits_earlier_batch(*idempotent, log_->log->producers().find(idempotent->producer_id), surroundings_.clock.now())) {
      log_info_every(Duration::seconds(10), "Asking producer {} to resend its batches for {}: an earlier batch is missing, which the former leader may have rejected",
                     idempotent->producer_id, name_);
      return not_leader(name_);
    }
  }
  Result<AppendResult> result = log_->log->add_as_leader(append.batch, leader_epoch_, append.origin, now, append.guard, run);
  if (result.code() == ErrorCode::KAFKA_STORAGE_ERROR) admission_.on_rejected(idempotent, result.code(), surroundings_.clock.now());
  if (!result) return result.error();
  return Appended{*std::move(result), false};
}

Result<std::optional<TransactionGuard>> PartitionMonitor::begin_verification(const ProducerBatch& batch) {
  StateLock lock(*log_->mutex);
  if (!leading() || leadership()->is_isolated) return not_leader(name_);
  return log_->log->begin_verification(batch, surroundings_.clock.wall_now());
}

Result<std::vector<ProducerEntry>> PartitionMonitor::producers() const {
  StateLock lock(*log_->mutex);
  if (!leading() && !following_) return not_leader(name_);
  return log_->log->producers().entries();
}

// --- Fetch

ErrorCode PartitionMonitor::check_epoch(LeaderEpoch asked) const {
  if (!guard_on("H3") || asked.value == -1 || asked == leader_epoch_) return ErrorCode::NONE;
  return asked < leader_epoch_ ? ErrorCode::FENCED_LEADER_EPOCH : ErrorCode::UNKNOWN_LEADER_EPOCH;
}

ErrorCode PartitionMonitor::check_readable(LeaderEpoch current_leader_epoch, bool leader_only) const {
  if (const ErrorCode error = check_epoch(current_leader_epoch); error != ErrorCode::NONE) return error;
  if (log_->log->files().health()->offline()) return ErrorCode::KAFKA_STORAGE_ERROR;
  if (leading() || (guard_on("H25 a") && (!leader_only || !guard_on("H25 b")) && following_)) return ErrorCode::NONE;
  return ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

Offset PartitionMonitor::end_for(Isolation isolation) const {
  switch (isolation) {
    case Isolation::read_uncommitted:
      return guard_on("H25 c") ? log_->log->high_watermark() : log_->log->log_end();
    case Isolation::read_committed: return log_->log->last_stable_offset();
    case Isolation::log_end: return log_->log->log_end();
  }
  return log_->log->high_watermark();
}

Result<Partition::ReadAnswer> PartitionMonitor::read(const Read& read) {
  Afterwards after;
  ReadAnswer answer;
  {
    StateLock lock(*log_->mutex);
    const Log& log = *log_->log;
    // The controller also inspects a replica that has rejected its role, because its log has a later leader epoch.
    if (const ErrorCode error = check_readable(read.current_leader_epoch, read.leader_only);
        error != ErrorCode::NONE && !(read.is_inspection && error == ErrorCode::NOT_LEADER_OR_FOLLOWER))
      return Error{error, name_.str()};
    if (read.follower && !leading()->is_replica(read.follower->follower))
      return Error{read.current_leader_epoch.value >= 0 ? ErrorCode::UNKNOWN_LEADER_EPOCH : ErrorCode::NOT_LEADER_OR_FOLLOWER,
                   "no replica of " + name_.str() + " is assigned to that broker"};
    answer.high_watermark = log.high_watermark();
    answer.last_stable_offset = log.last_stable_offset();
    answer.log_start = log.log_start();
    answer.local_log_start = local_log_start(log);
    answer.end = end_for(read.isolation);
    answer.is_withheld = leading() && leading()->withholds_from(read.replica);
    if (leading() && leadership()->redirects_consumers && read.isolation != Isolation::log_end && read.offset >= answer.end) return not_leader(name_);
    // Who fetches from a follower by an old word of its leadership must not take the end of its log for that of the partition, and begin anew.
    if (guard_on("H25 e") && !leading() && read.offset > log.log_end())
      return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "the log of this follower of " + name_.str() + " ends before the fetch offset"};
    if (!guard_on("H10") && read.follower) collect(leading()->on_follower_fetch(*read.follower, surroundings_.clock.now()), after);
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
    if (read.follower) collect(leading()->on_follower_fetch(*read.follower, surroundings_.clock.now()), after);
  }
  perform(std::move(after));
  return answer;
}

void PartitionMonitor::check_purges(const Read& read, ReadAnswer& answer) {
  if (read.copier.value < 0 || !leading() || leading()->is_outdated(read.copier, read.copier_epoch)) return;
  const Log& log = *log_->log;
  const PurgedRecords& purged = log.compaction().purged();
  // A new replica of a tiered topic starts in the middle of the log, with the leader's producer state.
  if ((!log.config()->cleanup_compact && read.offset >= purged.end()) || local_log_start(log) > log.log_start()) return;
  if (!leading()->is_replica(read.copier) || std::ranges::count(leading()->committed().isr, read.copier) > 0) return;
  if (read.offset < purged.end()) answer.purged_end = purged.end();
  if (!leadership()->lagging.on_fetch(read.copier, read.copier_log_start, read.offset, {purged.end(), purged.generation()}, surroundings_.clock.now(),
                                      read.sent_after)) {
    // Kafka and earlier releases empty their log for this too.
    answer.diverging = EpochEnd{std::max(read.last_fetched_epoch, LeaderEpoch(0)), Offset(0)};
  }
  update_purge_limit();
}

void PartitionMonitor::update_purge_limit() {
  LaggingFollowers none;
  LaggingFollowers& lagging = leadership() ? leadership()->lagging : none;
  if (!lagging.empty())
    for (const BrokerId id : leading()->committed().isr) lagging.on_in_sync(id);
  log_->log->compaction().purged().set_limit(lagging.purge_limit(surroundings_.clock.now()));
}

std::vector<InSyncFollower> PartitionMonitor::holders(Offset offset) const {
  StateLock lock(*log_->mutex);
  return leading() ? leading()->holders(offset) : std::vector<InSyncFollower>();
}

bool PartitionMonitor::park(const FetchWaiterPtr& waiter, Isolation isolation, Offset end, LeaderEpoch current_leader_epoch) {
  StateLock lock(*log_->mutex);
  if (check_readable(current_leader_epoch, false) != ErrorCode::NONE || end_for(isolation) != end) return false;
  if (isolation == Isolation::log_end)
    parked_.park_follower(waiter);
  else
    parked_.park_consumer(waiter);
  return true;
}

// --- The log start offset

Result<Offset> PartitionMonitor::delete_records(Offset before) {
  Afterwards after;
  Offset target;
  {
    StateLock lock(*log_->mutex);
    if (const Status status = admission_.admit_deletion(admission_facts(leader_epoch_)); !status) return status.error();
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

Status PartitionMonitor::raise_log_start(LeaderEpoch epoch, Offset offset) {
  Afterwards after;
  {
    const StateLock lock(*log_->mutex);
    if (!leading() || leader_epoch_ != epoch) return role_has_changed(name_);
    offset = std::min(offset, log_->log->high_watermark());
    if (offset <= log_->log->log_start()) return {};
    if (Status status = raise_log_start(offset, after); !status) return status;
  }
  perform(std::move(after));
  return {};
}

Status PartitionMonitor::raise_log_start(Offset offset, Afterwards& after) {
  Log& log = *log_->log;
  if (const Status status = log.retention().raise_log_start(offset); !status) return status;
  collect(leading()->on_log_start(log.log_start()), after);
  parked_.release_followers(after.released);  // they are to delete the records too
  parked_.release_consumers(after.released);  // their idle partitions report the new log start offset
  return {};
}

Result<Offset> PartitionMonitor::low_watermark(Offset target, const FetchWaiterPtr& waiter) {
  StateLock lock(*log_->mutex);
  if (!leading()) return not_leader(name_);
  const Offset low = leading()->low_watermark(log_->log->log_start());
  if (waiter && low < target) parked_.park_deletion(target, waiter);
  return low;
}

// --- In-sync set

void PartitionMonitor::on_isr_written(const IsrProposal& proposal, ProposalOutcome outcome, std::optional<CommittedPartitionState> answer) {
  Afterwards after;
  std::vector<StateChange> changes;
  {
    StateLock lock(*log_->mutex);
    if (!leading() || proposal.leader_epoch != leader_epoch_) return;
    const BeforeIsrChange before{leading()->committed().isr, leading()->high_watermark(), log_->log->log_end(), surroundings_.clock.now(),
                                 surroundings_.clock.wall_now(), proposal.is_for_cut};
    const bool had_shared_end = leading()->committed().shared_end.value >= 0;
    collect(leading()->on_isr_written(proposal, outcome, answer, before.now), after);
    update_purge_limit();
    // A replica that has left the ISR, or has not joined it, is proposed at its next fetch. So its fetch session must not skip the partition.
    const auto is_outside = [&leader = *leading()](BrokerId id) { return !leader.in_maximal_isr(id); };
    if (std::ranges::any_of(before.isr, is_outside) || std::ranges::any_of(proposal.isr, is_outside)) parked_.release_followers(after.released);
    if (had_shared_end) parked_.release_followers(after.released);  // Records may no longer be withheld from them.
    collect_acks(after);  // min.insync.replicas may be met, or no longer
    if (!std::ranges::is_permutation(before.isr, leading()->committed().isr))
      changes.push_back(describe_isr_change(name_, surroundings_.self, before, *leading(), surroundings_.replica_lag_max));
  }
  surroundings_.state_changes.add(std::move(changes));
  perform(std::move(after));
}

void PartitionMonitor::on_tick() {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    if (!leading()) return;
    const MonoTime now = surroundings_.clock.now();
    if (const auto& is_pending = leadership()->is_stamp_pending; is_pending && !*is_pending) leading()->on_stamp_stored();
    collect(leading()->on_tick(now), after);
    parked_.release_timed_out(now, after.released);
    update_purge_limit();
  }
  perform(std::move(after));
}

Partition::Standing PartitionMonitor::standing(BrokerId replica) const {
  StateLock lock(*log_->mutex);
  const auto names_it = [replica](const std::vector<BrokerId>& ids) { return std::find(ids.begin(), ids.end(), replica) != ids.end(); };
  return {leading() && names_it(leading()->committed().isr), names_it(adding_), leading() && leading()->in_maximal_isr(replica)};
}

Partition::State PartitionMonitor::state() const {
  StateLock lock(*log_->mutex);
  const Log& log = *log_->log;
  State state;
  state.is_leader = leading() != nullptr;
  state.is_mirror = !surroundings_.mirrors.check_writable(name_.topic, topic_id_, mirror_) && mirror_.is_mirror;
  state.leader = leader_id_;
  state.leader_epoch = std::max(leader_epoch_, successor_epoch_);
  if (leading()) {
    state.replicas = leading()->replicas().size();
    state.in_sync = leading()->committed().isr.size();
    state.under_min_isr = !leading()->has_enough_replicas();
    state.at_min_isr = leading()->has_just_enough_replicas();
    state.reassigning = std::get<Leadership>(role_).reassigning;
    state.min_insync_replicas = leading()->effective_min_isr();
    state.absent = leading()->absent();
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

void PartitionMonitor::collect(const Leader::Effects& effects, Afterwards& after) {
  if (effects.propose) after.proposal = effects.propose;
  if (effects.isr_update) surroundings_.meters.mark(*effects.isr_update);
  if (parked_.has_deletions())
    parked_.release_deletions(leading()->low_watermark(log_->log->log_start()), after.released);
  if (!effects.high_watermark) return;
  log_->log->set_high_watermark(*effects.high_watermark);
  collect_acks(after);
  parked_.release_replicated(*effects.high_watermark, after.released);
  parked_.release_consumers(after.released);
}

void PartitionMonitor::collect_acks(Afterwards& after) {
  if (!parked_.has_commits()) return;
  const ErrorCode error = leading()->had_enough_replicas()
                              ? ErrorCode::NONE
                              : ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND;
  parked_.release_committed(leading()->high_watermark(), error, after.released);
}

void PartitionMonitor::want_flush(Afterwards& after) {
  if (claim_flush(*log_)) after.flush = true;
}

void PartitionMonitor::on_flushed() {
  Afterwards after;
  {
    StateLock lock(*log_->mutex);
    const Log& log = *log_->log;
    if (leading()) collect(leading()->on_synced(log.local().recovery_point(), surroundings_.clock.now()), after);
    parked_.release_flushed(log.local().recovery_point(), log.log_end(), after.released);
    want_flush(after);
  }
  perform(std::move(after));
}

void PartitionMonitor::perform(Afterwards after) {
  if (after.flush) surroundings_.directories.upkeep().flush_soon(log_);
  if (after.stores_record) {
    surroundings_.directories.upkeep().store_record_then(log_, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->on_ack_epoch_recorded();
    });
  }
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
