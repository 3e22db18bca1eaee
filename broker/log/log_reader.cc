#include "broker/log/log_reader.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

Result<ReadPlan> LogReader::plan_read(const ReadRequest& request) const {
  if (request.offset < offsets_.log_start() || request.offset > local_.end_offset())
    return Error{ErrorCode::OFFSET_OUT_OF_RANGE,
                 "offset " + std::to_string(request.offset.value) +
                     " is out of range: the log of " + files_.partition().str() + " has offsets " +
                     std::to_string(offsets_.log_start().value) + " to " +
                     std::to_string(local_.end_offset().value)};
  ReadPlan plan;
  plan.request_ = request;
  plan.segments_ = local_.segments();
  if (plan.nothing()) return plan;

  const ActiveSegment& active = local_.active();
  const SegmentList& list = local_.list();
  const auto above = std::upper_bound(
      list.begin(), list.end(), request.offset,
      [](Offset offset, const SegmentPtr& segment) { return offset < segment->base_offset(); });
  plan.segment_ = above == list.begin() ? 0 : static_cast<size_t>(above - list.begin()) - 1;
  plan.active_bytes_ = active.bytes();
  plan.active_end_ = active.next_offset();
  plan.active_first_hint_ = active.position_before(request.offset);
  plan.active_end_hint_ = active.position_before(request.end);
  if (request.offset >= active.base_offset()) {
    if (const auto* place = active.recent(request.offset)) {
      plan.first_position_ = place->position;
      plan.first_base_ = place->base_offset;
      plan.first_bytes_ = place->bytes;
    }
  }
  if (request.end >= active.next_offset())
    plan.end_position_ = active.bytes();
  else if (const auto* place = active.recent(request.end))
    plan.end_position_ = place->position;

  if (guard_on("A7 c") && request.aborted_transactions) {
    for (const AbortedEntry& entry : active.indexes().aborted)
      if (entry.last_offset >= request.offset && entry.first_offset < request.end)
        plan.active_aborted_.push_back(entry);
    const int64_t from = plan.first_position_ >= 0 ? plan.first_position_ : plan.active_first_hint_;
    // The bound needs the exact position of the first batch, which the index does not give.
    if (plan.first_position_ >= 0 && request.bytes_max < INT32_MAX) {
      const int64_t end = from + std::max<int64_t>(request.bytes_max, plan.first_bytes_);
      if (const auto behind = active.indexes().offsets.offset_at_or_behind(end))
        plan.upper_hint_ = active.base_offset() + *behind;
    }
  }
  return plan;
}

TimestampPlan LogReader::plan_timestamp_search(std::optional<int64_t> timestamp) const {
  const ActiveSegment& active = local_.active();
  TimestampPlan plan;
  plan.segments_ = local_.segments();
  plan.timestamp_ = timestamp;
  // As in Kafka, the largest timestamp may belong to a deleted record.
  plan.log_start_ = timestamp ? offsets_.log_start() : Offset(0);
  plan.active_bytes_ = active.bytes();
  plan.active_largest_ = active.largest_timestamp();
  const int64_t wanted = timestamp ? *timestamp : active.largest_timestamp();
  if (const auto below = active.indexes().times.lookup(wanted - 1))
    plan.active_position_ = active.indexes().offsets.lookup(below->relative_offset);
  return plan;
}

TimestampedOffset LogReader::earliest() const {
  // As in Kafka, the epoch is returned only if the first entry covers the first record.
  LeaderEpoch epoch;
  if (!epochs_.all().entries().empty() &&
      epochs_.all().entries().front().start <= offsets_.log_start())
    epoch = epochs_.all().entries().front().epoch;
  return {-1, offsets_.log_start(), epoch};
}

}  // namespace quokka
