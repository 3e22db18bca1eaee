// The values that GroupCore takes and returns: settings, requests and answers without their wire format, and records without their bytes. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/consumer/consumer_values.h"
#include "broker/group/consumer/group_state.h"
#include "broker/queues/groups/member_sessions.h"
#include "broker/queues/groups/share_values.h"
#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/base/sender.h"
#include "protocol/base/time.h"

namespace quokka {

// Sessions and rebalances use the monotonic clock. Timestamps in records, and the expiry of offsets, use the wall clock.
struct GroupTime {
  MonoTime mono;
  WallTime wall;
};

// Identifies a request whose answer may come later.
using GroupRequestId = uint64_t;

struct GroupSettings {
  int32_t session_timeout_min_ms = 6000;       // group.min.session.timeout.ms
  int32_t session_timeout_max_ms = 1'800'000;  // group.max.session.timeout.ms
  int32_t initial_rebalance_delay_ms = 3000;   // group.initial.rebalance.delay.ms
  size_t members_max = 2'147'483'647;          // group.max.size
  size_t pending_members_max = 10'000;         // of a group; beyond it the member id that expires first is forgotten
  size_t member_protocols_max = 1000;          // in one JoinGroup request
  int32_t offset_metadata_bytes_max = 4096;    // offset.metadata.max.bytes
  int64_t offset_retention_ms = 604'800'000;   // offsets.retention.minutes
  ConsumerGroupSettings consumer{};
  bool has_static_members = true;  // false below protocol version 2.3, whose group records cannot hold them
  ShareGroupSettings share{};
};

struct JoinGroup {
  std::string group;
  std::string member_id;                   // "" if the member has none yet
  std::optional<std::string> instance_id;  // of a static member (KIP-345)
  bool requires_member_id = false;         // a new dynamic member gets an id first and joins again with it (KIP-394)
  bool may_skip_assignment = false;        // the client understands JoinAnswer::skip_assignment (KIP-814)
  std::string client_id;
  std::string client_host;
  int32_t rebalance_timeout_ms = 0;
  int32_t session_timeout_ms = 0;
  std::string protocol_type;
  std::vector<GroupProtocol> protocols;
  std::string reason;
  std::string unique;  // a random UUID for the id of a new member
};

struct JoinAnswer {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::string metadata;
  };
  ErrorCode error = ErrorCode::NONE;
  std::string member_id;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string leader;
  bool skip_assignment = false;
  std::vector<Member> members;  // for the leader only
};

inline JoinAnswer refused_join(std::string member_id, ErrorCode error) {
  JoinAnswer answer;
  answer.error = error;
  answer.member_id = std::move(member_id);
  return answer;
}

struct SyncGroup {
  std::string group;
  std::string member_id;
  std::optional<std::string> instance_id;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::map<std::string, std::string> assignments;  // from the leader: member id to assignment
};

struct SyncAnswer {
  ErrorCode error = ErrorCode::NONE;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string assignment;
};

inline SyncAnswer refused_sync(ErrorCode error) { return {error, {}, {}, {}}; }

// The member that sends a request.
struct MemberIdentity {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string reason;  // why it leaves
};

// A committed offset as it is stored.
struct OffsetRecord {
  int64_t offset = -1;
  int32_t leader_epoch = -1;  // -1: not given
  std::string metadata;
  int64_t commit_timestamp_ms = 0;
  std::optional<int64_t> expire_timestamp_ms;  // set by old clients (retention time of OffsetCommit 2 to 4)
  TopicId topic_id{};                          // of the topic at the time of the commit; zero if unknown, as in Kafka's records
  bool is_copied = false;                      // A link has copied it from another cluster.

  bool operator==(const OffsetRecord&) const = default;
};

// A classic group as it is stored at the end of each rebalance.
struct GroupRecord {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id;
    std::string client_host;
    int32_t rebalance_timeout_ms = 0;
    int32_t session_timeout_ms = 0;
    std::string subscription;
    std::string assignment;

    bool operator==(const Member&) const = default;
  };
  std::string protocol_type;
  int32_t generation = 0;
  std::optional<std::string> protocol;
  std::optional<std::string> leader;
  int64_t state_timestamp_ms = -1;  // -1: not known
  std::vector<Member> members;

  bool operator==(const GroupRecord&) const = default;
};

// One record of __consumer_offsets. It belongs to an offset if `partition` is set, to a group of the consumer protocol if `consumer` is set, and else
// to a classic group. Without `offset`, `metadata` or a value in `consumer` it is a tombstone.
struct StoredGroupRecord {
  std::string group;
  std::optional<TopicPartition> partition;
  std::optional<OffsetRecord> offset;
  std::optional<GroupRecord> metadata;
  std::optional<ConsumerRecord> consumer{};

