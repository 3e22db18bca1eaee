// Remembers which groups have lowered or deleted an offset while a request can still be late.
#pragma once

#include <span>
#include <string>

#include "broker/group/group.h"
#include "broker/journal/journal.h"
#include "protocol/base/recent_senders.h"

namespace quokka {

// If a group's offsets have only risen, a late copy of an earlier commit cannot be above them.
// After a rewind, each offset record of the group has a header with the time of that rewind, so
// that later coordinators know it however the log was compacted. A GroupShard owns it, calls it
// on its loop, and rebuilds it from the log whenever it becomes the coordinator.
class RecentRewinds {
 public:
  // `entry` is an offset or its tombstone that is about to be appended.
  void annotate(JournalEntry& entry, const std::string& group, bool is_rewind, WallTime now) const;
  // The record with these headers is in the log.
  void apply(const std::string& group, std::span<const HeaderView> headers, MonoTime now);
  // Kafka and releases up to 0.4.0 write no header, so this notices a loaded record that lowers an
  // offset. `group` is its state before the record, or nullptr.
  void compare(const StoredGroupRecord& record, const Group* group, MonoTime now, WallTime wall);
  bool contains(const std::string& group, WallTime now) const;

 private:
  RecentSenders<std::string, WallTime> rewound_at_;
};

}  // namespace quokka
