// Explains why a group lags: it has no members, a member does not commit, it consumes more slowly
// than producers write, or records were deleted before it read them. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coord/causes/problem.h"

namespace quokka {

// The state of a partition that the group has consumed or has assigned to a member.
struct PartitionLag {
  std::string member;  // the assignee, such as "consumer-1 at /10.0.0.1"; "" if there is none
  std::optional<Offset> committed;  // nullopt: no offset is committed
  std::optional<WallTime> committed_at;
  std::optional<double> read_per_second;  // derived from recent commits; nullopt if unknown
  Offset start{0}, end{0};                // log start and end offsets; equal if unknown
  std::optional<double> oldest_s;  // age of the first unread record in seconds; nullopt: not known
  bool is_incomplete = false;      // the leader reported no end offset, so `end` may be too low
};

struct GroupReading {
  std::string group;
  bool has_members = false;
  bool is_rebalancing = false;  // the assignment is not known yet
  std::map<TopicPartition, PartitionLag> partitions;
};

// A member that has records to read is expected to commit within this time. The default of
// auto.commit.interval.ms is 5 s.
inline constexpr Duration kCommitsExpected = Duration::seconds(30);

// Returns one problem for each cause, or none if the group has no lag.
Problems explain_lag(const GroupReading& reading, WallTime now);

// "No leader reports the end offset of orders-3, so ..."
std::string missing_end_offsets_text(const std::vector<std::string>& partitions);
// Reports that nothing can be said about a group. `cause` is a sentence about its coordinator.
Problem explain_unavailable_group(const std::string& group, const std::string& cause);

// The sums cover the partitions that have a committed offset and whose figures are known.
struct TopicLag {
  std::string topic;
  std::optional<int64_t> records;  // nullopt if there is no such partition
  // The age of the oldest unread record. 0 if there is none, nullopt if it is unknown.
  std::optional<double> seconds;
  bool is_incomplete = false;     // the figures are lower bounds or last known values
  size_t unknown_partitions = 0;  // those whose leader reported no end offset
  int64_t committed_sum = 0;      // the committed offsets, or the start offsets of a share group
};

struct GroupLag {
  std::string group;
  std::string state;     // Kafka's name: "Stable"
  std::string protocol;  // the assignor that the members agreed on
  size_t members = 0;
  BrokerId coordinator;
  std::vector<TopicLag> topics;     // those with committed offsets or assignments, sorted by name
  std::string incomplete_reason{};  // a sentence, or "" if all figures are current
  bool is_stale = false;  // the coordinator did not respond, so its facts are the last known ones
  bool is_share = false;  // the lag is the backlog: the records that are not finished

  bool is_incomplete() const { return !incomplete_reason.empty(); }
  // The total lag and the age of the oldest unread record over all topics for which they are
  // known. nullopt if nothing is known, as for a group whose members have not committed yet.
  std::optional<int64_t> records() const;
  std::optional<double> seconds() const;
};

// find_late_groups() reports the groups whose oldest unread record is older than kLateAfter, the
// furthest behind first. These are only notices, because the broker cannot know whether the delay
// matters or whether the group is still in use.
inline constexpr Duration kLateAfter = Duration::seconds(300);
inline constexpr size_t kLateGroupsMax = 200;
Problems find_late_groups(const std::vector<GroupLag>& groups);

}  // namespace quokka