  bool operator==(const StoredGroupRecord&) const = default;
};

// The transaction in which offsets are committed.
struct OffsetTransaction {
  ProducerId producer;
  ProducerEpoch epoch;
  uint64_t guard = 0;  // TransactionGuard::number
  Sender sender{};

  bool operator==(const OffsetTransaction&) const = default;
};

struct GroupWrite {
  uint64_t number = 0;  // for GroupCore::on_written; 0 if it need not be called
  std::vector<StoredGroupRecord> records;
  bool is_offset_commit = false;
  std::optional<OffsetTransaction> transaction{};
  // No offset is above the known ones, and one differs. A late copy of an earlier commit would look like that.
  bool may_undo = false;
};

// What the caller has to do, in this order.
struct GroupEffects {
  std::vector<GroupWrite> writes;  // one batch each. Its records are applied when it is appended
  std::vector<std::pair<GroupRequestId, JoinAnswer>> joins;
  std::vector<std::pair<GroupRequestId, SyncAnswer>> syncs;
  std::vector<std::string> notes;  // lines for the broker's log
  // The answers in `joins` and `syncs` are sent only when the writes are committed; without any writes, when all records applied so far are.
  bool answers_what_is_written = false;
  std::vector<GroupMemberKey> removed{};  // classic members that a stored record may still list
};

struct FetchedOffset {
  TopicPartition partition;
  int64_t offset = -1;  // -1: none
  int32_t leader_epoch = -1;
  std::string metadata;
  ErrorCode error = ErrorCode::NONE;
  std::optional<WallTime> committed_at{};
  std::optional<double> read_per_second{};  // by the commits of about the last minute
  TopicId topic_id{};                       // as in OffsetRecord
  bool is_copied = false;                   // as in OffsetRecord
};

struct OffsetCommit {
  struct Partition {
    TopicPartition partition;
    OffsetRecord record;
    // If set, the result is UNSTABLE_OFFSET_COMMIT unless the stored offset (-1 for none), its
    // commit time and is_copied equal these, and no open transaction has an offset. If all
    // partitions have it, the group may have members. Their topics get GROUP_SUBSCRIBED_TO_TOPIC.
    std::optional<FetchedOffset> expected{};
  };
  std::string group;
  MemberIdentity member;
  int32_t generation = -1;            // or the member epoch of the consumer protocol
  bool knows_member_epochs = true;    // the version of the request supports member epochs
  std::vector<Partition> partitions;  // each once
  std::optional<OffsetTransaction> transaction{};  // the offsets count when it is committed
};

// The member that fetches offsets (OffsetFetch from version 9 on). Clients that are no member send no id and the epoch -1.
struct FetchingMember {
  std::optional<std::string> member_id;
  int32_t epoch = -1;
};

struct OffsetsWanted {
  std::string group;
  std::optional<std::vector<TopicPartition>> partitions;  // nullopt: all
  bool require_stable = false;
  FetchingMember member{};
};

// One rebalance of a classic group, for administrators.
struct RebalanceNote {
  WallTime began;
  std::string reason;
  std::optional<WallTime> ended;  // the members got their assignments, or the group became empty
  int32_t generation = -1;        // that it began; -1 while members are joining
  size_t members = 0;             // of that generation

  bool operator==(const RebalanceNote&) const = default;
};

struct GroupOverview {
  std::string group;
  std::string protocol_type;
  GroupState state = GroupState::EMPTY;
  size_t members = 0;
  size_t offsets = 0;
  uint64_t rebalances = 0;  // since this broker coordinates the group
  bool is_consumer_protocol = false;
  bool is_share = false;  // its protocol type is "share", and `offsets` is 0
};

// An offset that an open transaction would commit.
struct OpenOffset {
  std::string group;
  TopicPartition partition;
  int64_t offset = -1;
};

struct GroupDescription {
  struct Member {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id;
    std::string client_host;
    std::string metadata;    // of a stable group only
    std::string assignment;
    bool is_awaited = false;  // the rebalance that is under way waits for its JoinGroup or SyncGroup
  };
  GroupState state = GroupState::DEAD;
  std::string protocol_type;
  std::string protocol;  // of a stable group only
  std::vector<Member> members;
  std::vector<RebalanceNote> rebalances;  // the last ones, oldest first
  bool is_other_type = false;             // it is Dead here because it is a consumer or share group
};

// The errors that clients get when a write fails: of a classic group, of offsets, of a group of the consumer protocol.
ErrorCode group_write_error(ErrorCode error);
ErrorCode offset_commit_error(ErrorCode error);
ErrorCode consumer_group_write_error(ErrorCode error);

}  // namespace quokka
