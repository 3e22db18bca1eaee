// Detects that a follower may have missed purged records, if its leader does not report them. PURE.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

// Kafka and releases before 0.4.0 show their compaction only by gaps in the offsets, and any gap
// may have held a tombstone or a transaction marker (PurgedRecords). An old log that meets a gap
// must therefore be copied again. A new copy meets gaps too, and is correct if one of these holds:
//
// - It met them within delete.retention.ms of its start. The leader keeps a tombstone or marker for
//   that long after it has removed the records that depend on it.
// - The previous copy from that leader lacked equally many offsets. Its gaps only grow, so it
//   has removed nothing in between.
//
// PartitionFollower owns it, and calls it under the partition lock.
class PurgeDetector {
 public:
  // A fetch response with records, for a compacted log that ends below the high watermark.
  struct Response {
    BrokerId leader;
    Offset from;                  // the follower's log end offset
    Offset end;                   // the same after the append
    int64_t missing_offsets = 0;  // between these two
    Offset high_watermark{};
    bool reports_purges = false;  // Such a leader has checked the gaps itself.
  };
  struct LogFacts {
    bool is_empty = false;
    // The log is a partial copy with gaps, which the current leader does not check.
    bool is_unfinished_copy = false;
    // Its last records are so recent that nothing after them can have been purged.
    bool is_recent = false;
    Duration delete_retention;
  };

  // Returns true if the follower must drop the response, and start again with an empty log.
  bool must_copy_again(const Response& response, const LogFacts& log, MonoTime now);
  // True if the current copy cannot be accepted yet, even from a leader that reports purges.
  bool has_doubts() const { return copy_ && copy_->is_doubtful; }
  // Call it when the log is in sync.
  void reset() { copy_ = rejected_ = std::nullopt; }

 private:
  struct Copy {
    BrokerId leader;
    MonoTime began;
    Duration delete_retention;  // the lowest value since the copy began
    Offset start;
    Response last;  // The leader repeats it if the append has failed.
    int64_t missing_offsets = 0;
    bool is_count_exact = true;  // One leader has sent each offset once.
    bool is_doubtful = false;    // It has met a gap too late, or under another leader.
  };

  std::optional<Copy> copy_;
  std::optional<Copy> rejected_;  // the last doubtful copy that has reached the high watermark
};

}  // namespace quokka
