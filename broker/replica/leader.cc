#include "broker/replica/leader.h"

#include <algorithm>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/base/guard.h"

namespace quokka {

namespace {
bool contains(const std::vector<BrokerId>& ids, BrokerId id) { return std::find(ids.begin(), ids.end(), id) != ids.end(); }
}  // namespace

Leader::Leader(const Start& start, Settings settings, MonoTime now)
    : self_(start.self),
      settings_(settings),
      replicas_(start.replicas),
      committed_(start.committed),
      epoch_start_(start.log_end),
      log_end_(start.log_end),
      synced_end_(start.synced_end),
      high_watermark_(start.high_watermark),
      awaits_stamp_(start.awaits_stamp) {
  QUOKKA_CHECK_LE(high_watermark_, log_end_);
  for (BrokerId id : replicas_) {
    if (id == self_) continue;
    Follower follower;
    // A member of the in-sync set is given the whole lag time before it counts as behind.
    follower.last_caught_up = in_isr(id) ? now : now - settings_.replica_lag_max - Duration::micros(1);
    followers_.emplace(id, follower);
  }
  note_absent(now);
}

void Leader::remember_brokers(const Leader& before) {
  full_ = before.full_;
  for (auto& [id, follower] : followers_) {
    const auto known = before.followers_.find(id);
    if (known == before.followers_.end()) continue;
    follower.broker_epoch = known->second.broker_epoch;
    follower.live = known->second.live;
    follower.active_until = known->second.active_until;
    if (!in_isr(id) && known->second.sharing == Sharing::has_received) follower.sharing = Sharing::has_received;
    if (follower.absent_since && known->second.absent_since) follower.absent_since = known->second.absent_since;
  }
}

void Leader::note_absent(MonoTime now) {
  for (auto& [id, follower] : followers_) {
    if (in_isr(id)) follower.sharing = Sharing::none;
    // The controller lists receivers only for a sole leader.
    if (!names_receivers() && follower.sharing != Sharing::none) follower.sharing = Sharing::has_received;
    if (in_isr(id))
      follower.absent_since.reset();
    else if (!follower.absent_since)
      follower.absent_since = now;
  }
}

int32_t Leader::effective_min_isr() const {
  return std::min(settings_.min_insync_replicas, static_cast<int32_t>(replicas_.size()));
}

bool Leader::in_isr(BrokerId id) const { return contains(committed_.isr, id); }

bool Leader::in_maximal_isr(BrokerId id) const { return in_isr(id) || (guard_on("H11 a") && pending_ && contains(pending_->isr, id)); }

bool Leader::had_enough_replicas() const {
  return static_cast<int32_t>(std::max(committed_.isr.size(), pending_ ? pending_->isr.size() : 0)) >= effective_min_isr();
}

bool Leader::is_caught_up(const Follower& follower, MonoTime now) const {
  return follower.log_end == log_end_ || now - follower.last_caught_up <= settings_.replica_lag_max;
}

// A follower that the controller has rejected may be a suspect, whose death changes nothing in ZooKeeper until its session expires. The doubt ends
// with a fetch that comes a lag time after the rejection, so that a follower whose fetches are slow can still join.
// Any follower can fail or be cut off just before it would join, and the controller removes only members of the ISR.
bool Leader::may_have_died(const Follower& follower, MonoTime now) const {
  const Duration lag = follower.last_fetch - follower.last_caught_up;
  if (now - follower.last_fetch > std::max(kJoinPatienceMin, lag + lag)) return true;
  if (follower.refused_until == MonoTime{} || follower.last_fetch - follower.refused_until > settings_.replica_lag_max) return false;
  return follower.last_fetch < follower.refused_until || now - follower.last_fetch > kRefusalPause;
}

// The smallest end among all whom a later leader may be chosen from, and those about to join, so that a joiner is never behind what is committed.
std::optional<Offset> Leader::advance_high_watermark(MonoTime now) {
  if (guard_on("H18 a") && !has_enough_replicas()) return std::nullopt;
  if (awaits_stamp_ || (names_receivers() && has_follower_in(Sharing::has_received))) return std::nullopt;
  if (guard_on("E2") && committed_.has_eligible) return std::nullopt;
  Offset smallest = settings_.durable && guard_on("durable leader") ? std::min(synced_end_, log_end_) : log_end_;
  for (const auto& [id, follower] : followers_) {
    const bool counts = in_maximal_isr(id) || (is_eligible(id, follower, now) && is_caught_up(follower, now) && !may_have_died(follower, now));
    if (guard_on("H16 a") && counts) smallest = std::min(smallest, follower.log_end);
  }
  if (smallest <= high_watermark_) return std::nullopt;
  high_watermark_ = smallest;
  return high_watermark_;
}

std::optional<IsrProposal> Leader::propose(std::vector<BrokerId> isr, std::optional<size_t> joining) {
  IsrProposal proposal{committed_.leader_epoch, committed_.partition_epoch, std::move(isr), {}, joining};
  for (BrokerId id : proposal.isr) {
    const auto follower = followers_.find(id);
    proposal.broker_epochs.push_back(follower == followers_.end() || !guard_on("H17 b") ? BrokerEpoch() : follower->second.broker_epoch);
  }
  proposal.min_insync_replicas = effective_min_isr();
  pending_ = proposal;
  return proposal;
}

bool Leader::has_follower_in(Sharing sharing) const {
  return std::ranges::any_of(followers_, [sharing](const auto& each) { return each.second.sharing == sharing; });
}

void Leader::note_sharing(BrokerId id, Follower& follower, MonoTime now) {
  follower.active_until = now + settings_.replica_lag_max;
  if (!in_isr(id) && follower.sharing == Sharing::none) follower.sharing = names_receivers() ? Sharing::waits : Sharing::has_received;
}

bool Leader::withholds_from(BrokerId follower) const {
  return names_receivers() && is_replica(follower) && followers_.at(follower).sharing != Sharing::recorded;
}

std::optional<IsrProposal> Leader::update_eligibility(MonoTime now) {
  if (pending_) return std::nullopt;
  // The ISR is large enough although the controller assumed otherwise, as after min.insync.replicas was lowered.
  if (committed_.has_eligible && has_enough_replicas()) return propose(committed_.isr, std::nullopt);
  if (committed_.shared_end.value < 0) return std::nullopt;
  bool is_due = committed_.shared_end > log_end_;  // as with kSharedEndUnknown
  std::vector<BrokerId> receivers;
  for (auto& [id, follower] : followers_) {
    if (!names_receivers() || follower.sharing == Sharing::none) continue;
    if (follower.sharing == Sharing::recorded && now >= follower.active_until)
      follower.sharing = Sharing::none;
    else
      receivers.push_back(id);
    is_due = is_due || follower.sharing != Sharing::recorded;
  }
  if (!is_due) return std::nullopt;
  propose(committed_.isr, std::nullopt);
  pending_->shared_end = log_end_;
  pending_->receivers = std::move(receivers);
  return pending_;
}

std::optional<IsrProposal> Leader::adjust_isr(MonoTime now) {
  if (full_.empty() || pending_) return update_eligibility(now);
  const auto with_room = std::ranges::count_if(committed_.isr, [&](BrokerId id) { return !is_fuller(id); });
  std::vector<BrokerId> isr = committed_.isr;
  std::erase_if(isr, [&](BrokerId id) { return is_fuller(id) && is_replica(id) && std::max(followers_.at(id).log_end, high_watermark_) < log_end_; });
  return isr.size() < committed_.isr.size() && with_room >= effective_min_isr() ? propose(std::move(isr), std::nullopt) : update_eligibility(now);
}

bool Leader::followers_lack_space() const {
  if (full_.empty()) return false;
  const auto full = std::ranges::count_if(committed_.isr, [&](BrokerId id) { return id != self_ && level_of(full_, id) != SpaceLevel::ample; });
  return full > 0 && std::ssize(committed_.isr) - full < effective_min_isr();
}

Leader::Effects Leader::on_full_replicas(FullReplicas full, MonoTime now) {
  if (full == full_) return {};
  full_ = std::move(full);
  return {adjust_isr(now), advance_high_watermark(now)};
}

// The lag of a follower whose fetch session skips this partition counts from the first new record, and not from its last reported fetch.
void Leader::credit_quiet_followers(MonoTime now) {
  for (auto& [id, follower] : followers_)
    if (follower.log_end == log_end_ && in_maximal_isr(id))
      follower.last_caught_up = std::max(follower.last_caught_up, std::min(follower.quiet_until, now));
}

Leader::Effects Leader::on_appended(Offset log_end, MonoTime now) {
  QUOKKA_CHECK_GE(log_end, log_end_);
  if (log_end > log_end_) credit_quiet_followers(now);
  log_end_ = log_end;
  return {adjust_isr(now), advance_high_watermark(now)};
}

Leader::Effects Leader::on_synced(Offset synced_end, MonoTime now) {
  synced_end_ = synced_end;
  return {std::nullopt, advance_high_watermark(now)};
}

bool Leader::is_outdated(BrokerId follower, BrokerEpoch epoch) const {
  return guard_on("H17 a") && is_replica(follower) && epoch.value >= 0 && epoch < followers_.at(follower).broker_epoch;
}

Leader::Effects Leader::on_follower_fetch(const ReplicaFetch& fetch, MonoTime now) {
  const auto found = followers_.find(fetch.follower);
  if (found == followers_.end()) return {};
  Follower& follower = found->second;
  note_sharing(fetch.follower, follower, now);
  if (is_outdated(fetch.follower, fetch.broker_epoch)) return {};
  if (fetch.broker_epoch > follower.broker_epoch) follower.refused_until = {};
  if (fetch.fetch_offset >= log_end_) {
    follower.last_caught_up = std::max(follower.last_caught_up, now);
  } else if (fetch.fetch_offset >= follower.leader_end_at_last_fetch && follower.leader_end_at_last_fetch.value >= 0) {
    follower.last_caught_up = std::max(follower.last_caught_up, follower.last_fetch);
  }
  follower.log_end = fetch.fetch_offset;
  follower.log_start = fetch.log_start;
  // One without an epoch does not undo what is known, unless that was refused: its life may be over, and the next one, if its fetches carry none, would never join.
  if (!guard_on("H17 e") || fetch.broker_epoch.value >= 0 || follower.refused_until != MonoTime{}) follower.broker_epoch = fetch.broker_epoch;
  follower.leader_end_at_last_fetch = log_end_;
  follower.last_fetch = now;
  follower.quiet_until = now + fetch.quiet_for;
  // `fetch.live` is also false for a possibly late fetch. An ISR member stays live then, because DeleteRecords waits only for live followers.
  follower.live = fetch.live || (follower.live && in_isr(fetch.follower));

  Effects effects;
  const bool has_all_committed =
      (fetch.fetch_offset >= high_watermark_ || !guard_on("H4 a")) && (fetch.fetch_offset >= epoch_start_ || !guard_on("H4 b"));
  const bool may_propose = !pending_ || !guard_on("H11 b");
  if (may_propose && !in_isr(fetch.follower) && is_eligible(fetch.follower, follower, now) && has_all_committed) {
    std::vector<BrokerId> isr = committed_.isr;
    isr.push_back(fetch.follower);
    const size_t joining = isr.size() - 1;
    propose(std::move(isr), joining);
    pending_->registration = fetch.registration;
    pending_->fetched_at = now;
    effects.propose = pending_;
  } else if (committed_.shared_end.value >= 0) {
    effects.propose = update_eligibility(now);
  }
  effects.high_watermark = advance_high_watermark(now);
  return effects;
}

Leader::Effects Leader::on_isr_written(const IsrProposal& proposal, ProposalOutcome outcome,
                                       const std::optional<CommittedPartitionState>& answer, MonoTime now) {
  if (!pending_ || (guard_on("H14 a") && !(*pending_ == proposal))) return {};  // LeaderAndIsr was faster
  pending_->registration = proposal.registration;
  Effects effects;
  effects.isr_update = IsrUpdate::failed;
  switch (outcome) {
    case ProposalOutcome::done:
      QUOKKA_CHECK(answer.has_value(), "a proposal that is done carries the new state");
      if (guard_on("H14 b") && (answer->leader_epoch != committed_.leader_epoch || answer->partition_epoch < committed_.partition_epoch)) break;
      effects.isr_update = proposal.joining ? IsrUpdate::expanded : IsrUpdate::shrunk;
      if (proposal.isr == committed_.isr) effects.isr_update.reset();
      committed_ = *answer;
      if (proposal.joining && !in_isr(proposal.isr[*proposal.joining])) {
        effects.isr_update.reset();  // The rejection has been counted as a failed update.
        followers_.at(proposal.isr[*proposal.joining]).refused_until = now + kRefusalPause;
      }
      for (const BrokerId id : proposal.receivers) followers_.at(id).sharing = Sharing::recorded;
      note_absent(now);
      pending_.reset();
      effects.propose = adjust_isr(now);
      effects.high_watermark = advance_high_watermark(now);
      break;
    case ProposalOutcome::not_applied:
      if (guard_on("H11 d") && pending_->joining && pending_->may_be_written) {
        pending_->is_withdrawn = true;
        effects.propose = pending_;
        break;
      }
      // Else every fetch of a replica that shuts down would ask the controller again, and hold the high watermark back.
      if (guard_on("H16 c") && proposal.joining) followers_.at(proposal.isr[*proposal.joining]).refused_until = now + kRefusalPause;
      pending_.reset();
      effects.high_watermark = advance_high_watermark(now);
      break;
    case ProposalOutcome::superseded:
      // A foreign controller reports a later partition epoch only if the request has its current ISR. That ISR has the joining replica if
      // a late copy has overtaken the withdrawal, and lacks it after the leader's own rewrite.
      if (pending_->is_withdrawn || std::exchange(committed_.is_rewritten, false)) {
        pending_->is_withdrawn = !pending_->is_withdrawn;
        effects.propose = pending_;
      }
      if (!guard_on("H14 c")) pending_.reset();
      break;
    case ProposalOutcome::not_sent: return {pending_, std::nullopt};
    case ProposalOutcome::unknown: effects.isr_update.reset(); [[fallthrough]];
    case ProposalOutcome::failed:
      if (guard_on("H11 c")) pending_->may_be_written = true;
      if (guard_on("H12 a")) effects.propose = pending_;
      break;
  }
  return effects;
}

Leader::Effects Leader::on_tick(MonoTime now, std::optional<Duration> cut_lag_max) {
  Effects effects;
  // A follower that has stopped fetching need not become a receiver if an ISR of two or more has committed all records that it fetched.
  for (auto& [id, follower] : followers_) {
    const bool is_silent = now - follower.last_fetch > settings_.replica_lag_max && now >= follower.active_until;
    if (is_silent && committed_.isr.size() > 1 && follower.leader_end_at_last_fetch <= high_watermark_) follower.sharing = Sharing::none;
  }
  if (!pending_) {
    std::vector<BrokerId> isr;
    for (BrokerId id : committed_.isr) {
      const auto follower = followers_.find(id);
      if (id == self_ || (follower != followers_.end() && is_caught_up(follower->second, now))) isr.push_back(id);
    }
    const size_t behind_cut = std::erase_if(isr, [&](BrokerId id) {
      return cut_lag_max && id != self_ && followers_.at(id).log_end != log_end_ &&
             now - std::max(followers_.at(id).last_caught_up, followers_.at(id).last_fetch) > *cut_lag_max;
    });
    effects.propose = isr.size() < committed_.isr.size() ? propose(std::move(isr), std::nullopt) : adjust_isr(now);
    if (behind_cut > 0) effects.propose->is_for_cut = pending_->is_for_cut = true;
  }
  effects.high_watermark = advance_high_watermark(now);  // a replica that was about to join may have stopped counting
  return effects;
}

Leader::Effects Leader::on_settings(Settings settings, MonoTime now) {
  settings_ = settings;
  return {adjust_isr(now), advance_high_watermark(now)};  // fewer in-sync replicas may be enough now
}

Leader::Effects Leader::on_live_brokers(const std::vector<BrokerId>& live, MonoTime now) {
  for (auto& [id, follower] : followers_) {
    const bool is_live = guard_on("H19 a") ? std::binary_search(live.begin(), live.end(), id) : follower.live;
    if (std::exchange(follower.live, is_live) && !is_live) follower.active_until = {};
  }
  return {update_eligibility(now), advance_high_watermark(now)};
}

Leader::Effects Leader::on_log_start(Offset log_start) {
  if (log_start <= high_watermark_) return {};
  high_watermark_ = std::min(log_start, log_end_);
  return {std::nullopt, high_watermark_};
}

Offset Leader::isr_end() const {
  Offset smallest = log_end_;
  for (const auto& [id, follower] : followers_)
    if (in_maximal_isr(id)) smallest = std::min(smallest, follower.log_end);
  return smallest;
}

std::vector<InSyncFollower> Leader::holders(Offset offset) const {
  std::vector<InSyncFollower> found;
  for (const auto& [id, follower] : followers_) {
    if (in_isr(id) && follower.log_end >= offset && follower.log_start <= offset) found.push_back({id, follower.log_end, follower.last_caught_up});
  }
  return found;
}

std::vector<OutOfSyncFollower> Leader::absent() const {
  std::vector<OutOfSyncFollower> found;
  for (const auto& [id, follower] : followers_) {
    if (!follower.absent_since) continue;
    const bool has_fetched = follower.leader_end_at_last_fetch.value >= 0;
    found.push_back({id, *follower.absent_since, has_fetched ? std::optional(follower.last_fetch) : std::nullopt, follower.log_end,
                     follower.last_caught_up});
  }
  return found;
}

Offset Leader::low_watermark(Offset log_start) const {
  Offset smallest = log_start;
  for (const auto& [id, follower] : followers_) {
    if (follower.live) smallest = std::min(smallest, follower.log_start);
  }
  return smallest;
}

}  // namespace quokka
