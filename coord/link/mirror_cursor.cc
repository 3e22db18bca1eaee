#include "coord/link/mirror_cursor.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "protocol/base/guard.h"
#include "protocol/base/invariants.h"

namespace quokka::links {
namespace {

// Nothing is copied during a search for successors, so it must end although the source has a large
// backlog, or keeps failing. A read has about 1 MiB, and each start counts as several.
constexpr int32_t kSuccessorReadsMax = 10'000, kReadsPerStart = 200;
// A leader change in the source fails a lookup or two.
constexpr int32_t kFailedLookupsMax = 5;

}  // namespace

void MirrorCursor::go(Step step, Offset offset) {
  step_ = step;
  offset_ = offset;
  if (step == Step::copy) reason_.clear();
}

void MirrorCursor::halt(Step step, std::string reason) {
  step_ = step;
  reason_ = std::move(reason);
}

void MirrorCursor::allow_differences(bool is_allowed) {
  const CheckedEvent event(*this);
  allows_differences_ = is_allowed;
  if (is_allowed && (step_ == Step::stopped || step_ == Step::detached)) step_ = Step::ask_bounds;
  if (!is_allowed && step_ == Step::truncate) step_ = Step::ask_bounds;
}

void MirrorCursor::check_again() {
  const CheckedEvent event(*this);
  if (step_ != Step::stopped) step_ = Step::ask_bounds;
}

void MirrorCursor::on_bounds(const LocalLog& log, const SourceLog& source) {
  const CheckedEvent event(*this);
  log_ = log;
  differs_from_ = Offset();
  successors_.reset();
  source_ = source;
  low_ = std::max(log.start, source.start);
  if (fork_ && log.end <= std::max(*fork_, Offset(0))) fork_.reset();
  if (is_adopted_ && fork_ && log.lacks_start && !allows_differences_)
    return halt(Step::stopped, fmt::format("The adopted topic lacks the source's offsets {} to {}.",
                                           source.start.value, log.first.value - 1));
  if (is_adopted_ && log.first == log.end && !log.lacks_start) fork_.reset();
  fork_ ? check_fork(*fork_) : check_end();
}

// The last record proves nothing here. A producer may have sent it to both clusters, and it may
// have got the same offset in both. It is the only evidence if the fork is unknown.
void MirrorCursor::check_fork(Offset fork) {
  const Offset from = is_adopted_ ? std::max(fork, low_) : fork.value >= 0 ? fork : log_.end + -1;
  window_ = {from, std::min(log_.end, source_.end)};
  if (from < low_ || from >= window_.limit) return on_own_records(from);
  probe_ = Probe::fork;
  go(Step::compare, from);
}

ComparedRange MirrorCursor::range() const {
  const Offset own_from = is_adopted_ && log_.is_compacted ? log_.end + -1 : offset_;
  // The source's replicas compact independently, so a new leader there may have more records.
  const bool may_lack_any = log_.is_compacted || reads_only_source();
  return {offset_, window_.limit, may_lack_any ? log_.end : log_.compacted_end,
          probe_ == Probe::fork ? own_from : log_.end};
}

void MirrorCursor::on_own_records(Offset from) {
  if (is_adopted_ && low_ >= log_.end)
    return on_difference(
        from, Step::stopped,
        "The adopted topic cannot be compared, because the source has none of its local records.");
  if (is_adopted_)
    return on_difference(
        from, Step::stopped,
        fmt::format("The adopted topic does not have the source's records from offset {} on.",
                    from.value));
  on_difference(
      from, Step::detached,
      "The partition has records that its source lacks. Run `quokka link reverse` or `revert` "
      "again if it was interrupted, or else `resume --accept-differences`, to set them aside.");
}

void MirrorCursor::on_other_records(Offset from) {
  on_difference(
      from, Step::stopped,
      fmt::format("The source has other records than the mirror at offset {}. It was truncated, "
                  "as after an unclean leader election, or its topic was replaced.",
                  from.value));
}

void MirrorCursor::ask_expiry(Probe probe, Offset limit) {
  probe_ = probe;
  go(Step::ask_expiry, limit);
}

// A lookup by timestamp passes over records that have none. Retention may delete those together
// with a later record that has expired, so the cursor reads the timestamp of the last one.
void MirrorCursor::on_expiry(Offset unexpired) {
  const CheckedEvent event(*this);
  failed_lookups_ = 0;
  const Offset expired_end = std::min(std::max(unexpired, source_.start), offset_);
  if (probe_ == Probe::empty_log && expired_end < log_.end)
    return on_unexpired_records(expired_end, fmt::format("offsets {} to {} have not expired",
                                                         expired_end.value, log_.end.value - 1));
  if (probe_ == Probe::cut) differs_from_ = expired_end;
  low_ = source_.start;
  look_back(probe_, expired_end, 1);
}

// Some sources never respond to the lookup, and a command must be able to repair their mirrors.
bool MirrorCursor::on_unknown_expiry() {
  failed_lookups_ = std::min(failed_lookups_ + 1, kFailedLookupsMax);
  if (!allows_differences_ || failed_lookups_ < kFailedLookupsMax) return false;
  on_expiry(source_.start);
  return true;
}

void MirrorCursor::on_missing_timestamp() {
  if (probe_ == Probe::empty_log)
    return on_unexpired_records(
        source_.start,
        fmt::format("last record before offset {} has no timestamp", log_.end.value));
  differs_from_ = source_.start;
  truncate(Offset(0));
}

// The permission of `reverse` or `revert` may not have arrived yet, so their log is checked again.
void MirrorCursor::on_unexpired_records(Offset from, std::string_view finding) {
  on_difference(from, is_reversing_ ? Step::detached : Step::stopped,
                fmt::format("The mirror is empty, but the source's {}. The source may have records "
                            "that were never copied, as after an unclean leader election.",
                            finding));
}

void MirrorCursor::check_end() {
  if (log_.end == Offset(0)) return begin_at_source_start();
  if (source_.start > log_.end) {
    if (log_.is_purged) return begin_at_source_start();
    if (!allows_differences_)
      return halt(Step::stopped,
                  fmt::format("The source deleted offsets {} to {} before they were copied.",
                              log_.end.value, source_.start.value - 1));
    // The missing records may have had tombstones or transaction markers.
    if (log_.is_compacted || log_.has_open_transactions) return go(Step::truncate, Offset(0));
    return begin_at_source_start();
  }
  if (source_.end < log_.end)
    return on_difference(
        source_.end, Step::detached,
        fmt::format("The source's log ends at offset {}, but the mirror's ends at {}. The source "
                    "has lost records, as after an unclean leader election.",
                    source_.end.value, log_.end.value));
  // An empty log has nothing to compare, so the source may have replaced the records that it has
  // copied. That does not matter if this log's retention would have deleted the new ones too.
  if (log_.first == log_.end && source_.start < log_.end && is_epoch_in_doubt() &&
      guard_on("L17 expired"))
    return ask_expiry(Probe::empty_log, log_.end);
  // A tiered log may have its last records only in remote storage.
  if (low_ >= log_.end && is_epoch_in_doubt() && guard_on("L17 uploaded"))
    low_ = std::max(log_.first, source_.start);
  look_back(Probe::last_record, log_.end, 1);
}

void MirrorCursor::begin_at_source_start() {
  is_reversing_ = false;
  source_epoch_ = LeaderEpoch();
  on_accepted();
  const bool has_no_batch = source_.start == source_.end && source_.start > log_.end;
  go(has_no_batch ? Step::fill : Step::copy, source_.start);
}

void MirrorCursor::look_back(Probe probe, Offset limit, int64_t width) {
  probe_ = probe;
  window_ = {std::max(low_, limit + -width), limit};
  if (window_.from < limit) return go(Step::compare, window_.from);
  end_probe();
}

void MirrorCursor::end_probe() {
  if (probe_ == Probe::search) return end_search();
  probe_ == Probe::cut ? truncate(Offset(0)) : on_end_checked();
}

void MirrorCursor::on_compared(const Comparison& comparison) {
  const CheckedEvent event(*this);
  if (probe_ == Probe::successors) return on_successors_read(comparison.next);
  if (comparison.common_end.value >= 0) {
    window_.common_end = comparison.common_end;
    window_.common_epoch = comparison.source_epoch;
  }
  if (comparison.source_timestamp_ms) window_.source_timestamp_ms = comparison.source_timestamp_ms;
  if (!comparison.is_different && comparison.next < window_.limit) {
    // A long comparison continues here after an error.
    if (probe_ == Probe::fork) fork_ = comparison.next;
    return go(Step::compare, comparison.next);
  }
  if (probe_ == Probe::fork) {
    if (comparison.next < log_.end) return on_own_records(comparison.next);
    fork_.reset();
    return on_end_checked();
  }
  if (probe_ == Probe::last_record && comparison.is_different && guard_on("L17 records"))
    return on_other_records(comparison.next);
  if (reads_only_source() && window_.source_timestamp_ms) {
    const bool is_missing = *window_.source_timestamp_ms < 0 && guard_on("L17 timestamp");
    return is_missing ? on_missing_timestamp() : end_probe();
  }
  if (window_.common_end.value < 0)
    return look_back(probe_, window_.from,
                     4 * std::min<int64_t>(window_.limit - window_.from, INT64_MAX / 8));
  end_probe();
}

bool MirrorCursor::is_epoch_refuted() const {
  const bool has_overlap = source_.start < log_.end;
  return guard_on("L17 epoch") && (rejection_ == Rejection::diverging ||
                                   (rejection_ == Rejection::unknown_epoch && has_overlap));
}

// An earlier leader may have copied records of a newer epoch than it has reported. The source can
// then reject that epoch although the logs agree, or accept it although they differ.
bool MirrorCursor::is_epoch_in_doubt() const {
  const bool is_known = source_epoch_.value >= 0 && source_epoch_end_ == log_.end;
  if (is_epoch_refuted()) return !is_known && rejection_ == Rejection::diverging;
  // Only an election can truncate the source's log.
  const bool has_same_leader =
      source_.leader_epoch.value >= 0 && (source_.leader_epoch == source_epoch_ ||
                                          checked_ == std::pair(log_.end, source_.leader_epoch));
  return !has_same_leader && !(is_known && source_.checks_epochs);
}

void MirrorCursor::on_end_checked() {
  const bool is_equal = window_.common_end == log_.end;
  if (!is_equal && is_epoch_in_doubt() && probe_ == Probe::last_record && low_ < log_.end &&
      guard_on("L17 successors"))
    return search_successors();
  if (!is_equal && is_epoch_refuted()) return on_other_records(log_.end + -1);
  continue_at_end();
}

void MirrorCursor::continue_at_end() {
  const bool is_equal = window_.common_end == log_.end, has_overlap = source_.start < log_.end;
  // No fetch will carry the epoch to the source, so only an equal record shows that the logs agree.
  if (log_.lacks_start && allows_differences_)
    return is_equal ? truncate(Offset(0)) : find_difference(log_.end);
  // The source would reject the same epoch again.
  if (rejection_ != Rejection::none && (is_equal || !has_overlap || is_epoch_refuted()))
    source_epoch_ = LeaderEpoch();
  else if (is_equal)
    source_epoch_ = window_.common_epoch;
  if (is_equal) source_epoch_end_ = log_.end;
  checked_ = {log_.end, source_.leader_epoch};
  is_reversing_ = false;
  awaits_acceptance_ = !is_equal && source_epoch_.value >= 0;
  if (!awaits_acceptance_) rejection_ = Rejection::none;
  go(Step::copy, log_.end);
}

void MirrorCursor::search_successors() {
  successor_reads_ += kReadsPerStart;
  if (successor_reads_ > kSuccessorReadsMax)
    return end_successor_search(SuccessorSearch::Verdict::undecided);
  // After an unclean election, either limit alone may be too high. A producer's retry can get the
  // same offset again, and the new leader may have uncommitted records of the rejected epoch.
  const Offset shared_end = std::max(
      low_, std::min(window_.common_end, is_epoch_refuted() ? rejected_epoch_end_ : log_.end));
  // If a later tombstone has expired in one log, only an earlier value in the other log shows that.
  const Offset from = log_.is_outdated || log_.compacted_end > shared_end ? low_ : shared_end;
  probe_ = Probe::successors;
  successors_ = std::make_shared<SuccessorSearch>(
      SuccessorSearch::Bounds{low_, shared_end, log_.end, source_.end});
  window_ = {low_, source_.end, shared_end};
  go(Step::compare, from);
}

void MirrorCursor::on_successors_read(Offset next) {
  if (successors_->verdict() != SuccessorSearch::Verdict::open)
    return end_successor_search(successors_->verdict());
  if (++successor_reads_ > kSuccessorReadsMax)
    return end_successor_search(SuccessorSearch::Verdict::undecided);
  window_.limit = successors_->source_end();
  go(Step::compare, next);
}

void MirrorCursor::end_successor_search(SuccessorSearch::Verdict verdict) {
  using Verdict = SuccessorSearch::Verdict;
  successors_.reset();
  successor_reads_ = 0;
  if (verdict == Verdict::explained) return continue_at_end();
  // The successor may have been a tombstone that has expired.
  if (log_.is_outdated && !is_epoch_refuted() && !allows_differences_) return stop_for_purge();
  const Offset from = std::max(low_, window_.common_end);
  on_difference(
      from, Step::stopped,
      fmt::format("The source may have other records than the mirror from offset {} on, as after "
                  "an unclean leader election, or a tombstone has expired before it was copied. "
                  "{}",
                  from.value,
                  verdict == Verdict::different
                      ? "The records that compaction has left do not show that the logs agree."
                      : "The logs may also agree, but compaction has removed too much of them for "
                        "a comparison."));
}

void MirrorCursor::on_difference(Offset limit, Step otherwise, std::string reason) {
  if (!allows_differences_) return halt(otherwise, std::move(reason));
  find_difference(limit);
}

void MirrorCursor::find_difference(Offset limit) {
  // Without a common record, the whole log would be set aside.
  if (!fork_) low_ = std::max(log_.first, source_.start);
  look_back(Probe::search, std::min({limit, source_.end, log_.end}), 1);
}

void MirrorCursor::end_search() {
  // The records of a tiered log before its fork may be only in remote storage.
  if (fork_ && !is_adopted_ && source_.start <= *fork_ && log_.first < *fork_ &&
      *fork_ <= std::min(log_.start, source_.end))
    window_.common_end = std::max(window_.common_end, *fork_);
  const Offset common = std::max(window_.common_end, Offset(0));
  const bool is_placed = common > Offset(0) || (is_adopted_ && fork_);
  differs_from_ = std::max(is_placed ? common : window_.limit, source_.start);
  // Without a common record, the logs may have diverged anywhere before the search began. Groups
  // go back to the source's first unexpired record, because an earlier offset would soon be out of
  // range.
  if (!is_placed && source_.start < differs_from_) return ask_expiry(Probe::cut, differs_from_);
  truncate(common);
}

void MirrorCursor::truncate(Offset common) {
  // The permission may have ended during the search.
  go(allows_differences_ ? Step::truncate : Step::ask_bounds,
     log_.lacks_start || (log_.is_compacted && log_.is_outdated) ? Offset(0) : common);
}

void MirrorCursor::on_accepted() {
  if (step_ == Step::copy) source_epoch_end_ = offset_;
  awaits_acceptance_ = false;
  rejection_ = Rejection::none;
}

void MirrorCursor::on_appended(Offset end, LeaderEpoch source_epoch) {
  const CheckedEvent event(*this);
  source_epoch_ = source_epoch;
  source_epoch_end_ = end;
  if (step_ == Step::copy || step_ == Step::fill) go(Step::copy, end);
}

void MirrorCursor::on_rejected(Offset epoch_end) {
  const CheckedEvent event(*this);
  // If the offset is out of range again although the bounds include it, the epoch is the cause.
  const Rejection by_range =
      rejection_ == Rejection::none ? Rejection::out_of_range : Rejection::unknown_epoch;
  rejection_ = epoch_end.value >= 0 ? Rejection::diverging : by_range;
  rejected_epoch_end_ = epoch_end;
  check_again();
}

void MirrorCursor::on_purge_suspected() {
  const CheckedEvent event(*this);
  stop_for_purge();
}

void MirrorCursor::stop_for_purge() {
  if (allows_differences_) return go(Step::truncate, Offset(0));
  halt(Step::stopped,
       "The mirror has lagged for longer than delete.retention.ms, so the source may have removed "
       "tombstones or transaction markers that it lacks.");
}

void MirrorCursor::check_invariants() const {
  switch (step_) {
    case Step::ask_bounds:
    case Step::ask_expiry:
      break;
    case Step::compare:
      // Both logs have the offset, except that successors and timestamps are read from the source.
      QUOKKA_CHECK_LE(source_.start.value, offset_.value);
      if (!reads_only_source()) QUOKKA_CHECK_LE(log_.first.value, offset_.value);
      if (probe_ != Probe::successors)
        QUOKKA_CHECK_LT(offset_.value, std::min(log_.end, source_.end).value);
      QUOKKA_CHECK(window_.from <= offset_ && offset_ < window_.limit,
                   "the comparison has left its window");
      break;
    case Step::fill:
    case Step::copy:
      QUOKKA_CHECK(!fork_, "the source's records would follow records that it may lack");
      QUOKKA_CHECK_LE(log_.end.value, offset_.value);
      break;
    case Step::truncate:
      QUOKKA_CHECK(allows_differences_, "records would be removed without an operator's command");
      QUOKKA_CHECK(
          offset_ == Offset(0) || (offset_ == window_.common_end && offset_ <= differs_from_),
          "records would stay that are not proven to equal the source's");
      break;
    case Step::detached:
    case Step::stopped:
      QUOKKA_CHECK(!reason_.empty(), "the operator would not learn why the mirror has halted");
  }
}

}  // namespace quokka::links
