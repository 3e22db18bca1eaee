// Collects what one request changes in a group of the consumer protocol: the records to write as one batch, and the group as it will be when they are
// applied. ConsumerCore creates one for each request. PURE.
//
// Call the methods in this order: first those that add, change or remove members, then refresh_patterns(), refresh_topics(), begin_epoch() and compute_target() for the
// whole group, and at last advance() for the member that sent the request.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/consumer/consumer_group.h"
#include "protocol/base/result.h"

namespace quokka {

class ConsumerChange {
 public:
  // All outlive this.
  ConsumerChange(const ConsumerGroup& before, const GroupTopics& topics, const ConsumerGroupSettings& settings)
      : before_(before), topics_(topics), settings_(settings) {}

  // The group with all changes so far.
  const ConsumerGroup& group() const { return draft_ ? *draft_ : before_; }

  // A classic group changes to this protocol. Each member has its last assignment and keeps it for now.
  void begin_with(int32_t epoch, const std::map<std::string, ConsumerMember>& members);
  void subscribe(const std::string& member_id, ConsumerSubscription subscription);
  // A static member returns as `new_id` and takes over what was kept for `old_id`.
  void replace(const std::string& old_id, const std::string& new_id);
  void remove(const std::string& member_id);
  void leave_for_a_while(const std::string& member_id);
  // Stores the topics of the regular expressions, and deletes those without a subscriber. The group needs a new epoch if they have changed, or if a
  // member's target has a topic that the member may not describe. A member that `matched` lacks is assumed to see the stored topics.
  void refresh_patterns(MatchedTopics matched);
  void require_new_epoch() { is_new_epoch_ = true; }
  // Takes over the present partition counts of the subscribed topics. If they have changed, the group needs a new epoch. True if they have not.
  bool refresh_topics();
  // Raises the group epoch if a change above requires it.
  void begin_epoch();
  // Assigns the partitions again if the group epoch is above that of the target assignment.
  void compute_target();
  // Takes the next step of the member towards its target. Errors: see reconcile().
  Status advance(const std::string& member_id, const std::optional<AssignedPartitions>& owned);

  bool is_new_epoch() const { return is_new_epoch_; }
  std::vector<ConsumerRecord> take_records() { return std::move(records_); }

 private:
  void put(ConsumerRecord record);
  // The topics of the member's regular expression. nullptr if it has none.
  const std::set<std::string>* matched_by(const std::string& member_id, const ConsumerMember& member) const;
  bool targets_hidden_topic() const;

  const ConsumerGroup& before_;
  const GroupTopics& topics_;
  const ConsumerGroupSettings& settings_;
  std::optional<ConsumerGroup> draft_;  // a copy, made by the first change
  std::vector<ConsumerRecord> records_;
  MatchedTopics matched_;
  bool is_new_epoch_ = false;
};

}  // namespace quokka
