// One group: its members and its committed offsets. GroupTable owns it. It answers questions about them and keeps their counts right; the classes
// that GroupCore owns decide and change it. PURE.
//
// A group speaks either the classic protocol, and `members` has its members, or the consumer protocol, and `consumer` has them. Both kinds have
// offsets.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/consumer/consumer_group.h"
#include "broker/group/consumer/known_protocols.h"
#include "broker/group/group_values.h"
#include "broker/group/pending_members.h"

namespace quokka {

struct GroupMember {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  int32_t rebalance_timeout_ms = 0;
  int32_t session_timeout_ms = 0;
  std::string assignment;

  std::optional<GroupRequestId> syncing;  // its SyncGroup waits for the assignments of the leader
  bool is_new = false;                    // it waits for its first rebalance
  std::optional<MonoTime> session_ends;   // nullopt while a request of the member waits, which proves that it is alive

  bool is_static() const { return instance_id.has_value(); }
  const std::vector<GroupProtocol>& protocols() const { return protocols_; }
  // Its JoinGroup waits for the other members.
  const std::optional<GroupRequestId>& joining() const { return joining_; }
  // Answers the SyncGroup that waits, if there is one.
  void answer_sync(SyncAnswer answer, GroupEffects& effects);
  // What it said about itself for this protocol; "" if it does not know the protocol.
  const std::string& metadata(std::string_view protocol) const;

 private:
  friend class Group;  // counts the members by these
  std::vector<GroupProtocol> protocols_;
  std::optional<GroupRequestId> joining_;
};

// The topics in the subscription of a consumer, read as version 0, with which all versions begin. nullopt if the bytes are no subscription.
std::optional<std::set<std::string>> subscribed_topics(std::string_view subscription);

class Group {
 public:
  static constexpr size_t kRebalancesKept = 10;

  struct Offset {
    // A commit of up to kPaceMeasured before, or the last one before that.
    struct Earlier {
      int64_t offset = 0;
      int64_t commit_timestamp_ms = 0;
    };
    static constexpr Duration kPaceMeasured = Duration::seconds(60);

    OffsetRecord record;
    quokka::Offset batch_offset;  // its place in the log: a later record takes precedence
    std::optional<Earlier> earlier{};
    bool is_obsolete = false;  // its topic has been deleted: it is not served, and waits for its tombstone

    // How fast the group advances in the partition. nullopt: it has committed only once, or went back.
    std::optional<double> read_per_second() const;
  };
  using Offsets = std::map<TopicPartition, Offset>;
  // How long PreparingRebalance waits for members.
  struct JoinTimer {
    MonoTime at;
    bool is_initial = false;  // of an empty group: it always waits for the whole delay (group.initial.rebalance.delay.ms)
    int64_t delay_ms = 0;
    int64_t remaining_ms = 0;  // the delay may be extended by so much
  };

  Group(std::string group_id, GroupTime now) : id(std::move(group_id)), state_timestamp_ms(now.wall.ms) {}

  // --- Members
  bool is(GroupState s) const { return state == s; }
  bool has(const std::string& member_id) const { return members.count(member_id) != 0; }
  GroupMember& member(const std::string& member_id) { return members.at(member_id); }
  bool is_leader(const std::string& member_id) const { return leader == member_id; }
  // NONE, UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID.
  ErrorCode check(const MemberIdentity& member) const;
  // nullptr if no member has that instance id.
  const std::string* static_member(const std::string& instance_id) const;
  GroupMember& add(GroupMember member, std::vector<GroupProtocol> protocols, const std::string& its_protocol_type);
  // Removes a member, or a member id with which nobody has joined. If it was the leader, the first member leads.
  void remove(const std::string& member_id);
  // Gives a static member a new id. It keeps everything else.
  GroupMember& replace_static(const std::string& instance_id, const std::string& old_id, const std::string& new_id);
  void set_protocols(GroupMember& member, std::vector<GroupProtocol> protocols);
  void begin_join(GroupMember& member, GroupRequestId request);
  // Answers the JoinGroup that waits, if there is one.
  void answer_join(GroupMember& member, JoinAnswer answer, GroupEffects& effects);
  // What the member is told about this generation when it joins. The leader also gets the list of members.
  JoinAnswer current_generation(const std::string& member_id) const;
  size_t joined_count() const { return joined_; }
  bool all_joined() const { return joined_ == members.size() && pending_members.empty(); }
  int64_t rebalance_timeout_ms() const;  // the longest of its members
  bool can_rebalance() const { return is(GroupState::STABLE) || is(GroupState::COMPLETING_REBALANCE) || is(GroupState::EMPTY); }
  void transition_to(GroupState next, GroupTime now);

