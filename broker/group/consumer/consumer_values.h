// The values of the consumer protocol (KIP-848): heartbeats and answers without their wire format, and records without their bytes. PURE.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/group/consumer/pattern_match.h"
#include "broker/journal/group_membership.h"
#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

// An assignment strategy that a classic member supports, with what it tells the leader for it. A member lists them by preference.
struct GroupProtocol {
  std::string name;
  std::string metadata;

  bool operator==(const GroupProtocol&) const = default;
};

// --- Records. The number beside each kind is the version of its key. Without a value it is a tombstone.

// Additional data of a classic member in a group of the consumer protocol (online migration).
struct ClassicMember {
  int32_t session_timeout_ms = 0;
  std::vector<GroupProtocol> protocols;

  bool operator==(const ClassicMember&) const = default;
};

// What a member has told about itself.
struct ConsumerSubscription {
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  std::set<std::string> topics;
  std::optional<std::string> topic_regex;  // an empty one is none
  int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;  // nullopt: it has no preference
  std::optional<ClassicMember> classic;

  bool has_regex() const { return topic_regex && !topic_regex->empty(); }
  bool operator==(const ConsumerSubscription&) const = default;
};

// How far a member is from its target.
enum class ReconciliationState : int8_t {
  STABLE = 0,
  UNREVOKED_PARTITIONS = 1,   // it has to give up partitions first
  UNRELEASED_PARTITIONS = 2,  // it waits for partitions that others have not given up
  UNKNOWN = 127,              // written by a later version
};

struct ConsumerAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = 0;  // the member still has it if the answer with the new one was lost
  ReconciliationState state = ReconciliationState::STABLE;
  AssignedPartitions assigned;
  AssignedPartitions revoking;  // it owns them until it confirms that it has given them up

  bool operator==(const ConsumerAssignment&) const = default;
};

struct GroupEpochRecord {  // 3
  std::optional<int32_t> value;
  bool operator==(const GroupEpochRecord&) const = default;
};
struct GroupTopicsRecord {  // 4
  std::optional<SubscribedTopics> value;
  bool operator==(const GroupTopicsRecord&) const = default;
};
struct MemberSubscriptionRecord {  // 5
  std::string member;
  std::optional<ConsumerSubscription> value;
  bool operator==(const MemberSubscriptionRecord&) const = default;
};
struct TargetEpochRecord {  // 6
  std::optional<int32_t> value;
  bool operator==(const TargetEpochRecord&) const = default;
};
struct MemberTargetRecord {  // 7
  std::string member;
  std::optional<AssignedPartitions> value;
  bool operator==(const MemberTargetRecord&) const = default;
};
struct MemberAssignmentRecord {  // 8
  std::string member;
  std::optional<ConsumerAssignment> value;
  bool operator==(const MemberAssignmentRecord&) const = default;
};
// The topics that match a regular expression and that at least one of its subscribers may describe.
struct PatternTopicsRecord {  // 16
  std::string expression;
  std::optional<std::set<std::string>> value;
  bool operator==(const PatternTopicsRecord&) const = default;
};
using ConsumerRecord = std::variant<GroupEpochRecord, GroupTopicsRecord, MemberSubscriptionRecord, TargetEpochRecord,
                                    MemberTargetRecord, MemberAssignmentRecord, PatternTopicsRecord>;

// --- Requests

struct ConsumerHeartbeat {
  std::string group;
  std::string member_id;  // "" if the member has none yet
  int32_t member_epoch = kJoinEpoch;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  // nullopt, or -1 here: unchanged.
  int32_t rebalance_timeout_ms = -1;
  std::optional<std::set<std::string>> topics;
  std::optional<std::string> assignor;
  std::optional<AssignedPartitions> owned;
  std::string client_id;
  std::string client_host;
  std::string unique;           // a random UUID, the id of a member that has none
  bool may_begin_group = true;  // false while a registered broker does not support this protocol
  std::optional<std::string> topic_regex{};  // nullopt: unchanged; empty: none
  // Returns the sender's match of an expression. Only members with an expression need it.
  std::function<Result<PatternMatchPtr>(const std::string& expression)> match{};
  std::string why_no_kafka4{};  // empty while the features of Kafka 4 are offered
};

struct ConsumerHeartbeatAnswer {
  ErrorCode error = ErrorCode::NONE;
  std::string message;  // explains the error
  std::string member_id;
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::optional<AssignedPartitions> assignment;  // if it has changed, or the member sent all its fields
};

struct ConsumerGroupDescription {
  struct Member {
    std::string id;
    ConsumerSubscription subscription;
    int32_t epoch = 0;
    AssignedPartitions assigned;
    AssignedPartitions target;
  };
  std::string_view state;
  int32_t epoch = 0;
  int32_t assignment_epoch = 0;
  std::string assignor;
  std::vector<Member> members;
};

enum class MigrationPolicy { DISABLED, UPGRADE, DOWNGRADE, BIDIRECTIONAL };

struct ConsumerTiming {
  int32_t session_timeout_ms = 0;
  int32_t heartbeat_interval_ms = 0;
};

struct ConsumerGroupSettings {
  int32_t session_timeout_ms = 45'000;                      // group.consumer.session.timeout.ms
  int32_t heartbeat_interval_ms = 5'000;                    // group.consumer.heartbeat.interval.ms
  size_t members_max = 2'147'483'647;                       // group.consumer.max.size
  std::vector<std::string> assignors = {"uniform", "range"};  // group.consumer.assignors; the first is the default
  MigrationPolicy migration = MigrationPolicy::DISABLED;    // group.consumer.migration.policy
  bool upgrade_needs_kafka4 = false;  // true if group.consumer.migration.policy is not set
  size_t regexes_max = 100;           // different regular expressions in one group
  // Returns the configs of a group. If it is empty, all groups have the two values above.
  std::function<ConsumerTiming(const std::string& group)> group_timing{};

  ConsumerTiming timing_of(const std::string& group) const {
    return group_timing ? group_timing(group) : ConsumerTiming{session_timeout_ms, heartbeat_interval_ms};
  }
  bool may_upgrade() const { return migration == MigrationPolicy::UPGRADE || migration == MigrationPolicy::BIDIRECTIONAL; }
  bool may_downgrade() const { return migration == MigrationPolicy::DOWNGRADE || migration == MigrationPolicy::BIDIRECTIONAL; }
};

}  // namespace quokka
