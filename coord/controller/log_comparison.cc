#include "coord/controller/log_comparison.h"

#include <algorithm>
#include <iterator>

#include "protocol/base/guard.h"

namespace quokka {
namespace {

// A log that retention has emptied has no last record, but keeps the leader epoch at its end.
// Returns -1 if that is lost, as after a start of Kafka or an earlier release.
LeaderEpoch end_epoch(const ReplicaLog& log) {
  return log.last_epoch.value >= 0 || log.epochs.empty() || log.end.value <= 0
             ? log.last_epoch
             : log.epochs.rbegin()->second;
}

// True if the epochs of `later` show that it lacks the last record of `log`. A later epoch does not
// rule that out: its replica may have led briefly, before that record was committed.
bool branches_off(const ReplicaLog& later, const ReplicaLog& log) {
  const auto after = later.epochs.lower_bound(log.end);
  return log.last_epoch.value >= 0 && after != later.epochs.begin() &&
         std::prev(after)->second != log.last_epoch;
}

// Kafka has no leader epochs for records of the message formats 0 and 1.
bool has_records_without_epochs(const ReplicaLog& log) {
  return log.is_probed && log.last_epoch.value < 0 && log.start < log.end;
}

}  // namespace

LogComparison::LogComparison(const LeaderAndIsr& state, const Replicas& replicas,
                             const Replicas& online, const ReplicaLogs& logs)
    : state_(state), replicas_(replicas), logs_(logs) {
  for (const BrokerId id : replicas) {
    if (contains(online, id) && logs.contains(id)) responders_.push_back(id);
    const bool is_holder = contains(state.isr, id) || contains(state.eligibility.eligible, id);
    if (is_holder) holders_.push_back(id);
    if (is_holder || contains(state.eligibility.last_known, id)) candidates_.push_back(id);
  }
  const Offset shared_end = state.eligibility.shared_end;
  const std::optional<BrokerId> best = longest_of(holders_);
  if (best && logs.at(*best).integrity != LogIntegrity::recreated) best_holder_ = &logs.at(*best);
  const bool has_shared =
      best_holder_ != nullptr &&
      (shared_end.value >= 0 ? best_holder_->end >= shared_end
                             : best_holder_->was_closed_by_kafka && contains(state.isr, *best));
  const auto adds_nothing = [&](BrokerId id) {
    if (has_intact_holder()) return true;
    if (has_shared && !contains(state.eligibility.receivers, id)) return true;
    if (!contains(responders_, id) || logs.at(id).end.value < 0) return false;
    const ReplicaLog& log = logs.at(id);
    return may_be_outdated(id) || (best_holder_ != nullptr && (!ends_before(*best_holder_, log) ||
                                                               branches_off(log, *best_holder_)));
  };
  for (const BrokerId id : difference(candidates_, holders_))
    if (adds_nothing(id)) std::erase(candidates_, id);
}

bool LogComparison::may_be_outdated(BrokerId id) const {
  if (contains(holders_, id)) return false;
  if (best_holder_ != nullptr && best_holder_->end.value > 0 &&
      (has_records_without_epochs(*best_holder_) || has_records_without_epochs(logs_.at(id))))
    return true;
  const LeaderEpoch epoch = end_epoch(logs_.at(id));
  if (epoch.value >= 0 && best_holder_ != nullptr) return epoch < end_epoch(*best_holder_);
  if (epoch.value >= 0)
    return std::ranges::any_of(responders_, [&](BrokerId other) {
      const bool is_one_empty =
          std::min(logs_.at(id).last_epoch, logs_.at(other).last_epoch).value < 0;
      return is_one_empty && epoch < end_epoch(logs_.at(other));
    });
  // Committed offsets are reused only after an outage. A receiver has matched the last leader's
  // log.
  const Eligibility& facts = state_.eligibility;
  return facts.outage_epoch.value >= 0 && !contains(facts.receivers, id) &&
         std::ranges::any_of(responders_,
                             [&](BrokerId other) { return logs_.at(other).last_epoch.value >= 0; });
}

bool LogComparison::may_reuse_offsets() const {
  const std::optional<BrokerId> leader = winner();
  if (best_holder_ != nullptr || !leader || logs_.at(*leader).end.value < 0) return false;
  return std::ranges::any_of(responders_, [&](BrokerId id) {
    const ReplicaLog &log = logs_.at(id), &best = logs_.at(*leader);
    return log.end > best.end && (end_epoch(log).value < 0 || best.last_epoch.value < 0);
  });
}

bool LogComparison::has_intact_holder() const {
  return std::ranges::any_of(intersection(holders_, responders_), [&](BrokerId id) {
    return !guard_on("E4") || logs_.at(id).integrity == LogIntegrity::intact;
  });
}

bool LogComparison::has_trusted_holder() const {
  return has_intact_holder() ||
         std::ranges::any_of(intersection(state_.isr, responders_), [&](BrokerId id) {
           const ReplicaLog& log = logs_.at(id);
           if (log.integrity != LogIntegrity::unknown) return false;
           if (!log.is_probed || log.may_grow) return true;
           // A controlled shutdown of Kafka leaves one holder, and no shared end.
           return holders_.size() == 1 && state_.eligibility.shared_end.value < 0;
         });
}

bool LogComparison::is_conclusive() const {
  if (has_trusted_holder()) return true;
  Replicas known = responders_;
  std::erase_if(known,
                [&](BrokerId id) { return logs_.at(id).is_probed && logs_.at(id).end.value < 0; });
  if (known.size() == replicas_.size()) return !may_reuse_offsets();
  int32_t compared = 0;
  int32_t needed = 0;  // stays 0 if the holders are of earlier releases, which do not report it
  for (const BrokerId id : intersection(holders_, responders_)) {
    const ReplicaLog& log = logs_.at(id);
    needed = std::max(needed, log.min_insync_replicas);
    if (log.end.value >= 0 && log.integrity != LogIntegrity::recreated) ++compared;
  }
  // The config may have been lowered. A crashed replica never suffices while another one may have
  // records that it has lost.
  if (needed > 0 && candidates_.size() > 1)
    needed = std::max({needed, 2, state_.eligibility.min_isr});
  return (needed > 0 && compared >= needed) ||
         (compared > 0 && difference(candidates_, known).empty());
}

std::optional<BrokerId> LogComparison::longest_of(const Replicas& replicas) const {
  std::optional<BrokerId> longest;
  for (const BrokerId id : intersection(responders_, replicas))
    if (logs_.at(id).end.value >= 0 && (!longest || ends_before(logs_.at(*longest), logs_.at(id))))
      longest = id;
  return longest;
}

Replicas LogComparison::unmeasured_of(const Replicas& replicas) const {
  Replicas found = intersection(responders_, replicas);
  std::erase_if(found, [&](BrokerId id) { return logs_.at(id).end.value >= 0; });
  return found;
}

std::optional<BrokerId> LogComparison::winner() const {
  const std::optional<BrokerId> best = longest_of(candidates_);
  const bool is_usable =
      best && (best_holder_ != nullptr || logs_.at(*best).integrity != LogIntegrity::recreated);
  // A Kafka broker that has kept running has lost nothing.
  for (const BrokerId id : unmeasured_of(state_.isr))
    if (logs_.at(id).may_grow && !has_intact_holder()) return id;
  if (const Replicas in_sync = unmeasured_of(state_.isr);
      !in_sync.empty() && !(is_usable && (contains(state_.isr, *best) || has_intact_holder())))
    return in_sync.front();
  if (has_intact_holder()) return best;
  Replicas comparable = responders_;
  std::erase_if(comparable, [this](BrokerId id) { return may_be_outdated(id); });
  if (!is_usable) {
    if (const Replicas held = unmeasured_of(candidates_); !held.empty()) return held.front();
    const std::optional<BrokerId> longest = longest_of(comparable);
    const Replicas others = unmeasured_of(replicas_);
    if (others.empty() || (longest && logs_.at(*longest).end.value > 0)) return longest;
    return others.front();
  }
  // A replica that is not a candidate wins only if its log is known to contain the best one.
  const ReplicaLog& log = logs_.at(*best);
  Replicas supersets = comparable;
  std::erase_if(supersets, [&](BrokerId id) {
    const ReplicaLog& other = logs_.at(id);
    const bool includes_best = log.last_epoch.value < 0 || other.last_epoch == log.last_epoch ||
                               other.high_watermark >= log.end ||
                               (!other.epochs.empty() && other.epochs.begin()->first < log.end &&
                                !branches_off(other, log));
    return !includes_best || !ends_before(log, other);
  });
  return supersets.empty() ? best : longest_of(supersets);
}

std::optional<LeaderAndIsr> LogComparison::elect() const {
  const std::optional<BrokerId> leader = winner();
  if (!leader) return std::nullopt;
  const ReplicaLog& log = logs_.at(*leader);
  LeaderAndIsr next = state_;
  next.leader = *leader;
  next.leader_epoch = state_.leader_epoch.next();
  next.recovering = !is_conclusive();
  next.isr = log.end.value >= 0 ? responders_ : intersection(state_.isr, responders_);
  std::erase_if(next.isr, [&](BrokerId id) {
    return logs_.at(id).last_epoch != log.last_epoch || logs_.at(id).end != log.end;
  });
  if (next.recovering || next.isr.empty()) next.isr = {*leader};
  return next;
}

}  // namespace quokka
