#include "coord/controller/log_comparison.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

LogComparison::LogComparison(const LeaderAndIsr& state, const Replicas& replicas,
                             const Replicas& online, const ReplicaLogs& logs)
    : state_(state), replicas_(replicas), logs_(logs) {
  for (const BrokerId id : replicas) {
    if (contains(online, id) && logs.contains(id)) responders_.push_back(id);
    const bool is_holder = contains(state.isr, id) || contains(state.eligibility.eligible, id);
    if (is_holder) holders_.push_back(id);
    if (is_holder || contains(state.eligibility.last_known, id)) candidates_.push_back(id);
  }
  const Offset shared_end = state.eligibility.last_known_end;
  const std::optional<BrokerId> best = longest_of(holders_);
  if (shared_end.value >= 0 && best && logs.at(*best).end >= shared_end) candidates_ = holders_;
}

bool LogComparison::has_intact_holder() const {
  return std::ranges::any_of(intersection(holders_, responders_), [&](BrokerId id) {
    return !guard_on("E4") || logs_.at(id).integrity == LogIntegrity::intact;
  });
}

bool LogComparison::has_trusted_holder() const {
  return has_intact_holder() ||
         std::ranges::any_of(intersection(state_.isr, responders_), [&](BrokerId id) {
           return logs_.at(id).integrity == LogIntegrity::unknown;
         });
}

bool LogComparison::is_conclusive() const {
  if (has_trusted_holder() || responders_.size() == replicas_.size()) return true;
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
         (compared > 0 && difference(candidates_, responders_).empty());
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
  const bool is_usable = best && logs_.at(*best).integrity != LogIntegrity::recreated;
  if (const Replicas in_sync = unmeasured_of(state_.isr);
      !in_sync.empty() && !(is_usable && (contains(state_.isr, *best) || has_intact_holder())))
    return in_sync.front();
  if (has_intact_holder()) return best;
  // The offsets of an empty log may stem from the time before an unclean election.
  Replicas comparable = responders_;
  const auto is_empty = [&](BrokerId id) { return logs_.at(id).last_epoch.value < 0; };
  if (state_.eligibility.outage_epoch.value >= 0 && !std::ranges::all_of(responders_, is_empty))
    std::erase_if(comparable, is_empty);
  if (!is_usable) {
    if (const Replicas held = unmeasured_of(candidates_); !held.empty()) return held.front();
    const std::optional<BrokerId> longest = longest_of(comparable);
    const Replicas others = unmeasured_of(replicas_);
    if (others.empty() || (longest && logs_.at(*longest).end.value > 0)) return longest;
    return others.front();
  }
  // A later epoch alone proves nothing for a replica that is not a candidate: it may have led
  // briefly, and the records that it lacks may have been committed afterwards.
  const ReplicaLog& log = logs_.at(*best);
  Replicas supersets = comparable;
  std::erase_if(supersets, [&](BrokerId id) {
    const ReplicaLog& other = logs_.at(id);
    const bool includes_best = log.last_epoch.value < 0 || other.last_epoch == log.last_epoch ||
                               other.high_watermark >= log.end;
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
