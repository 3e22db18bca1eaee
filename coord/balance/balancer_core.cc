#include "coord/balance/balancer_core.h"

#include <algorithm>
#include <utility>

#include "coord/balance/intention_changes.h"
#include "coord/controller/reassignment.h"
#include "protocol/base/invariants.h"

namespace quokka {
namespace balancer_core {
namespace {

// Returns those of `brokers` that are not live, are suspected, or have a replica that is catching
// up.
std::set<BrokerId> unready(const std::set<BrokerId>& brokers, const Picture& picture) {
  std::set<BrokerId> found;
  for (BrokerId id : brokers)
    if (!picture.is_eligible(id) || picture.suspect(id) != nullptr) found.insert(id);
  for (const auto& [name, topic] : picture.topics()) {
    if (picture.is_deleting(name)) continue;
    for (const auto& [index, partition] : topic.partitions) {
      const Assignment& assignment = partition.assignment;
      if (!partition.state || partition.state->isr.size() == assignment.replicas.size()) continue;
      for (BrokerId id : difference(origin_of(assignment), partition.state->isr))
        if (brokers.contains(id) && picture.is_present(id, {name, index})) found.insert(id);
    }
  }
  return found;
}

}  // namespace
}  // namespace balancer_core

BalancerCore::BalancerCore(BalancerSettings settings, BalanceIntentions intentions,
                           const std::vector<StoredMove>& moves, MonoTime now)
    : settings_(std::move(settings)), intentions_(std::move(intentions)), executor_(moves, now) {}

void BalancerCore::set_settings(BalancerSettings settings) {
  const CheckedEvent event(*this);
  if (settings == settings_) return;
  settings_ = std::move(settings);
  outdate_plan();
}

MoveQueue::Limits BalancerCore::limits() const {
  const int64_t requested = intentions_.requested_throttle;
  return {settings_.moves_per_broker, requested > 0 ? requested : settings_.throttle};
}

void BalancerCore::outdate_plan() {
  is_outdated_ = true;
  retry_.reset();
}

// ---- Following the cluster

BalancerCore::Effects BalancerCore::advance(const Picture& picture, MonoTime now) {
  const CheckedEvent event(*this);
  Effects effects;
  if (brokers_.update(picture, now)) outdate_plan();
  brokers_.expect(intentions_.evening_out, now);
  if (executor_.follow(picture, brokers_, settings_, now, effects.actions)) is_outdated_ = true;
  if (!is_outdated_ && may_start_moves() &&
      executor_.start_moves(picture, limits(), now, effects.actions))
    is_outdated_ = true;
  // The next plan must see the results of these actions.
  if (effects.actions.empty()) {
    end_finished_work();
    if (is_check_due(picture, now)) effects.job = check(picture, false, now);
  }
  // The rate stays between two plans, so that the brokers read the znode only twice.
  if (!executor_.running().empty())
    intentions_.throttle = limits().throttle;
  else if (!effects.job && !is_outdated_ && (executor_.is_idle() || !may_start_moves()))
    intentions_.throttle = 0;
  if (!effects.job && effects.actions.empty() && state(now) == BalanceState::idle)
    intentions_.requested_throttle = 0;
  return effects;
}

void BalancerCore::end_finished_work() {
  if (is_outdated_ || !executor_.is_idle()) return;
  if (std::exchange(last_plan_.evens_out, false) && !awaits_store()) {
    intentions_.evening_out.clear();
    intentions_.is_filling = false;
  }
  // A last plan confirms that nothing is left.
  if (std::exchange(was_busy_, false)) outdate_plan();
}

bool BalancerCore::is_check_due(const Picture& picture, MonoTime now) {
  if (is_outdated_) return true;
  const Duration interval = settings_.check_interval, elapsed = now - checked_at_;
  if (settings_.is_automatic && !is_repair_stopped_) {
    const bool is_stable = brokers_.stable_for(now) >= interval;
    if (is_stable && !was_stable_) return true;
    for (BrokerId id : brokers_.failed_for(settings_.failure_timeout, now))
      if (!failed_.contains(id)) return true;
  }
  if (!awaited_.empty() || blocked_count_ > 0 || awaits_store())
    if (executor_.queue().empty() && elapsed >= std::min(retry_.current(), interval)) return true;
  // Waiting for brokers needs no survey, so it is checked often.
  if (!awaited_.empty() && last_plan_.silent.empty() && elapsed >= kFirstRetry &&
      balancer_core::unready(awaited_, picture).empty())
    return true;
  // A balancing plan is carried out as it was printed, unless that takes long.
  const bool is_executing = !executor_.queue().empty() || last_plan_.evens_out;
  return elapsed.us / (is_executing ? kChecksPerLongPlan : 1) >= interval.us;
}

// ---- Planning

void BalancerCore::apply(const AutomaticVerdict& verdict, const Picture& picture) {
  is_repair_stopped_ = verdict.is_stopped;
  if (intentions_.is_filling && !settings_.is_automatic) {
    intentions_.evening_out.clear();
    intentions_.is_filling = false;
  }
  for (BrokerId id : verdict.failed) {
    if (picture.broker(id) != nullptr || intentions_.decommissioned.contains(id)) continue;
    intentions_.settled.erase(id);
    intentions_.lost.insert(id);
  }
  for (BrokerId id : verdict.newly_settled) {
    intentions_.settled.insert(id);
    intentions_.lost.erase(id);
  }
  if (verdict.to_fill.empty()) return;
  intentions_.is_filling = intentions_.is_filling || intentions_.evening_out.empty();
  intentions_.evening_out = usable_brokers(picture, intentions_);
}

// A plan that is made while a broker restarts would leave that broker out, and end the work.
bool BalancerCore::may_even_out(const Picture& picture, MonoTime now) {
  std::set<BrokerId> expected = intentions_.evening_out;
  std::erase_if(expected, [&](BrokerId id) {
    return intentions_.decommissioned.contains(id) ||
           (settings_.is_automatic && picture.broker(id) == nullptr && failed_.contains(id));
  });
  awaited_ = balancer_core::unready(expected, picture);
  if (awaited_.empty()) return true;
  if (!awaited_since_) awaited_since_ = now;
  if (now - *awaited_since_ < kBalancerWaitMax) return false;
  awaited_.clear();
  return true;
}

bool BalancerCore::has_decommission_left(const std::map<BrokerId, size_t>& replicas) const {
  return std::ranges::any_of(intentions_.decommissioned, [&](BrokerId id) {
    const auto found = replicas.find(id);
    return found != replicas.end() && found->second > 0;
  });
}

std::optional<PlanningJob> BalancerCore::check(const Picture& picture, bool is_command,
                                               MonoTime now) {
  checked_at_ = now;
  is_outdated_ = false;
  was_stable_ = brokers_.stable_for(now) >= settings_.check_interval;
  failed_ = brokers_.failed_for(settings_.failure_timeout, now);
  const bool is_needed = settings_.is_automatic || !intentions_.decommissioned.empty();
  const auto replicas = is_needed ? count_replicas(picture) : std::map<BrokerId, size_t>();
  const AutomaticVerdict verdict = judge_brokers(replicas, brokers_, intentions_, settings_, now);
  apply(verdict, picture);

  const bool is_automatic =
      settings_.is_automatic && !verdict.is_stopped && !settings_.awaits_restore_confirmation;
  const bool is_wanted =
      !intentions_.evening_out.empty() && !(intentions_.is_filling && verdict.is_stopped);
  awaited_.clear();
  const bool evens_out = is_wanted && may_even_out(picture, now);
  if (!is_wanted) awaited_since_.reset();
  if (!is_command && !is_automatic && !evens_out && intentions_.replication_factors.empty() &&
      !has_decommission_left(replicas)) {
    PlanningOutcome nothing;
    nothing.measured = std::move(last_plan_.measured);
    adopt(std::move(nothing), now);
    return std::nullopt;
  }
  PlanningJob job = measuring_job(picture);
  add_absent_brokers(job.load);
  const bool is_requested = evens_out && !intentions_.is_filling;
  job.goals = {is_automatic || evens_out, is_automatic || evens_out, evens_out,
               settings_.disk_max_percent};
  for (BrokerLoad& broker : job.load.brokers)
    broker.has_lost_replicas =
        verdict.failed.contains(broker.id) || (is_requested && picture.is_eligible(broker.id));
  const bool has_waited = awaited_since_ && now - *awaited_since_ >= kBalancerWaitMax;
  if (evens_out && !has_waited) job.awaited = intentions_.evening_out;
  job.in_maintenance = intentions_.maintenance;
  for (const auto& [name, topic] : picture.topics()) job.topics_created.push_back(topic.created);
  job.excluded_topics = settings_.excluded_topics;
  job.replication_factors = intentions_.replication_factors;
  return job;
}

// The picture omits an offline broker without replicas, which may be the only destination in its
// rack. Such a broker counts until the operator decommissions it.
void BalancerCore::add_absent_brokers(ClusterLoad& load) const {
  for (const auto& [id, since] : brokers_.offline_since()) {
    if (intentions_.decommissioned.contains(id) || intentions_.lost.contains(id)) continue;
    const auto at = std::ranges::lower_bound(load.brokers, id, {}, &BrokerLoad::id);
    if (at != load.brokers.end() && at->id == id) continue;
    BrokerLoad& absent = *load.brokers.emplace(at);
    absent.id = id;
    absent.is_live = false;
  }
}

PlanningJob BalancerCore::measuring_job(const Picture& picture) const {
  PlanningJob job;
  job.load = load_of(picture);
  for (const auto& [id, suspect] : picture.suspicions.suspects)
    if (picture.suspect(id) != nullptr) job.suspicions.suspects.emplace(id, suspect);
  job.suspicions.on_probation = picture.suspicions.on_probation;
  executor_.annotate(job.load);
  for (BrokerLoad& broker : job.load.brokers)
    broker.is_decommissioned = intentions_.decommissioned.contains(broker.id);
  return job;
}

void BalancerCore::on_measured(const PlanningOutcome& outcome) {
  const CheckedEvent event(*this);
  last_plan_.measured = outcome.measured;
}

void BalancerCore::on_rejected(const ReassignRequest& request, ErrorCode error,
                               const Picture& picture, MonoTime now) {
  const CheckedEvent event(*this);
  executor_.on_rejected(request, error, picture, now);
}

void BalancerCore::on_survey(const std::vector<StoredMove>& asked, const Survey& survey,
                             const Picture& picture, MonoTime now) {
  const CheckedEvent event(*this);
  executor_.on_survey(asked, survey, picture, now);
  for (const auto& [id, broker] : survey.brokers)
    if (broker.store_access == StoreAccess::unusable && last_plan_.with_store.contains(id))
      outdate_plan();
}

void BalancerCore::on_planned(PlanningOutcome outcome, MonoTime now) {
  const CheckedEvent event(*this);
  adopt(std::move(outcome), now);
}

void BalancerCore::adopt(PlanningOutcome outcome, MonoTime now) {
  std::vector<ReplicationFactorChange> unfinished;
  for (size_t i = 0; i < outcome.changes.size(); ++i)
    if (!outcome.changes[i].is_finished)
      unfinished.push_back(intentions_.replication_factors.at(i));
  intentions_.replication_factors = std::move(unfinished);
  if (outcome.evens_out) {
    awaited_since_.reset();
  } else {
    for (BrokerId id : outcome.silent)
      if (intentions_.evening_out.contains(id)) awaited_.insert(id);
    if (!awaited_.empty() && !awaited_since_) awaited_since_ = now;
  }
  BalancePlan plan = std::exchange(outcome.plan, {});
  outcome.plan.blocked = std::exchange(plan.blocked, {});
  blocked_count_ = 0;
  may_unblock_itself_ = false;
  for (const BlockedMove& blocked : outcome.plan.blocked) {
    if (!is_mandatory(blocked.reason)) continue;
    ++blocked_count_;
    may_unblock_itself_ = may_unblock_itself_ || blocked.obstacle == Obstacle::manual_move ||
                          blocked.obstacle == Obstacle::cancelled;
  }
  const bool was_idle = executor_.is_idle() && !has_unfinished_work_;
  executor_.adopt(std::move(plan), outcome.kafka_brokers);
  if (was_idle && !executor_.is_idle()) executor_.reset_totals();
  was_busy_ = !executor_.is_idle();
  has_unfinished_work_ = was_busy_ || blocked_count_ > 0 || !awaited_.empty();
  ++retry_.failures;
  last_plan_ = std::move(outcome);
  checked_at_ = now;
}

// ---- Commands

Result<BalancerCore::Effects> BalancerCore::on_command(const BalanceCommand& command,
                                                       const Picture& picture, MonoTime now) {
  const CheckedEvent event(*this);
  BalanceIntentions before = intentions_;
  // after_command() rejects an offline broker without replicas as unknown, unless it is marked.
  for (BrokerId id : command.brokers)
    if (command.action == BalanceAction::decommission && brokers_.offline_since().contains(id))
      before.decommissioned.insert(id);
  Result<BalanceIntentions> changed = after_command(before, command, picture);
  if (!changed) return changed.error();
  intentions_ = *std::move(changed);
  // The response must not report the finished moves of an earlier command.
  if (executor_.is_idle()) executor_.reset_totals();
  Effects effects;
  if (brokers_.update(picture, now)) outdate_plan();
  switch (command.action) {
    case BalanceAction::pause:
      break;
    case BalanceAction::maintenance:
      outdate_plan();
      break;
    case BalanceAction::cancel:
      executor_.cancel_all(picture, effects.actions);
      // Otherwise the next plan would start the same moves again.
      last_plan_.shares_after.clear();
      intentions_.is_paused = intentions_.is_paused || settings_.is_automatic ||
                              has_decommission_left(count_replicas(picture));
      outdate_plan();
      break;
    default:
      outdate_plan();
      executor_.forget_holds();
      // Only a new request to balance ends the wait for a broker.
      if (command.action == BalanceAction::balance) awaited_since_ = now - kBalancerWaitMax;
      effects.job = check(picture, true, now);
  }
  return effects;
}

// ---- For reports

BalanceState BalancerCore::state(MonoTime now) const {
  if (intentions_.is_paused) return BalanceState::paused;
  if (!may_start_moves() && !executor_.queue().empty()) return BalanceState::blocked;
  if (!executor_.is_idle() || was_busy_ || last_plan_.evens_out) return BalanceState::working;
  const bool has_intentions = !intentions_.evening_out.empty() ||
                              !intentions_.replication_factors.empty() ||
                              !intentions_.decommissioned.empty();
  if (is_outdated_ && (has_unfinished_work_ || has_intentions)) return BalanceState::working;
  if (!awaited_.empty()) return BalanceState::waiting;
  if (blocked_count_ == 0 && !awaits_store())
    return is_repair_stopped_ ? BalanceState::blocked : BalanceState::idle;
  const bool is_restarting = std::ranges::any_of(brokers_.offline_since(), [&](const auto& each) {
    return now - each.second < kRestartTime && !intentions_.decommissioned.contains(each.first) &&
           !failed_.contains(each.first);
  });
  // An election or a deletion may have been in progress, so the first result is not final.
  const bool is_first_result = retry_.failures <= 1;
  return may_unblock_itself_ || last_plan_.has_suspects || is_restarting || is_first_result ||
                 !last_plan_.silent.empty()
             ? BalanceState::waiting
             : BalanceState::blocked;
}

void BalancerCore::check_invariants() const {
  for (const auto& [key, move] : executor_.running().all()) {
    QUOKKA_CHECK(!move.stored.to.empty() && key == RunningMoves::key_of(move.stored),
                 key.first.str());
    QUOKKA_CHECK_LE(move.progress.copied(), move.progress.bytes());
    // A move never copies without the throttle. advance() sets it for those that were inherited.
    QUOKKA_CHECK(move.is_inherited || intentions_.throttle > 0, key.first.str());
  }
  int64_t bytes = 0;
  std::set<TopicPartition> queued;
  for (const PlannedMove& move : executor_.queue().moves()) {
    bytes += move.bytes;
    QUOKKA_CHECK(queued.insert(move.partition).second, "a plan moves a partition twice");
    const std::set<BrokerId> targets(move.to.begin(), move.to.end());
    QUOKKA_CHECK(!targets.empty() && targets.size() == move.to.size(), move.partition.str());
  }
  for (const PlannedDirMove& move : executor_.queue().dir_moves()) bytes += move.bytes;
  QUOKKA_CHECK_EQ(bytes, executor_.queue().bytes());
  const auto must_move = [](const BlockedMove& move) { return is_mandatory(move.reason); };
  QUOKKA_CHECK(
      std::cmp_equal(blocked_count_, std::ranges::count_if(last_plan_.plan.blocked, must_move)),
      "the state would not match the blocked moves in the report");
  QUOKKA_CHECK(!intentions_.is_filling || !intentions_.evening_out.empty(),
               "a new broker is being filled, but nothing is balanced");
  for (BrokerId id : intentions_.settled)
    QUOKKA_CHECK(!intentions_.lost.contains(id), "a broker is both settled and lost");
}

}  // namespace quokka
