// Compares a part of a mirror's log with the source's. PURE.
//
// It compares records, because compaction rewrites batches, and some sources re-encode them.
#pragma once

#include <optional>
#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka::links {

struct ComparedRange {
  Offset from, limit;
  Offset compacted_end;  // Below it, the mirror may lack records of the source.
  Offset strict_from;    // Below it, the source may lack records of the mirror.
};

struct Comparison {
  Offset next;                 // The offsets below it are compared.
  bool is_different = false;   // at `next`
  Offset common_end{};         // after the last record that both logs have, or -1
  LeaderEpoch source_epoch{};  // of that record
  // The timestamp of the source's last compared record, if it has a record in the range.
  std::optional<int64_t> source_timestamp_ms{};
};

// Each argument has the batches of one read at `range.from`, and none if its log has no more.
// Fails with CORRUPT_MESSAGE.
Result<Comparison> compare_records(Bytes local, Bytes source, const ComparedRange& range);

}  // namespace quokka::links
