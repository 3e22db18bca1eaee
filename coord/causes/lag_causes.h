// Why a group lags: it has no members, a member does not commit, it reads more slowly than
// producers write, or records were deleted before it had read them. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coord/causes/problem.h"

namespace quokka {

// What is known of a partition that the group has read, or that a member was assigned.
struct PartitionLag {
  std::string member;  // to which it is assigned: "consumer-1 at /10.0.0.1"; "" if there is none
  std::optional<Offset> committed;  // nullopt: no offset is committed
  std::optional<WallTime> committed_at;
  std::optional<double> read_per_second;  // by the last commits; nullopt: not known
  Offset start{0}, end{0};                // of the log; equal if they are not known
  std::optional<double> oldest_s;  // age of the first unread record in seconds; nullopt: not known
};

struct GroupReading {
  std::string group;
  bool has_members = false;
  bool is_rebalancing = false;  // it is not known yet who reads what
  std::map<TopicPartition, PartitionLag> partitions;
};

// A member with records to read commits more often than this, by default every 5 s
// (auto.commit.interval.ms).
inline constexpr Duration kCommitsExpected = Duration::seconds(30);

// One problem for each cause. Empty if nothing is left to read.
Problems explain_lag(const GroupReading& reading, WallTime now);

struct TopicLag {
  std::string topic;
  std::optional<int64_t> records;  // nullopt: a leader did not tell the end of a partition
  std::optional<double>
      seconds;  // age of the oldest record that is not read; 0 without any; nullopt: not known
};

struct GroupLag {
  std::string group;
  std::string state;     // Kafka's name: "Stable"
  std::string protocol;  // the assignor that the members agreed on
  size_t members = 0;
  BrokerId coordinator;
  std::vector<TopicLag> topics;  // of those with committed offsets, by name

  // It has members, and none of them has committed an offset yet.
  bool is_unknown() const { return topics.empty() && members > 0; }
  // Of all topics: the sum, and the age of the oldest record. nullopt: not known.
  std::optional<int64_t> records() const;
  std::optional<double> seconds() const;
};

// Names the groups with a record that has waited for them longer than this, the latest first. They
// are notices: nobody can tell from outside whether an old record is late, or an old group is still
// wanted.
inline constexpr Duration kLateAfter = Duration::seconds(300);
inline constexpr size_t kLateGroupsMax = 200;
Problems find_late_groups(const std::vector<GroupLag>& groups);

}  // namespace quokka
