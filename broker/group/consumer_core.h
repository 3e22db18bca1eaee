// Decides for groups of the consumer protocol (KIP-848): who may join, which members are fenced, and what each member has to do next. Owned by
// GroupCore. PURE.
//
// The coordinator assigns the partitions. A member first gives up partitions that are meant for others, confirms that, and then gets those that
// others gave up. ConsumerGroup holds the state and ConsumerChange computes the records of one request. Nothing changes before these are applied, and
// a request is answered when they are committed.
//
// A classic group with members changes to this protocol when the first member of it joins, and back when the last one has left, as far as
// group.consumer.migration.policy allows (group_conversion.h). GroupMigration serves the classic members in between.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/group/consumer/consumer_change.h"
#include "broker/group/group_rebalance.h"
#include "broker/group/group_table.h"

namespace quokka {

class ConsumerCore {
 public:
  // All outlive it.
  ConsumerCore(const GroupSettings& settings, const GroupTopics& topics, GroupTable& groups, GroupRebalance& rebalance)
      : settings_(settings), topics_(topics), groups_(groups), rebalance_(rebalance) {}

  struct Beat {
    ConsumerHeartbeatAnswer answer;  // to be sent when the writes of the effects are committed; without any, when all records applied so far are
    GroupEffects effects;
  };
  Beat on_heartbeat(const ConsumerHeartbeat& beat, GroupTime now);

  // Fences members that were silent for their session timeout, or did not give up partitions within their rebalance timeout.
  void on_due(Group& group, GroupTime now, GroupEffects& effects);
  // Begins the sessions of members that were found in the log.
  void on_loaded(Group& group, GroupTime now);
  // Makes a group without members a classic one, at once. If the log refuses the tombstones, a load finds an empty group, or a later record of the
  // classic one, which takes precedence.
  void end_protocol(Group& group, GroupTime now, GroupEffects& effects);

  // --- Steps that requests of classic members take as well (GroupMigration).
  // Records what a member subscribes to and owns, and what follows for the group and for the member's assignment.
  // FENCED_MEMBER_EPOCH: its state was written by a later version, and it has to join again.
  Status update_member(Group& group, ConsumerChange& change, const std::string& member_id, ConsumerSubscription subscription,
                       const std::optional<AssignedPartitions>& owned);
  void begin_session(Group& group, const std::string& member_id, const ConsumerMember& member, GroupTime now);
  // `reasons` are by member id, for the log.
  void remove_members(Group& group, const std::map<std::string, std::string>& reasons, GroupTime now, GroupEffects& effects);
  // Has on_due() downgrade the group if `after` has only classic members.
  void downgrade_soon(Group& group, const ConsumerGroup& after, GroupTime now);
  void write(Group& group, ConsumerChange& change, GroupEffects& effects);

 private:
  // Who sent a heartbeat: a member of the group, or one that may join.
  struct Sender {
    std::string id;
    const ConsumerMember* member = nullptr;
    std::optional<std::string> replaced;  // the static member whose place it takes
  };
  Result<Sender> sender_of(const ConsumerGroup& group, const ConsumerHeartbeat& beat) const;
  // Returns the sender's match of the regular expression that it has after this heartbeat, or nullptr if it has none.
  Result<PatternMatchPtr> match_of(const ConsumerGroup& group, const Sender& sender, const ConsumerHeartbeat& beat) const;
  void refresh_patterns(Group& group, ConsumerChange& change, const std::string& sender);
  Beat admit(Group& group, ConsumerChange& change, const Sender& sender, const ConsumerHeartbeat& beat, PatternMatchPtr match, GroupTime now);
  Beat leave(const ConsumerHeartbeat& beat, GroupTime now);

  // --- Changes of the protocol of a group with members.
  bool may_upgrade(const Group& group) const;
  // Has the classic members join again. They find a group of the consumer protocol then.
  void send_back_waiting(Group& group, const ConsumerGroup& after, GroupTime now, GroupEffects& effects);
  bool may_downgrade(const ConsumerGroup& after) const;
  // The group is a classic one when the records are applied, and rebalances when they are committed.
  void downgrade(Group& group, const ConsumerGroup& after, GroupTime now, GroupEffects& effects);

  const GroupSettings& settings_;
  const GroupTopics& topics_;
  GroupTable& groups_;
  GroupRebalance& rebalance_;
};

}  // namespace quokka
