#include "coord/link/log_comparison.h"

#include <algorithm>

#include "coord/link/record_prints.h"

namespace quokka::links {

Result<Comparison> compare_records(Bytes local, Bytes source, const ComparedRange& range) {
  const Result<PrintedRange> printed = print_range(local, source, range.from, range.limit);
  if (!printed) return printed.error();
  const auto& [ours, theirs, end] = *printed;
  Comparison result;
  auto our = ours.begin(), their = theirs.begin();
  while (!result.is_different) {
    const Offset here = our == ours.end() ? end : our->offset;
    const Offset there = their == theirs.end() ? end : their->offset;
    result.next = std::min({here, there, end});
    if (result.next == end) break;
    if (here != there) {
      result.is_different = result.next >= (here < there ? range.strict_from : range.compacted_end);
    } else if (our->content != their->content) {
      result.is_different = true;
    } else {
      result.common_end = here.next();
      result.source_epoch = their->epoch;
    }
    if (here <= there) ++our;
    if (there <= here) result.source_timestamp_ms = (their++)->timestamp_ms();
  }
  return result;
}

}  // namespace quokka::links