  // --- Protocols
  bool is_consumer_group() const { return protocol_type == "consumer"; }
  // True if a member with these protocols may join the present members.
  bool supports(const std::string& its_protocol_type, const std::vector<GroupProtocol>& protocols) const;
  // The one that most members prefer among those that all know.
  std::string select_protocol() const;
  // To be called when the members or the protocol of a classic group have changed.
  void note_subscriptions();
  bool knows_subscriptions() const { return consumer || subscriptions; }
  bool is_subscribed_to(const std::string& topic) const {
    return consumer ? consumer->is_subscribed_to(topic) : !subscriptions || subscriptions->count(topic) != 0;
  }

  // --- Offsets
  bool has_offsets() const { return !offsets.empty() || !open_offsets.empty(); }
  bool has_open_offset(const TopicPartition& partition) const;
  std::set<TopicPartition> partitions_with_offsets() const;  // also those of open transactions
  // Drops the offset in the open transaction of the producer, or in all of them if the producer is -1.
  void drop_open_offset(const TopicPartition& partition, ProducerId producer);
  // Does nothing if a later record is there already.
  void put_offset(const TopicPartition& partition, Offset offset);
  // The offsets that have expired by the rules of KIP-211. An offset that an open transaction may replace does not expire.
  std::vector<TopicPartition> expired_offsets(GroupTime now, int64_t retention_ms) const;

  // --- The consumer protocol
  struct Timers {
    std::optional<MonoTime> session_ends;
    std::optional<MonoTime> rebalance_ends;  // until then it has to give up partitions, or to join again
    PatternMatchPtr match{};                 // of its regular expression, from its latest heartbeat
    TopicNamesPtr matched{};                 // the topics of `match` when the group last read them
  };
  void begin_consumer_protocol();
  void end_consumer_protocol(GroupTime now);
  // To be called when `consumer` has changed.
  void note_consumer_state(GroupTime now);

  GroupRecord record(const std::map<std::string, std::string>& assignments) const;
  GroupDescription describe() const;
  // For tests: compares the counts with the members.
  bool counts_are_right() const;

  const std::string id;
  GroupState state = GroupState::EMPTY;
  std::optional<int64_t> state_timestamp_ms;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  int32_t generation = 0;
  std::optional<std::string> leader;
  std::map<std::string, GroupMember> members;
  std::map<std::string, std::string> static_members;  // instance id to member id
  PendingMembers pending_members;
  std::set<std::string> pending_sync;                  // members of this generation that have not sent SyncGroup
  std::optional<std::set<std::string>> subscriptions;  // topics of all classic members; nullopt if not known
  bool new_member_added = false;                       // since the initial delay began or was extended

  std::optional<JoinTimer> join_timer;
  std::optional<MonoTime> sync_until;    // members of `pending_sync` are removed then
  std::optional<MonoTime> sessions_due;  // all sessions are checked then; no session ends earlier
  std::optional<MonoTime> due;           // GroupTable's own: the earliest time for which wake_by() was called

  std::optional<ConsumerGroup> consumer;
  std::map<std::string, Timers> timers;  // of the members in `consumer`, by member id
  // While the group returns to the classic protocol: the protocols that its members know, by member id. The record that is written has only one of
  // them.
  std::map<std::string, std::vector<GroupProtocol>> returning;
  uint64_t topics_revision = 0;  // GroupTopics::revision() with which `consumer` was last compared

  Offsets offsets;
  std::map<ProducerId, Offsets> open_offsets;  // in open transactions
  std::optional<GroupRecord> loaded;           // while the log is loaded: the last record of the classic group
  std::deque<RebalanceNote> rebalances;  // the last kRebalancesKept
  uint64_t rebalance_count = 0;

 private:
  // Counts over all members, so that a request does not have to go through them.
  void count(const GroupMember& member);
  void discount(const GroupMember& member);
  KnownProtocols known_protocols_;
  size_t joined_ = 0;  // members whose JoinGroup waits
};

}  // namespace quokka
