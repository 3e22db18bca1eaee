#include "tools/client/acquired_records.h"

#include <algorithm>
#include <vector>

namespace quokka::share_client {

Status visit_acquired(const FetchedPartition& partition, bool check_crcs,
                      DecompressionScratch& scratch, const AcquiredVisitor& visitor) {
  using Acquired = FetchedPartition::AcquiredRecords;
  if (partition.acquired_records.empty()) return {};
  // Each range shrinks from its front as its offsets are visited.
  std::vector<Acquired> ranges(partition.acquired_records.begin(),
                               partition.acquired_records.end());
  std::ranges::sort(ranges, {}, &Acquired::first_offset);
  auto range = ranges.begin();
  const auto report_gaps_before = [&](Offset end) {
    for (; range != ranges.end() && range->last_offset < end; ++range)
      if (range->first_offset <= range->last_offset)
        visitor.on_gap(range->first_offset, range->last_offset);
    if (range != ranges.end() && range->first_offset < end) {
      visitor.on_gap(range->first_offset, Offset(end.value - 1));
      range->first_offset = end;
    }
  };
  bool is_stopped = false;
  // The broker has already left out aborted transactions if the group reads committed records.
  const Result<Offset> visited =
      visit_records(partition.records.bytes.value_or(Bytes()), range->first_offset, false, {},
                    check_crcs, scratch, [&](const FetchedRecord& fetched) {
                      const Offset offset = fetched.record.offset;
                      report_gaps_before(offset);
                      if (range == ranges.end()) return false;
                      if (offset < range->first_offset) return true;
                      range->first_offset = offset.next();
                      is_stopped = !visitor.on_record(fetched, range->delivery_count);
                      return !is_stopped;
                    });
  if (!visited) return visited.error();
  // Offsets behind the last whole batch may still have records, which a gap would discard.
  if (!is_stopped) report_gaps_before(*visited);
  return {};
}

}  // namespace quokka::share_client
