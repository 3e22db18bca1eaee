#include "coord/link/mirror_cursor.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "protocol/base/invariants.h"

namespace quokka::links {
namespace {

constexpr const char* kUnreversed =
    "The partition has records that its new source lacks. Run `quokka link reverse` again to set "
    "them aside.";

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

void MirrorCursor::on_bounds(const LocalLog& log, Offset source_start, Offset source_end) {
  const CheckedEvent event(*this);
  log_ = log;
  differs_from_ = Offset();
  source_start_ = source_start;
  source_end_ = source_end;
  low_ = std::max(log.start, source_start);
  if (fork_ && log.end <= std::max(*fork_, Offset(0))) fork_.reset();
  if (!fork_) return check_end();
  // The last batch proves nothing here. A producer may have sent it to both clusters, and it may
  // have got the same offset in both. The source's batch at the fork is its producer boundary.
  // If the fork is unknown, the last batch is the only evidence, and the source must still have it.
  const Offset probed = fork_->value >= 0 ? *fork_ : Offset(log.end.value - 1);
  if (probed < low_ || probed >= source_end)
    return on_difference(probed, Step::detached, kUnreversed);
  probe_ = Probe::fork;
  go(Step::compare, probed);
}

void MirrorCursor::check_end() {
  if (log_.end == Offset(0)) return begin_at_source_start();
  if (source_start_ > log_.end) {
    if (!allows_differences_)
      return halt(Step::stopped,
                  fmt::format("The source deleted offsets {} to {} before they were copied.",
                              log_.end.value, source_start_.value - 1));
    // The missing records may have had tombstones or transaction markers.
    if (log_.is_compacted || log_.has_open_transactions) return go(Step::truncate, Offset(0));
    return begin_at_source_start();
  }
  if (source_end_ < log_.end)
    return on_difference(
        source_end_, Step::detached,
        fmt::format("The source's log ends at offset {}, but the mirror's ends at {}. The source "
                    "has lost records, as after an unclean leader election.",
                    source_end_.value, log_.end.value));
  if (low_ >= log_.end) return on_last_batch(BatchMatch::unknown, {});
  probe_ = Probe::last_batch;
  go(Step::compare, Offset(log_.end.value - 1));
}

void MirrorCursor::begin_at_source_start() {
  source_epoch_ = LeaderEpoch();
  rejection_ = Rejection::none;
  const bool has_no_batch = source_start_ == source_end_ && source_start_ > log_.end;
  go(has_no_batch ? Step::fill : Step::copy, source_start_);
}

void MirrorCursor::on_compared(const std::optional<BatchPrint>& local,
                               const std::optional<BatchPrint>& source) {
  const CheckedEvent event(*this);
  const BatchMatch verdict = local && source ? match(*local, *source) : BatchMatch::unknown;
  if (probe_ == Probe::last_batch)
    return on_last_batch(verdict, source ? source->leader_epoch : LeaderEpoch());
  if (probe_ == Probe::fork) {
    if (verdict != BatchMatch::same) return on_difference(offset_, Step::detached, kUnreversed);
    fork_.reset();
    return check_end();
  }
  if (verdict == BatchMatch::same && local && local->next <= high_)
    common_ = low_ = local->next;
  else
    high_ = local ? std::min(local->base, offset_) : offset_;
  search(low_ + (high_ - low_) / 2);
}

void MirrorCursor::on_last_batch(BatchMatch verdict, LeaderEpoch source_epoch) {
  const Rejection rejection = std::exchange(rejection_, Rejection::none);
  if (verdict == BatchMatch::different ||
      (verdict == BatchMatch::unknown && rejection == Rejection::diverging))
    return on_difference(
        log_.end, Step::stopped,
        fmt::format("The source has other records than the mirror at offset {}. It was truncated, "
                    "as after an unclean leader election, or its topic was replaced.",
                    log_.end.value - 1));
  // The source would reject the same epoch again.
  if (rejection != Rejection::none)
    source_epoch_ = LeaderEpoch();
  else if (verdict == BatchMatch::same)
    source_epoch_ = source_epoch;
  go(Step::copy, log_.end);
}

void MirrorCursor::on_difference(Offset limit, Step otherwise, std::string reason) {
  if (!allows_differences_) return halt(otherwise, std::move(reason));
  probe_ = Probe::search;
  common_ = Offset(0);
  high_ = std::min(limit, source_end_);
  search(Offset(high_.value - 1));  // The logs usually agree up to the limit.
}

void MirrorCursor::search(Offset next_probe) {
  if (low_ < high_) return go(Step::compare, next_probe);
  differs_from_ = std::max(Offset(0), std::min(low_, high_));
  // The permission may have ended during the search.
  go(allows_differences_ ? Step::truncate : Step::ask_bounds,
     log_.is_compacted && log_.is_outdated ? Offset(0) : common_);
}

void MirrorCursor::on_appended(Offset end, LeaderEpoch source_epoch) {
  const CheckedEvent event(*this);
  source_epoch_ = source_epoch;
  if (step_ == Step::copy || step_ == Step::fill) go(Step::copy, end);
}

void MirrorCursor::on_rejected(bool is_diverging) {
  const CheckedEvent event(*this);
  rejection_ = is_diverging ? Rejection::diverging : Rejection::out_of_range;
  check_again();
}

void MirrorCursor::on_purge_suspected() {
  const CheckedEvent event(*this);
  if (allows_differences_) return go(Step::truncate, Offset(0));
  halt(Step::stopped,
       "The mirror has lagged for longer than delete.retention.ms, so the source may have removed "
       "tombstones or transaction markers that it lacks.");
}

void MirrorCursor::check_invariants() const {
  switch (step_) {
    case Step::ask_bounds:
      break;
    case Step::compare:
      // Both logs have the offset.
      QUOKKA_CHECK_LE(std::max(log_.start, source_start_).value, offset_.value);
      QUOKKA_CHECK_LT(offset_.value, std::min(log_.end, source_end_).value);
      QUOKKA_CHECK(
          probe_ != Probe::search || (common_ <= low_ && low_ <= offset_ && offset_ < high_),
          "the search has left its range");
      break;
    case Step::fill:
    case Step::copy:
      QUOKKA_CHECK(!fork_, "the source's records would follow records that it may lack");
      QUOKKA_CHECK_LE(log_.end.value, offset_.value);
      break;
    case Step::truncate:
      QUOKKA_CHECK(allows_differences_, "records would be removed without an operator's command");
      QUOKKA_CHECK(offset_ == Offset(0) || (offset_ == common_ && offset_ <= differs_from_),
                   "records would stay that are not proven to equal the source's");
      break;
    case Step::detached:
    case Step::stopped:
      QUOKKA_CHECK(!reason_.empty(), "the operator would not learn why the mirror has halted");
  }
}

}  // namespace quokka::links
