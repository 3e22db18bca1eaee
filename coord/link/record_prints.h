// Reduces records to what a comparison of two logs needs. PURE.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/records/record_batch.h"

namespace quokka::links {

struct RecordPrint {
  int64_t timestamp_ms() const { return content[0]; }

  Offset offset;
  LeaderEpoch epoch;
  std::array<int64_t, 5> content;
};

struct PrintedRange {
  std::vector<RecordPrint> local, source;
  Offset end;  // Both lists are complete up to it.
};

// Each argument has the batches of one read at `from`, and none if its log has no more. The range
// ends at `limit` or earlier. Fails with CORRUPT_MESSAGE.
Result<PrintedRange> print_range(Bytes local, Bytes source, Offset from, Offset limit);

using VisitPrint = std::function<void(const BatchView&, const RecordView&, const RecordPrint&)>;
// Visits the records from `from` on, and returns the offset up to which it has done so. That is at
// most `limit`. Fails with CORRUPT_MESSAGE.
Result<Offset> visit_prints(Bytes batches, Offset from, Offset limit, const VisitPrint& visit);

}  // namespace quokka::links
