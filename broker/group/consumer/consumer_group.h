// One group of the consumer protocol (KIP-848), built from its records: the members, their target assignments, and what each of them has now. It
// changes only in apply(). ConsumerCore decides. PURE.
//
//   group epoch   rises when members, subscriptions or topics change
//   target        the partitions that every member should have, computed for a group epoch
//   assignment    the partitions that a member has confirmed, with its member epoch, which follows the epoch of the target
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/consumer/consumer_values.h"
#include "broker/group/consumer/group_state.h"
#include "broker/group/consumer/known_protocols.h"
#include "protocol/base/result.h"

namespace quokka {

struct ConsumerMember {
  ConsumerSubscription subscription;
  ConsumerAssignment assignment;

  bool is_classic() const { return subscription.classic.has_value(); }
};

class ConsumerGroup {
 public:
  // Applies records in the order of the log. A compacted log may hold some records of a former group in any order; they do no harm.
  void apply(const ConsumerRecord& record);
  // To be called after a load: drops members of which the log has only a part.
  void drop_unfinished();

  // All its records are tombstones.
  bool is_over() const { return !epoch_ && members_.empty() && !target_epoch_ && targets_.empty() && patterns_.empty(); }
  GroupState state() const;
  int32_t epoch() const { return epoch_.value_or(0); }
  int32_t target_epoch() const { return target_epoch_.value_or(-1); }
  const SubscribedTopics& topics() const { return topics_; }

  const std::map<std::string, ConsumerMember>& members() const { return members_; }
  // nullptr if there is none.
  const ConsumerMember* member(const std::string& member_id) const;
  const std::string* static_member(const std::string& instance_id) const;
  // NONE if the member has this epoch, else UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH, or for a classic member ILLEGAL_GENERATION.
  ErrorCode check_epoch(const std::string& member_id, int32_t epoch) const;
  // True if the member had the partition in this epoch and has not given it up since (KIP-1251).
  // A new coordinator knows only the assignments that compaction has left in __consumer_offsets,
  // so it returns false for older epochs.
  bool has_owned_since(const std::string& member_id, const TopicPartition& partition,
                       int32_t epoch) const;
  const AssignedPartitions& target(const std::string& member_id) const;
  const std::map<std::string, AssignedPartitions>& targets() const { return targets_; }
  // The member that owns the partition, or that has not confirmed its revocation yet. nullptr if there is none.
  const std::string* owner(const TopicId& topic, PartitionIndex partition) const;

  // Topics to which members subscribe, by name or by regular expression, whether they exist or not.
  std::set<std::string> subscribed_names() const;
  bool is_subscribed_to(const std::string& topic) const;
  // The number of subscribers of each regular expression, and the stored topics of each.
  const std::map<std::string, size_t>& regex_subscribers() const { return regex_subscribers_; }
  const std::map<std::string, std::set<std::string>>& patterns() const { return patterns_; }
  // The assignor that most members ask for.
  std::string preferred_assignor(const std::string& otherwise) const;
  size_t classic_members() const { return known_protocols_.members(); }
  // True if a classic member with these protocols may join the present members.
  bool supports(const std::string& protocol_type, const std::vector<GroupProtocol>& protocols) const;
  // True if another member still owns a partition of this member's target.
  bool waits_for_others(const std::string& member_id) const;

  // Tombstones for all records, in an order that Kafka accepts.
  std::vector<ConsumerRecord> tombstones() const;
  static std::vector<ConsumerRecord> member_tombstones(const std::string& member_id);

  ConsumerGroupDescription describe(const std::string& default_assignor) const;
  // For tests: compares the counts with the members.
  bool counts_are_right() const;

 private:
  struct Owner {
    std::string member_id;
    int32_t since_epoch = 0;  // not positive if it is unknown
  };
  using Owners = std::map<std::pair<TopicId, PartitionIndex>, Owner>;

  void apply_one(const GroupEpochRecord& record);
  void apply_one(const GroupTopicsRecord& record);
  void apply_one(const MemberSubscriptionRecord& record);
  void apply_one(const TargetEpochRecord& record);
  void apply_one(const MemberTargetRecord& record);
  void apply_one(const MemberAssignmentRecord& record);
  void apply_one(const PatternTopicsRecord& record);
  // Ends the member's ownership of the partitions, and returns their former entries of `owners_`.
  Owners release(const std::string& member_id, const AssignedPartitions& partitions);
  // Partitions that are in `earlier` keep their epoch.
  void take(const Owner& taker, const AssignedPartitions& partitions, const Owners& earlier);
  void erase(const std::string& member_id);
  ConsumerMember& find_or_add(const std::string& member_id);
  void subscribe(ConsumerMember& member, ConsumerSubscription subscription);
  void assign(ConsumerMember& member, ConsumerAssignment assignment);
  void count_step(const ConsumerAssignment& assignment);
  void discount_step(const ConsumerAssignment& assignment);
  void forget_instance(const std::string& member_id, const ConsumerMember& member);

  std::optional<int32_t> epoch_;
  std::optional<int32_t> target_epoch_;
  SubscribedTopics topics_;
  std::map<std::string, ConsumerMember> members_;
  std::set<std::string> unsubscribed_;                // members whose subscription has not been seen
  std::map<std::string, std::string> static_members_;  // instance id to member id
  std::map<std::string, AssignedPartitions> targets_;
  Owners owners_;
  std::map<std::string, std::set<std::string>> patterns_;
  // Counts over the members, since every request needs them.
  std::map<std::string, size_t> subscribers_;    // of each topic; no entry is 0
  std::map<std::string, size_t> regex_subscribers_;  // no entry is 0
  std::map<int32_t, size_t> reconciled_;         // members in state STABLE by their epoch; no entry is 0
  KnownProtocols known_protocols_;               // of those of the classic protocol
};

// The next step of a member towards its target: it first gives up partitions, then it gets those that are free. `owned` are the partitions that it
// reports. FENCED_MEMBER_EPOCH: a later version wrote its state, and it has to join again.
Result<ConsumerAssignment> reconcile(const ConsumerGroup& group, const std::string& member_id, const ConsumerAssignment& current,
                                     const AssignedPartitions& target, const std::optional<AssignedPartitions>& owned);

}  // namespace quokka
