// Remembers which groups have lowered or deleted an offset while a request can still be late.
#pragma once

#include <string>

#include "broker/group/group.h"
#include "broker/journal/journal.h"
#include "protocol/base/recent_senders.h"

namespace quokka {

// If a group's offsets have only risen, a late copy of an earlier commit cannot be above them.
// Compaction can hide a rewind, so each offset record has a header with the time of the last one.
// Kafka writes no such header, and its records count as a rewind unless the log shows that they
// rise. A GroupShard owns this class, calls it on its loop, and rebuilds it from the log whenever
// it becomes the coordinator.
class RecentRewinds {
 public:
  // Larger commits get no headers, which could make them exceed max.message.bytes.
  static constexpr size_t kAnnotatedRecordsMax = 1000;

  // `entry` encodes `record`, and is about to be appended. In both functions, `group` is the state
  // before the record, or nullptr.
  void annotate(JournalEntry& entry, const StoredGroupRecord& record, const Group* group,
                WallTime now) const;
  // Call this for each record in log order.
  void apply(const JournalRecord& stored, const StoredGroupRecord& record, const Group* group,
             MonoTime now, WallTime wall);
  bool contains(const std::string& group, WallTime now) const;

 private:
  RecentSenders<std::string, WallTime> rewound_at_;
};

}  // namespace quokka
