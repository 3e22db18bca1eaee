#include "coord/controller/runner/log_probe.h"

#include <algorithm>
#include <iterator>

namespace quokka {

LogProbe::LogProbe(const LeaderAndIsr& state)
    : state_epoch_(state.leader_epoch),
      epochs_max_(reported_epochs_max(state.eligibility.is_restored)),
      asked_(state.leader_epoch) {}

void LogProbe::on_offset(Offset offset, LeaderEpoch epoch) {
  if (step_ == Step::log_start) {
    log_.start = log_.high_watermark = offset;
    step_ = log_.end.value > 0 ? Step::epochs : Step::done;
    return;
  }
  log_.end = offset;
  // Kafka returns the epoch of its latest role here. It ignores a state without a leader.
  log_.may_grow = epoch.value >= 0;
  log_.newest_epoch = epoch;
  step_ = Step::log_start;
}

void LogProbe::on_epoch_end(LeaderEpoch epoch, Offset end, Offset high_watermark) {
  log_.high_watermark = high_watermark;
  if (is_bisecting()) {
    known_ = asked_.value;
    walked_ = asked_;
    return choose_epoch();
  }
  // Below the first epoch, Kafka repeats that epoch's start.
  const bool is_new = log_.epochs.emplace(end, walked_).second;
  walked_ = is_new && end > log_.start && log_.epochs.size() < epochs_max_ ? epoch : LeaderEpoch();
  choose_epoch();
}

void LogProbe::on_unknown_epoch() {
  if (is_bisecting())
    too_high_ = asked_.value;
  else
    walked_ = LeaderEpoch();  // The log was truncated meanwhile.
  choose_epoch();
}

void LogProbe::choose_epoch() {
  if (is_bisecting()) {
    asked_ = LeaderEpoch(static_cast<int32_t>((known_ + too_high_) / 2));
  } else if (walked_.value > 0) {
    asked_ = LeaderEpoch(walked_.value - 1);
  } else {
    if (walked_.value == 0) log_.epochs.emplace(log_.start, walked_);
    step_ = Step::done;
  }
}

ReplicaLog LogProbe::log() const {
  ReplicaLog log = step_ == Step::done ? log_ : ReplicaLog();
  log.is_probed = true;
  log.may_grow = log_.may_grow;
  log.newest_epoch = std::max(log.newest_epoch, state_epoch_);
  if (log.epochs.empty()) return log;
  log.newest_epoch = std::max(log.newest_epoch, log.epochs.rbegin()->second);
  // A leader's epoch is in the log before it has a record.
  const auto empty = log.epochs.lower_bound(log.end);
  if (log.start < log.end && empty != log.epochs.begin()) log.last_epoch = std::prev(empty)->second;
  return log;
}

}  // namespace quokka
