// Decides whether compaction explains how the end of a mirror's log differs from the source's.
// PURE.
#pragma once

#include <set>
#include <vector>

#include "coord/link/record_prints.h"
#include "protocol/records/unmatched_records.h"

namespace quokka::links {

// A record that only one log has needs a successor: a later, committed record with the same key,
// which the mirror has or will copy. Both logs then end with the same value for every key.
//
// A tombstone or a transaction marker can also expire. If one of them has no successor, the search
// reads both logs again from their start. The log that lacks it must then also lack the records
// that it applied to.
//
// MirrorCursor shares this object with the task that reads the records. MirrorChecker runs one such
// task at a time for a partition, and reports to the cursor only after it.
class SuccessorSearch {
 public:
  // This is a few MB. All partitions of a broker may search at once.
  static constexpr size_t kKeysMax = 20'000;

  struct Bounds {
    Offset start;       // Both logs have the offsets from here on.
    Offset shared_end;  // Below it, they are known to have had the same records.
    Offset local_end, source_end;
  };
  enum class Verdict {
    open,
    explained,
    different,
    undecided,  // Too many keys lack a successor at once, or a record has no key.
  };

  explicit SuccessorSearch(const Bounds& bounds) : bounds_(bounds) {}

  // Takes the batches as print_range() does, and the source's high watermark in that response.
  // Returns the offset of the next read, which may be a lower one. Fails with CORRUPT_MESSAGE.
  Result<Offset> read(Bytes local, Bytes source, Offset from, Offset source_end);
  Verdict verdict() const { return verdict_; }
  // The search follows the source's end, because compaction may replace a successor meanwhile.
  Offset source_end() const { return source_end_; }

 private:
  struct Log {
    UnmatchedRecords values{kKeysMax}, tombstones{kKeysMax};  // that the other log lacks
    std::set<ProducerId> open_in_both;  // transactions with a record that both logs have
  };

  Result<Offset> read_both(Bytes local, Bytes source, Offset from);
  Result<Offset> read_successors(Bytes source, Offset from);
  void add(Log& log, const BatchView& batch, const RecordView& record, bool is_in_both);
  void check_expiry(Log& log, const Log& other, const BatchView& batch, const RecordView& record,
                    bool is_in_both);
  Offset decide(Offset end);

  Bounds bounds_;
  Offset source_end_;
  Log local_, source_;
  bool has_unmatched_marker_ = false;
  bool is_checking_expiry_ = false;
  Verdict verdict_ = Verdict::open;
};

}  // namespace quokka::links
