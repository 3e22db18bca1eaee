// The member's side of the classic consumer group protocol: builds its requests and applies the
// responses. It performs nothing. Its owner sends the requests and decides when: GroupMembership
// for a consumer, and `quokka bench` for a thousand members on one thread.
//
//   OUT -> JOINING -> SYNCING -> MEMBER, and from each of them back to OUT
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/sync_group.h"
#include "tools/client/assignors.h"

namespace quokka {

inline constexpr std::string_view kRangeAssignor = "range";
inline constexpr std::string_view kCooperativeStickyAssignor = "cooperative-sticky";

struct GroupMemberSettings {
  std::string group;
  std::optional<std::string> instance_id;  // group.instance.id of a static member
  Duration session_timeout = Duration::seconds(45);
  Duration rebalance_timeout = Duration::seconds(300);  // max.poll.interval.ms
  // In order of preference.
  std::vector<std::string> assignors{std::string(kRangeAssignor),
                                     std::string(kCooperativeStickyAssignor)};
};

// This class is used on one thread. A request borrows from the member and from the arguments, so
// encode it at once.
class GroupMemberCore {
 public:
  enum class State { OUT, JOINING, SYNCING, MEMBER };

  // `settings` outlives the member.
  explicit GroupMemberCore(const GroupMemberSettings& settings) : settings_(settings) {}

  JoinGroupRequest join(const std::set<std::string>& topics, std::string_view reason = {});
  // Also takes the member id from MEMBER_ID_REQUIRED. Every error goes to on_error() next.
  void on_joined(const JoinGroupResponse& joined);
  // The topics whose partitions sync() assigns. Empty unless this member is the group leader.
  std::set<std::string> topics_to_assign() const;
  SyncGroupRequest sync(const JoinGroupResponse& joined, const PartitionCounts& partitions);
  // Returns the member's partitions. It fails if the assignment cannot be decoded.
  Result<std::set<TopicPartition>> on_synced(Bytes assignment);
  HeartbeatRequest heartbeat() const;
  LeaveGroupRequest leave(int16_t version, std::optional<std::string_view> reason = {});
  // The member must join again. It forgets its id and generation if the error invalidates them.
  void on_error(ErrorCode code);
  // The member gives up its partitions and any rebalance in progress, and keeps its id.
  void reset();

  State state() const { return state_; }
  const std::string& id() const { return id_; }
  int32_t generation() const { return generation_; }
  bool is_leader() const { return is_leader_; }

 private:
  template <class Request>
  Request request_of_member() const;

  const GroupMemberSettings& settings_;
  State state_ = State::OUT;
  std::string id_;
  int32_t generation_ = -1;
  bool is_leader_ = false;
  std::vector<SubscribedMember> subscribers_;  // Only the leader has them, until sync().

  // The last request borrows these.
  std::vector<std::vector<uint8_t>> encoded_;
  std::vector<JoinGroupRequest::JoinGroupRequestProtocol> protocols_;
  std::vector<SyncGroupRequest::SyncGroupRequestAssignment> assignments_;
  LeaveGroupRequest::MemberIdentity leaving_;
};

}  // namespace quokka
