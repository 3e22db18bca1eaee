#include "coord/controller/restore_comparison.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace quokka {
namespace {

// Two logs that have a record with the same offset and leader epoch are equal up to that record,
// unless they have a mismatch.
bool is_prefix(const ReplicaLog& part, const ReplicaLog& whole) {
  const bool has_no_history = whole.epochs.empty() && whole.start == whole.end;
  if (has_no_history && part.last_epoch.value >= 0) return false;
  if (whole.epochs.empty() || part.last_epoch.value < 0) return !ends_before(whole, part);
  if (part.end > whole.end) return false;
  const auto later = whole.epochs.lower_bound(part.end);
  // Retention has removed the evidence: an earlier epoch may be that of a stale leader.
  if (later == whole.epochs.begin()) return part.last_epoch == later->second;
  return part.last_epoch == std::prev(later)->second;
}

}  // namespace

RestoreComparison::RestoreComparison(const Replicas& online, const ReplicaLogs& logs,
                                     RecordMismatches mismatches, const std::set<BrokerId>& ahead)
    : logs_(logs), mismatches_(std::move(mismatches)) {
  for (const BrokerId id : online) {
    if (!logs.contains(id)) continue;
    responders_.push_back(id);
    if (logs.at(id).end.value >= 0) measured_.push_back(id);
  }
  for (const BrokerId id : measured_)
    if (std::ranges::all_of(measured_, [&](BrokerId other) {
          return other == id ||
                 (is_prefix(logs.at(other), logs.at(id)) && !mismatches_.differ(id, other));
        }))
      complete_.push_back(id);
  // A stale replica may have applied the retention of the backup. It does not lead then, because
  // followers set aside the tail that their leader lacks, but not the head.
  const auto lacks_head_of = [&](BrokerId id, BrokerId other) {
    const ReplicaLog& log = logs.at(other);
    // Kafka applies that retention in any case.
    const bool may_have_deleted =
        logs.at(id).is_probed ? !log.is_probed : !ahead.contains(id) && ahead.contains(other);
    return may_have_deleted && log.start < std::min(log.end, logs.at(id).start);
  };
  // A log that ends before its leader's begins is set aside as a whole, so an unclean election can
  // take the one with more records.
  const auto outweighs = [&](BrokerId id, BrokerId other) {
    const ReplicaLog &own = logs.at(id), &log = logs.at(other);
    if (own.is_probed) return log.end - log.start < own.end - own.start;
    return log.end < own.start && log.end - log.start < own.end - own.start;
  };
  fallback_ = measured_;
  for (const BrokerId other : measured_) {
    std::erase_if(complete_, [&](BrokerId id) { return lacks_head_of(id, other); });
    std::erase_if(fallback_,
                  [&](BrokerId id) { return lacks_head_of(id, other) && !outweighs(id, other); });
  }
  // Kafka would delete its tail, and its stored high watermark can be far behind.
  for (const BrokerId kafka : Replicas(fallback_))
    std::erase_if(fallback_, [&](BrokerId id) {
      const ReplicaLog &part = logs.at(id), &whole = logs.at(kafka);
      return whole.is_probed && part.end < whole.end && is_prefix(part, whole) &&
             !contains(complete_, id);
    });
}

bool RestoreComparison::is_conclusive() const {
  const auto is_unknown = [&](BrokerId id) {
    const ReplicaLog& log = logs_.at(id);
    return log.may_grow || (log.is_probed && log.end.value < 0);
  };
  if (responders_.size() > 1 && std::ranges::any_of(responders_, is_unknown)) return false;
  return measured_.empty() ||
         (measured_ == responders_ && !complete_.empty() && mismatch_count(winner()) == 0);
}

ptrdiff_t RestoreComparison::mismatch_count(BrokerId id) const {
  return std::ranges::count_if(
      measured_, [&](BrokerId other) { return mismatches_.find(id, other).has_value(); });
}

BrokerId RestoreComparison::winner() const {
  const auto committed = [&](BrokerId id) {
    const ReplicaLog& log = logs_.at(id);
    return std::tuple(log.high_watermark, log.last_epoch, log.end);
  };
  const auto start = [&](BrokerId id) {
    return std::tuple(logs_.at(id).start, mismatch_count(id), logs_.at(id).is_probed);
  };
  return complete_.empty() ? *std::ranges::max_element(fallback_, {}, committed)
                           : *std::ranges::min_element(complete_, {}, start);
}

std::optional<LeaderAndIsr> RestoreComparison::elect(const LeaderAndIsr& state) const {
  if (measured_.empty()) return elect_offline(state, responders_, responders_, true);
  LeaderAndIsr next = state;
  next.leader = winner();
  const ReplicaLog& best = logs_.at(next.leader);
  next.isr = fallback_;
  std::erase_if(next.isr, [&](BrokerId id) {
    return logs_.at(id).last_epoch != best.last_epoch || logs_.at(id).end != best.end ||
           mismatches_.find(id, next.leader);
  });
  for (const auto& [id, log] : logs_)
    next.leader_epoch = std::max(next.leader_epoch, log.newest_epoch);
  next.leader_epoch = next.leader_epoch.next();
  next.recovering = false;
  return next;
}

}  // namespace quokka
