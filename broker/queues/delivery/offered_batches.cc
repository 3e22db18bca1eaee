#include "broker/queues/delivery/offered_batches.h"

#include <algorithm>
#include <set>

#include "protocol/base/guard.h"

namespace quokka {

std::vector<OfferedBatch> offered_batches(Offset from, const SourceRecords& records) {
  std::vector<AbortedTransaction> aborted = records.aborted;
  std::ranges::sort(aborted, {}, &AbortedTransaction::first_offset);
  auto next_aborted = aborted.begin();
  std::set<ProducerId> aborting;  // producers whose aborted transaction has begun and not ended

  std::vector<OfferedBatch> offered;
  offered.reserve(records.batches.size());
  for (const BatchBoundary& batch : records.batches) {
    for (; next_aborted != aborted.end() && next_aborted->first_offset <= batch.last_offset;
         ++next_aborted)
      aborting.insert(next_aborted->producer_id);
    const bool is_aborted = guard_on("Q14") && aborting.contains(batch.transaction);
    if (batch.is_control) aborting.erase(batch.transaction);
    const bool is_deliverable = !batch.is_control && !is_aborted;
    Offset first = batch.hides_base_offset ? std::min(from, batch.base_offset) : batch.base_offset;
    // Clients do not acknowledge a response without any record, so a lock on gaps would stop the
    // partition until it has expired as often as the delivery limit allows.
    if (is_deliverable && batch.runs) {
      int64_t count = 0;
      for (const RecordRun& run : *batch.runs) count += run.last - run.first + 1;
      for (const RecordRun& run : *batch.runs)
        offered.push_back({run.first, run.last, true, count});
      if (!batch.runs->empty()) first = batch.runs->back().last.next();
    }
    if (first <= batch.last_offset)
      offered.push_back({first, batch.last_offset, is_deliverable && !batch.runs});
    from = batch.last_offset.next();
  }
  return offered;
}

void keep_batches(SourceRecords& records, Offset first, Offset last) {
  const auto batch_of = [&](Offset offset) -> const BatchBoundary& {
    return *std::ranges::lower_bound(records.batches, offset, {}, &BatchBoundary::last_offset);
  };
  const int64_t begin = batch_of(first).position;
  const BatchBoundary& last_batch = batch_of(last);
  const int64_t bytes = last_batch.position + last_batch.bytes - begin;
  if (records.buffer)
    records.buffer = {records.buffer, records.buffer.get() + begin};
  else
    records.slice.position += begin;
  records.batches.clear();
  records.truncate(bytes);
}

}  // namespace quokka
