// Remembers which groups have lowered or deleted an offset while a request can still be late.
#pragma once

#include <string>

#include "broker/group/group.h"
#include "broker/journal/journal.h"
#include "protocol/base/recent_senders.h"

namespace quokka {

// If a group's offsets have only risen, a late copy of an earlier commit cannot be above them.
// Compaction can hide a rewind, and a Kafka coordinator does not record one. Each transactional
// offset therefore has a header with the time of the last rewind, and the first record of an offset
// counts as a rewind unless it has that header. A GroupShard owns this class, calls it on its loop,
// and rebuilds it from the log whenever it becomes the coordinator.
class RecentRewinds {
 public:
  // `entry` is a transactional offset that is about to be appended.
  void annotate(JournalEntry& entry, const std::string& group, bool is_rewind, WallTime now) const;
  // Call this for each record in log order. `group` is its state before the record, or nullptr.
  void apply(const JournalRecord& stored, const StoredGroupRecord& record, const Group* group,
             MonoTime now, WallTime wall);
  bool contains(const std::string& group, WallTime now) const;

 private:
  RecentSenders<std::string, WallTime> rewound_at_;
};

}  // namespace quokka
