// The inputs from which the lag of a group is computed: its members and committed offsets, and the
// start and end offsets of its partitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

// The state of a group that its coordinator lists but has never described.
inline constexpr const char* kUnknownGroupState = "Unknown";

// A group as its coordinator describes it.
struct GroupSnapshot {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id;
    std::string host;
    std::map<std::string, std::vector<PartitionIndex>> assignment;  // by topic
  };
  struct Rebalance {
    WallTime began;
    std::string cause;
  };

  // What only a share group has. Its start offsets are in `commits`.
  struct Share {
    std::set<std::string> subscribed_topics;
    // The partitions that have state. The backlog is nullopt if it is unknown.
    std::map<TopicPartition, std::optional<int64_t>> backlogs;
  };

  std::string group;
  BrokerId coordinator;                    // -1 if there is none
  std::string state = kUnknownGroupState;  // Kafka's name: "Stable"
  std::string protocol;                    // the assignor that the members agreed on
  bool is_consumer_protocol = false;
  std::optional<Share> share;
  std::vector<Member> members;
  std::map<TopicPartition, Offset> commits;
  // Oldest first. nullopt if they were not requested, or if the coordinator reports none.
  std::optional<std::vector<Rebalance>> rebalances;
  std::string failure;    // a sentence if the coordinator did not report all of this, else ""
  bool is_stale = false;  // because of `failure`, these are the last known facts
};

// The position of a group in one partition.
struct ReadPosition {
  // The number of records that one lookup reads is limited, and `first` ones take precedence.
  enum class AgeWanted { first, second, no };

  std::string group;
  TopicPartition partition;
  // The offset of the first unread record. -1 if none is committed, so that all records are unread.
  Offset committed{-1};
  AgeWanted age_wanted = AgeWanted::first;
  // For a share group, the number of unfinished records. Some after `committed` may be finished.
  std::optional<int64_t> backlog{};

  // The lookup fills in the following fields.
  std::optional<Offset> start{}, end{};  // the log's offsets; nullopt if unknown
  bool is_end_current = false;  // the leader reported `end`; else it is a replica's or an old one
  BrokerId source{};            // the broker that reported `end`; -1 if none did
  // The age of the first unread record. 0 if there is none, and nullopt if it is unknown.
  std::optional<double> seconds{};
  bool is_age_current = false;  // nothing prevented the lookup of `seconds`

  // Retention may have deleted the records after the committed offset.
  Offset first_unread() const { return std::max(committed, start.value_or(committed)); }
};

}  // namespace quokka
