// Compares a part of a mirror's log with the source's. PURE.
//
// It compares records, because compaction rewrites batches, and some sources re-encode them.
#pragma once

#include <optional>
#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/records/unmatched_records.h"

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
};

// Each argument has the batches of one read at `range.from`, and none if its log has no more.
// Fails with CORRUPT_MESSAGE.
Result<Comparison> compare_records(Bytes local, Bytes source, const ComparedRange& range);

// Decides whether compaction explains how the end of a mirror's log differs from the source's. It
// does if each record that only one log has is followed by a committed record with the same key,
// which the mirror has or will copy. Both logs then end with the same value for every key.
//
// MirrorCursor shares it with the task that reads the records. MirrorChecker runs one such task at
// a time for a partition, and reports to the cursor only after it.
class SuccessorSearch {
 public:
  // Below `shared_end`, both logs have had the same records, so either may have removed tombstones
  // and transaction markers there.
  SuccessorSearch(Offset shared_end, Offset local_end)
      : shared_end_(shared_end), local_end_(local_end) {}

  // The arguments are those of compare_records(), and the source's high watermark in the response.
  // The result shows a difference only if no further read can explain it.
  Result<Comparison> read(Bytes local, Bytes source, Offset from, Offset source_end);
  bool has_found_all() const { return has_found_all_; }
  // The search follows the source's end, because compaction may replace a successor meanwhile.
  Offset source_end() const { return source_end_; }

 private:
  // This is about 1 MB. All partitions of a broker may search at once.
  static constexpr size_t kKeysMax = 20'000;

  const Offset shared_end_, local_end_;
  Offset source_end_;
  UnmatchedRecords only_local_{kKeysMax}, only_source_{kKeysMax};
  bool has_found_all_ = false;
};

}  // namespace quokka::links
