#include "broker/share/offered_batches.h"

#include <algorithm>
#include <cstring>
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
    // The header of a compressed message set names only its last offset.
    const Offset first = batch.is_legacy ? std::min(from, batch.base_offset) : batch.base_offset;
    offered.push_back({first, batch.last_offset, !batch.is_control && !is_aborted});
    from = batch.last_offset.next();
  }
  return offered;
}

void keep_batches(SourceRecords& records, Offset first, Offset last) {
  const auto batch_of = [&](Offset offset) {
    return *std::ranges::lower_bound(records.batches, offset, {}, &BatchBoundary::last_offset);
  };
  const int64_t begin = batch_of(first).position;
  const BatchBoundary last_batch = batch_of(last);
  const int64_t bytes = last_batch.position + last_batch.bytes - begin;
  if (records.buffer)
    std::memmove(records.buffer.get(), records.buffer.get() + begin, static_cast<size_t>(bytes));
  else
    records.slice.position += begin;
  records.batches.clear();
  records.truncate(bytes);
}

}  // namespace quokka
