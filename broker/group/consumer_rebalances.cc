#include "broker/group/consumer_rebalances.h"

#include <utility>

namespace quokka {
namespace {

// The members reconcile one by one and the group never pauses, so the note has no duration.
void note_new_epoch(Group& group, const ConsumerGroup& after, std::string reason, WallTime now) {
  group.rebalances.push_back({now, std::move(reason), now, after.epoch(), after.members().size()});
  if (group.rebalances.size() > Group::kRebalancesKept) group.rebalances.pop_front();
}

}  // namespace

void note_member_change(Group& group, const ConsumerChange& change, const std::string& member_id,
                        WallTime now) {
  if (!change.is_new_epoch()) return;
  const ConsumerMember* before = group.consumer ? group.consumer->member(member_id) : nullptr;
  const ConsumerSubscription& after = change.group().member(member_id)->subscription;
  const std::string member = "member " + member_id + " (client id " + after.client_id + ")";
  std::string reason = "a subscribed topic was created or deleted, or got more partitions";
  if (!change.group().patterns().empty()) reason += ", or the ACLs of a matching topic changed";
  if (before == nullptr)
    reason = member + " joined";
  else if (before->subscription.topics != after.topics ||
           before->subscription.topic_regex != after.topic_regex)
    reason = member + " changed its subscription";
  note_new_epoch(group, change.group(), std::move(reason), now);
}

void note_removals(Group& group, const ConsumerChange& change,
                   const std::map<std::string, std::string>& reasons, WallTime now) {
  if (!change.is_new_epoch() || reasons.empty()) return;
  const auto& [member_id, why] = *reasons.begin();
  const std::string removed =
      reasons.size() == 1 ? " was removed: "
                          : " and " + std::to_string(reasons.size() - 1) + " more were removed: ";
  note_new_epoch(group, change.group(), "member " + member_id + removed + why, now);
}

}  // namespace quokka
