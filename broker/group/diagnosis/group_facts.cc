#include "broker/group/diagnosis/group_facts.h"

#include <algorithm>

namespace quokka {
namespace {

bool has_member(const AssignedPartitions& partitions, const TopicId& topic, PartitionIndex index) {
  const auto found = partitions.find(topic);
  return found != partitions.end() && found->second.contains(index);
}

bool has_to_revoke(const ConsumerGroupDescription::Member& member) {
  return std::ranges::any_of(member.assigned, [&member](const auto& topic) {
    return std::ranges::any_of(topic.second, [&](PartitionIndex index) {
      return !has_member(member.target, topic.first, index);
    });
  });
}

}  // namespace

ClassicGroupFacts group_facts(const std::string& group, const GroupDescription& description) {
  ClassicGroupFacts facts;
  facts.group = group;
  facts.state = name(description.state);
  facts.is_joining = description.state == GroupState::PREPARING_REBALANCE;
  for (const RebalanceNote& each : description.rebalances)
    facts.rebalances.push_back({each.began, each.reason, each.ended.has_value()});
  for (const GroupDescription::Member& each : description.members)
    if (each.is_awaited)
      facts.awaited.push_back(member_text(each.id, each.client_id, each.client_host));
  return facts;
}

ConsumerGroupFacts group_facts(const std::string& group,
                               const ConsumerGroupDescription& description) {
  ConsumerGroupFacts facts;
  facts.group = group;
  facts.state = description.state;
  for (const ConsumerGroupDescription::Member& each : description.members) {
    const std::string member =
        member_text(each.id, each.subscription.client_id, each.subscription.client_host);
    if (has_to_revoke(each)) {
      facts.revoking.push_back(member);
    } else if (each.epoch != description.assignment_epoch) {
      facts.unconfirmed.push_back(member);
    }
  }
  return facts;
}

}  // namespace quokka
