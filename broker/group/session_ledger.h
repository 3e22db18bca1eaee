// Keeps a coordinator change from reviving members that are gone. A load gives each stored member a
// new session, so without these records, repeated changes would keep a dead member for ever. The
// ledger stores the remaining time of members that have been silent since the load, and the removal
// of classic members, which their group's record shows only after the rebalance.
// GroupShard owns it and appends the records that it returns.
//
// A record is the tombstone of an offset that cannot exist, so Kafka and earlier releases ignore
// it, and compaction removes it. Without the header, it cancels the member's earlier record.
//   key    := OffsetCommitKey of the group, the topic "session:" member_id, and partition 0
//   header := "remaining_ms" int32, which is 0 for a removed member
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "broker/group/group_values.h"
#include "broker/journal/journal.h"
#include "broker/queues/groups/member_sessions.h"

namespace quokka {

class SessionLedger {
 public:
  // This exceeds the default heartbeat intervals, so that healthy members cause no records.
  static constexpr Duration kCheckInterval = Duration::seconds(6);
  // A record can be outdated, so a silent member has this long to find the new coordinator.
  static constexpr Duration kSessionAfterLoadMin = Duration::seconds(10);

  // Call this for each record in log order. It returns true if the record is the ledger's own.
  bool apply(const StoredGroupRecord& record, std::span<const HeaderView> headers);
  // Takes the new sessions of all loaded members, and returns those that must end earlier.
  MemberSessions on_loaded(MemberSessions sessions, MonoTime now);

  // While this is true, call on_check() with the sessions of all members every kCheckInterval.
  bool needs_check() const { return !silent_.empty() || !remaining_.empty(); }
  std::vector<JournalEntry> on_check(const MemberSessions& sessions, MonoTime now);
  std::vector<JournalEntry> on_removed(const GroupMemberKey& member);

 private:
  MemberSessions silent_;                         // the sessions that no request has extended
  std::map<GroupMemberKey, Duration> remaining_;  // as stored in the log
  std::map<std::string, std::set<std::string>> removed_;  // by group, only during the load
  bool is_loading_ = true;
};

}  // namespace quokka
