#include "broker/queues/delivery/core/delivery_core.h"

#include <algorithm>
#include <iterator>

#include "protocol/base/guard.h"
#include "protocol/base/invariants.h"

namespace quokka {
namespace {

Error invalid_record_state(const Acknowledgement& acknowledgement, std::string_view why) {
  return {ErrorCode::INVALID_RECORD_STATE,
          "The offsets " + std::to_string(acknowledgement.first.value) + " to " +
              std::to_string(acknowledgement.last.value) +
              " cannot be acknowledged: " + std::string(why) + "."};
}

}  // namespace

// The progress of one call of reserve().
struct DeliveryCore::Reservation {
  AcquireLimit limit;
  std::vector<AcquiredRange> ranges{};
  int64_t records = 0;
  bool is_complete = false;
};

DeliveryCore::DeliveryCore(const ShareState& stored, DeliveryRules rules)
    : rules_(rules), start_(stored.start_offset), end_(start_), available_from_(start_) {
  const CheckedEvent event(*this);
  for (const StateBatch& batch : stored.batches) {
    // The offsets between stored batches were at most acquired, so they must be delivered again.
    append(batch.first, guard_on("Q10") ? Phase::available : Phase::archived, 0);
    Phase phase = Phase::available;
    if (batch.state == DeliveryState::acknowledged) phase = Phase::acknowledged;
    if (batch.state == DeliveryState::archiving) phase = Phase::archiving;
    if (batch.state == DeliveryState::archived) phase = Phase::archived;
    append(batch.last.next(), phase, batch.delivery_count);
  }
  advance_start();
}

// Extends the window up to `end`, unless it reaches that far already.
void DeliveryCore::append(Offset end, Phase phase, int16_t deliveries) {
  if (end <= end_) return;
  offsets_[static_cast<size_t>(phase)] += end - end_;
  ranges_.emplace_hint(ranges_.end(), end_, Range{end, phase, deliveries});
  if (phase == Phase::available) available_from_ = std::min(available_from_, end_);
  end_ = end;
}

// Returns the first range that begins at or above `offset`, after splitting the one around it.
DeliveryCore::Ranges::iterator DeliveryCore::split_at(Offset offset) {
  const auto next = ranges_.lower_bound(offset);
  if (next == ranges_.begin()) return next;
  Range& around = std::prev(next)->second;
  if (around.end <= offset) return next;
  const auto upper = ranges_.emplace_hint(next, offset, around);
  around.end = offset;
  return upper;
}

// Visits exactly the offsets from `first` to below `end` that are in the window.
template <class Visit>
void DeliveryCore::for_each(Offset first, Offset end, Visit visit) {
  if (first >= end) return;
  const auto stop = split_at(end);
  for (auto range = split_at(first); range != stop; ++range) visit(range);
}

void DeliveryCore::move_to(Ranges::iterator range, Phase phase) {
  const int64_t size = range->second.end - range->first;
  offsets_[static_cast<size_t>(range->second.phase)] -= size;
  offsets_[static_cast<size_t>(phase)] += size;
  range->second.phase = phase;
  if (phase == Phase::available) available_from_ = std::min(available_from_, range->first);
}

// Like move_to(), for a change that must be stored.
void DeliveryCore::finish(Ranges::iterator range, Phase phase) {
  move_to(range, phase);
  if (!changed_.empty() && changed_.back().second == range->first)
    changed_.back().second = range->second.end;
  else
    changed_.emplace_back(range->first, range->second.end);
}

void DeliveryCore::give_up(Ranges::iterator range, DeadLetters::Cause cause) {
  range->second.cause = cause;
  finish(range, rules_.keeps_dead_letters ? Phase::archiving : Phase::archived);
}

void DeliveryCore::release(Ranges::iterator range) {
  if (range->second.deliveries < rules_.delivery_count_limit)
    return finish(range, Phase::available);
  counts_.exhausted += range->second.end - range->first;
  give_up(range, DeadLetters::Cause::delivery_limit);
}

// The log has no deliverable record at these offsets. `first` must not be above the window's end.
void DeliveryCore::archive_available(Offset first, Offset end) {
  append(end, Phase::available, 0);
  for_each(first, end, [&](Ranges::iterator range) {
    if (range->second.phase == Phase::available) finish(range, Phase::archived);
  });
}

void DeliveryCore::advance_start() {
  for (auto range = ranges_.begin(); range != ranges_.end(); range = ranges_.erase(range)) {
    if (range->second.phase < Phase::acknowledged) return;
    offsets_[static_cast<size_t>(range->second.phase)] -= range->second.end - range->first;
    start_ = range->second.end;
  }
}

std::optional<Offset> DeliveryCore::next_offset() {
  const CheckedEvent event(*this);
  if (offsets_in(Phase::available) == 0) {
    available_from_ = end_;
    return end_ - start_ < rules_.record_locks_max ? std::optional(end_) : std::nullopt;
  }
  auto range = std::prev(ranges_.upper_bound(std::max(available_from_, start_)));
  while (range->second.phase != Phase::available) ++range;
  available_from_ = range->first;
  return range->first;
}

std::vector<AcquiredRange> DeliveryCore::reserve(Offset from, std::span<const OfferedBatch> batches,
                                                 AcquireLimit limit) {
  const CheckedEvent event(*this);
  Reservation reservation{limit};
  if (from > end_) return {};
  for (const OfferedBatch& batch : batches) {
    if (reservation.is_complete || reservation.records >= limit.records) break;
    if (from >= end_ && end_ - start_ >= rules_.record_locks_max) break;
    // Compaction has removed the offsets between two batches.
    archive_available(from, batch.is_deliverable ? batch.first : batch.last.next());
    advance_start();
    if (batch.is_deliverable) reserve_from_batch(batch, reservation);
    from = std::max(from, batch.last.next());
    if (from > end_) break;  // the window ends within this batch
  }
  return std::move(reservation.ranges);
}

void DeliveryCore::reserve_from_batch(const OfferedBatch& batch, Reservation& reservation) {
  if (batch.last >= end_ && end_ - start_ < rules_.record_locks_max) {
    // A batch may overfill the window, but only by a bounded amount.
    const int64_t window = int64_t{rules_.record_locks_max} * (reservation.limit.is_exact ? 1 : 2);
    Offset end = std::min(batch.last.next(), start_ + window);
    if (reservation.limit.is_exact)
      end = std::min(end, end_ + (reservation.limit.records - reservation.records));
    append(end, Phase::available, 0);
  }
  for (auto range = split_at(batch.first);
       range != ranges_.end() && range->first <= batch.last && !reservation.is_complete; ++range) {
    if (range->second.phase != Phase::available) continue;
    const int64_t count = share_of(range, batch, reservation);
    if (count == 0) return;
    split_at(range->first + count);
    move_to(range, Phase::reserved);
    reservation.records += count;
    const AcquiredRange taken{range->first, range->first + (count - 1),
                              static_cast<int16_t>(range->second.deliveries + 1)};
    std::vector<AcquiredRange>& all = reservation.ranges;
    if (!all.empty() && all.back().last.next() == taken.first &&
        all.back().delivery_count == taken.delivery_count)
      all.back().last = taken.last;
    else
      all.push_back(taken);
  }
}

// Returns how many records of an available range the reservation takes.
//
// A record that crashes its consumer also uses up the deliveries of the records around it. As in
// Kafka, the later deliveries therefore come in ever smaller portions, and the last one alone.
int64_t DeliveryCore::share_of(Ranges::const_iterator range, const OfferedBatch& batch,
                               Reservation& reservation) const {
  const int32_t deliveries = range->second.deliveries;
  const int32_t limit = rules_.delivery_count_limit;
  const int32_t suspect_from = std::max(2, (limit + 1) / 2);
  if (limit > 2 && deliveries >= limit - 1) {
    reservation.is_complete = true;
    return reservation.records == 0 ? 1 : 0;
  }
  if (deliveries >= suspect_from) {
    const int64_t portion = std::max(
        {batch.batch_records, batch.last - batch.first + 1, range->second.end - range->first});
    const int32_t halvings = std::min(deliveries - suspect_from + 1, 32);
    reservation.limit = {
        std::min(reservation.limit.records, std::max<int64_t>(1, portion >> halvings)), true};
  }
  const int64_t count = std::min(range->second.end, batch.last.next()) - range->first;
  if (!reservation.limit.is_exact) return count;
  const int64_t left = std::max<int64_t>(0, reservation.limit.records - reservation.records);
  reservation.is_complete = count >= left;
  return std::min(count, left);
}

void DeliveryCore::lock(std::span<const AcquiredRange> reserved, const std::string& member,
                        MonoTime now, MonoTime until) {
  const CheckedEvent event(*this);
  for (const AcquiredRange& taken : reserved) {
    // The pieces of several batches become one range, which one acknowledgement can finish.
    const auto stop = split_at(taken.last.next());
    const auto range = split_at(taken.first);
    ranges_.erase(std::next(range), stop);
    range->second = {taken.last.next(),
                     Phase::reserved,
                     taken.delivery_count,
                     DeadLetters::Cause::unknown,
                     member,
                     now,
                     until};
    move_to(range, Phase::acquired);
    counts_.delivered += taken.size();
    if (taken.delivery_count > 1) counts_.redelivered += taken.size();
    wake_by(until);
  }
}

void DeliveryCore::unreserve(std::span<const AcquiredRange> reserved) {
  const CheckedEvent event(*this);
  for (const AcquiredRange& taken : reserved) {
    for_each(taken.first, taken.last.next(),
             [&](Ranges::iterator range) { move_to(range, Phase::available); });
  }
}

Status DeliveryCore::acknowledge(std::string_view member,
                                 std::span<const Acknowledgement> acknowledgements,
                                 MonoTime until) {
  const CheckedEvent event(*this);
  Offset previous_last;
  for (const Acknowledgement& each : acknowledgements) {
    if (each.first <= previous_last) return invalid_record_state(each, "they are named twice");
    if (Status status = check(member, each); !status) return status;
    previous_last = each.last;
  }
  for (const Acknowledgement& each : acknowledgements) {
    for_each(each.first, each.last.next(), [&](Ranges::iterator range) {
      if (range->second.phase == Phase::acquired) apply(range, each.type, until);
    });
  }
  advance_start();
  return {};
}

// As in Kafka, offsets below the start offset are ignored, because they are finished in any case.
// A renewal is the exception: its success would tell the member that it still holds the lock.
Status DeliveryCore::check(std::string_view member, const Acknowledgement& acknowledgement) const {
  if (acknowledgement.type == AcknowledgeType::renew) {
    if (!rules_.allows_renewal)
      return invalid_record_state(acknowledgement, "share.renew.acknowledge.enable is false");
    if (acknowledgement.first < start_)
      return invalid_record_state(acknowledgement, "their delivery has ended");
  }
  if (acknowledgement.last < start_) return {};
  if (acknowledgement.last >= end_) {
    Error error = invalid_record_state(acknowledgement, "not all of them were delivered");
    if (!ranges_.empty()) error.code = ErrorCode::INVALID_REQUEST;
    return error;
  }
  auto range = std::prev(ranges_.upper_bound(std::max(acknowledgement.first, start_)));
  for (; range != ranges_.end() && range->first <= acknowledgement.last; ++range) {
    const Range& held = range->second;
    if (held.phase == Phase::archived && acknowledgement.type == AcknowledgeType::gap) continue;
    if (held.phase != Phase::acquired)
      return invalid_record_state(acknowledgement, "they are not locked, or the lock has expired");
    if (guard_on("Q11") && held.member != member)
      return invalid_record_state(acknowledgement, "another member holds their lock");
  }
  return {};
}

void DeliveryCore::apply(Ranges::iterator range, AcknowledgeType type, MonoTime until) {
  const int64_t size = range->second.end - range->first;
  switch (type) {
    case AcknowledgeType::gap:
      return finish(range, Phase::archived);
    case AcknowledgeType::accept:
      counts_.accepted += size;
      return finish(range, Phase::acknowledged);
    case AcknowledgeType::release:
      counts_.released += size;
      return release(range);
    case AcknowledgeType::reject:
      counts_.rejected += size;
      return give_up(range, DeadLetters::Cause::rejected);
    case AcknowledgeType::renew:
      counts_.renewed += size;
      range->second.until = until;
      return wake_by(until);
  }
}

void DeliveryCore::release_all(std::string_view member) {
  const CheckedEvent event(*this);
  for (auto range = ranges_.begin(); range != ranges_.end(); ++range) {
    if (range->second.phase != Phase::acquired || range->second.member != member) continue;
    counts_.abandoned += range->second.end - range->first;
    release(range);
  }
  advance_start();
}

void DeliveryCore::wake_by(MonoTime when) {
  if (!wake_at_ || when < *wake_at_) wake_at_ = when;
}

void DeliveryCore::expire_locks(MonoTime now) {
  const CheckedEvent event(*this);
  wake_at_.reset();
  for (auto range = ranges_.begin(); range != ranges_.end(); ++range) {
    if (range->second.phase != Phase::acquired) continue;
    if (range->second.until > now) {
      wake_by(range->second.until);
    } else {
      counts_.lock_timeouts += range->second.end - range->first;
      release(range);
    }
  }
  advance_start();
}

void DeliveryCore::on_log_start(Offset log_start) {
  const CheckedEvent event(*this);
  if (log_start <= start_) return;
  archive_available(start_, log_start);
  advance_start();
}

std::vector<DeadLetters::Range> DeliveryCore::dead_letters() const {
  std::vector<DeadLetters::Range> letters;
  if (offsets_in(Phase::archiving) == 0) return letters;
  for (const auto& [first, range] : ranges_) {
    if (range.phase == Phase::archiving)
      letters.push_back({first, range.end + -1, range.deliveries, range.cause});
  }
  return letters;
}

void DeliveryCore::archive(std::span<const DeadLetters::Range> ranges) {
  const CheckedEvent event(*this);
  for (const DeadLetters::Range& written : ranges) {
    for_each(written.first, written.last.next(), [&](Ranges::iterator range) {
      if (range->second.phase != Phase::archiving) return;
      if (rules_.keeps_dead_letters) counts_.dead_letters += range->second.end - range->first;
      finish(range, Phase::archived);
    });
  }
  advance_start();
}

ShareState DeliveryCore::take_change() {
  const CheckedEvent event(*this);
  // A lock is not stored: the range is stored as it was before this delivery.
  constexpr DeliveryState kStoredAs[] = {DeliveryState::available,    DeliveryState::available,
                                         DeliveryState::available,    DeliveryState::archiving,
                                         DeliveryState::acknowledged, DeliveryState::archived};
  ShareState change;
  change.start_offset = start_;
  change.delivery_complete_count = static_cast<int32_t>(
      std::min<int64_t>(INT32_MAX, offsets_in(Phase::acknowledged) + offsets_in(Phase::archived)));
  std::sort(changed_.begin(), changed_.end());
  Offset covered = start_;
  for (const auto& [first, end] : changed_) {
    for_each(std::max(first, covered), end, [&](Ranges::iterator range) {
      const Range& held = range->second;
      const StateBatch batch{
          range->first, held.end + -1, kStoredAs[static_cast<size_t>(held.phase)],
          static_cast<int16_t>(held.deliveries - (held.phase == Phase::acquired ? 1 : 0))};
      if (batch.state == DeliveryState::available && batch.delivery_count == 0) return;
      StateBatch* last = change.batches.empty() ? nullptr : &change.batches.back();
      if (last != nullptr && last->last.next() == batch.first && last->state == batch.state &&
          last->delivery_count == batch.delivery_count)
        last->last = batch.last;
      else
        change.batches.push_back(batch);
    });
    covered = std::max(covered, end);
  }
  changed_.clear();
  return change;
}

bool DeliveryCore::is_at_rest() const {
  return offsets_in(Phase::reserved) + offsets_in(Phase::acquired) + offsets_in(Phase::archiving) ==
         0;
}

void DeliveryCore::describe(SharePartitionStatus& status, MonoTime now) const {
  status.start_offset = start_;
  status.backlog =
      std::max<int64_t>(0, status.high_watermark - start_ - offsets_in(Phase::acknowledged) -
                               offsets_in(Phase::archived));
  status.in_flight = offsets_in(Phase::reserved) + offsets_in(Phase::acquired);
  status.waiting = offsets_in(Phase::available);
  status.archiving = offsets_in(Phase::archiving);
  status.is_at_lock_limit = end_ - start_ >= rules_.record_locks_max;
  status.lock_limit = rules_.record_locks_max;
  status.keeps_dead_letters = rules_.keeps_dead_letters;
  for (const auto& [first, range] : ranges_) {
    if (range.phase != Phase::acquired) continue;
    status.oldest_lock = {first, range.member, now - range.since, range.deliveries};
    return;
  }
}

void DeliveryCore::check_invariants() const {
  decltype(offsets_) counted = {};
  Offset next = start_;
  for (const auto& [first, range] : ranges_) {
    QUOKKA_CHECK_EQ(first, next);
    QUOKKA_CHECK_LT(first, range.end);
    next = range.end;
    counted[static_cast<size_t>(range.phase)] += range.end - first;
    QUOKKA_CHECK(first > start_ || range.phase < Phase::acknowledged,
                 "the start offset has not passed a finished record");
    // Otherwise next_offset() would never return the range.
    if (range.phase == Phase::available) QUOKKA_CHECK_LE(available_from_, first);
    if (range.phase != Phase::acquired) continue;
    QUOKKA_CHECK_GE(range.deliveries, 1);
    QUOKKA_CHECK(wake_at_ && *wake_at_ <= range.until, "a lock would not expire in time");
  }
  QUOKKA_CHECK_EQ(next, end_);
  QUOKKA_CHECK(std::ranges::equal(counted, offsets_), "the counts by phase are wrong");
}

}  // namespace quokka
