// Explains why a share group (KIP-932) does not move, from facts about the whole group. The causes
// that only a partition leader sees are in delivery_causes.h. PURE.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coord/causes/problem.h"

namespace quokka {

// A partition that the group has state for, or whose topic a member subscribes to.
struct QueuePartition {
  bool has_leader = true;
  bool is_subscribed = false;
  bool is_assigned = false;
  std::optional<int64_t> backlog;   // nullopt if it is unknown, or if the group has not started
  std::optional<double> oldest_s;   // the age of the oldest unfinished record
  std::optional<int64_t> sessions;  // those that fetch it; nullopt if the leader did not respond
  int64_t in_flight = 0;
  int64_t delivered = 0;  // since the leader loaded the share partition
  // The offsets that the leader passed over at that time, by share.auto.offset.reset=latest.
  int64_t skipped_at_start = 0;
};

// A partition of __share_group_state that holds some of the group's state.
struct StatePartitionFacts {
  bool has_leader = true;
  size_t in_sync = 0;
  size_t min_insync_replicas = 1;
};

struct QueueFacts {
  std::string group;
  size_t members = 0;
  bool are_members_known = true;  // else they are the last known ones, and explain nothing
  std::map<TopicPartition, QueuePartition> partitions;
  std::vector<std::string> missing_topics;  // members subscribe to them, but they do not exist
  std::string incomplete_reason;            // a sentence, or "" if all figures are current

  bool has_state_topic = true;
  size_t state_replication_factor = 1;  // share.coordinator.state.topic.replication.factor
  size_t live_brokers = 1;
  std::map<TopicPartition, StatePartitionFacts> state_partitions;
};

// Returns one problem for each cause, or a notice with the figures if it finds none.
Problems explain_queue(const QueueFacts& facts);

// The notice with which a coordinator reports that the group in question is a share group.
Problem describe_share_group(const std::string& group, size_t members);
bool is_share_group_description(const Problem& problem);

// `reason` is the message that clients get. `subject` is a group or the cluster.
Problem explain_shares_not_offered(std::string subject, const std::string& reason,
                                   Severity severity);

}  // namespace quokka
