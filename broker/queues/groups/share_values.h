// The values of share groups (KIP-932): requests and responses without their wire format, and
// records without their bytes. PURE.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "broker/journal/group_membership.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

struct ShareGroupTime {
  MonoTime mono;  // for sessions and retries
  WallTime wall;  // for state epochs
};

struct ShareGroupSettings {
  struct Timing {
    int32_t session_timeout_ms = 45'000;
    int32_t heartbeat_interval_ms = 5'000;
  };
  size_t members_max = 200;  // group.share.max.size
  // For one partition of __consumer_offsets. Share groups do not expire, so only this bounds them.
  size_t groups_max = 10'000;
  // Returns the current configs of a group. Any thread may call it.
  std::function<Timing(const std::string& group)> timing_of = [](const std::string&) {
    return Timing();
  };
};

// --- Records. The number beside each kind is its key type. Without a value it is a tombstone.

struct ShareSubscription {
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  std::set<std::string> topics;

  bool operator==(const ShareSubscription&) const = default;
};

// The assignment that was last sent to a member.
struct ShareAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = 0;  // the member still has this one if the response was lost
  AssignedPartitions partitions;

  bool operator==(const ShareAssignment&) const = default;
};

// The partitions of one topic for which the share coordinators have state of the group.
struct ShareTopicState {
  static constexpr int64_t kInUse = INT64_MAX;

  std::string name;
  std::set<PartitionIndex> initializing;  // they may have state, and are not assigned
  std::set<PartitionIndex> initialized;
  bool is_deleting = false;  // if set, all its partitions are in `initializing`
  // The wall time at which the last subscription ended or an administrator altered the offsets.
  // It is kInUse during a subscription, and -1 if only links have written the state.
  int64_t used_until_ms = -1;

  bool operator==(const ShareTopicState&) const = default;
};

struct ShareGroupState {
  std::map<TopicId, ShareTopicState> topics;
  int32_t state_epoch = 0;  // the highest one that the group has given to a partition

  bool operator==(const ShareGroupState&) const = default;
};

struct ShareMemberRecord {  // 10
  std::string member;
  std::optional<ShareSubscription> value;
  bool operator==(const ShareMemberRecord&) const = default;
};
struct ShareEpochRecord {  // 11
  std::optional<int32_t> value;
  bool operator==(const ShareEpochRecord&) const = default;
};
struct ShareTargetEpochRecord {  // 12
  std::optional<int32_t> value;
  bool operator==(const ShareTargetEpochRecord&) const = default;
};
struct ShareTargetRecord {  // 13
  std::string member;
  std::optional<AssignedPartitions> value;
  bool operator==(const ShareTargetRecord&) const = default;
};
struct ShareAssignmentRecord {  // 14
  std::string member;
  std::optional<ShareAssignment> value;
  bool operator==(const ShareAssignmentRecord&) const = default;
};
struct ShareTopicsRecord {  // 15
  std::optional<ShareGroupState> value;
  bool operator==(const ShareTopicsRecord&) const = default;
};
using ShareGroupRecord = std::variant<ShareMemberRecord, ShareEpochRecord, ShareTargetEpochRecord,
                                      ShareTargetRecord, ShareAssignmentRecord, ShareTopicsRecord>;

// --- Effects

// Calls of ShareStateStore for one group. They may run in any order.
struct ShareStateJob {
  struct Step {
    TopicId topic;
    PartitionIndex partition;
    std::optional<Offset> start;  // nullopt erases the state
    size_t item = 0;              // the position in the administrator's request
    LeaderEpoch leader_epoch{};   // of the log that `start` refers to, or -1
  };
  int32_t state_epoch = 0;
  std::vector<Step> steps;
};

// What the caller has to do for one group, in this order.
struct ShareGroupEffects {
  // Every prefix of the records leaves a valid group, so they may be split into several batches.
  std::vector<ShareGroupRecord> records;
  std::vector<std::string> notes;  // lines for the broker's log
  // Run it when all records so far are committed, and report the results to on_job_done.
  std::optional<ShareStateJob> job;
};

// --- Requests

struct ShareHeartbeat {
  std::string group;
  std::string member_id;
  int32_t member_epoch = kJoinEpoch;
  std::optional<std::string> rack_id;           // nullopt: unchanged
  std::optional<std::set<std::string>> topics;  // nullopt: unchanged
  std::string client_id;
  std::string client_host;
  // If set, no group may get its first member, and this is the message for the client.
  std::optional<std::string> why_not_offered;
};

struct ShareHeartbeatReply {
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  // Set if the member may not know it yet, or has sent its subscription.
  std::optional<AssignedPartitions> assignment;
};

struct ShareGroupDescription {
  struct Member {
    std::string id;
    ShareSubscription subscription;
    int32_t epoch = 0;
    AssignedPartitions assigned;
  };
  int32_t epoch = 0;
  int32_t assignment_epoch = 0;
  std::vector<Member> members;  // the group is Empty without members, and otherwise Stable
};

struct ShareOffsetsChange {
  std::string group;
  std::vector<std::pair<TopicPartition, Offset>> start_offsets;  // each partition once
  // If set, the request may not create the group, and this is the message for the client.
  std::optional<std::string> why_not_offered;
  // By topic. It is not empty if a link makes the change, and the group may then have members. A
  // topic that a member or an administrator has used since then gets GROUP_SUBSCRIBED_TO_TOPIC.
  std::map<std::string, int64_t> mirrored_since_ms{};
};

}  // namespace quokka
