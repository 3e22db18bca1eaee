#include "broker/group/group_conversion.h"

#include <set>
#include <utility>

#include "broker/group/consumer/classic_words.h"
#include "protocol/base/guard.h"

namespace quokka {

namespace {

// Kafka Streams and similar applications need the user data that their assignor puts into each
// assignment, and the broker's assignors write none. The standard assignors work without it.
Status check_assignor_is_replaceable(const Group& group, const GroupMember& member,
                                     const std::string& assignor) {
  for (const char* standard : {"range", "roundrobin", "sticky", "cooperative-sticky"})
    if (assignor == standard) return {};
  if (classic_assignment_has_user_data(member.assignment))
    return Error{ErrorCode::GROUP_ID_NOT_FOUND,
                 "Group " + group.id + " cannot switch to the consumer protocol while it has " +
                     "members, because its custom assignor " + assignor + " sends user data. Use group.protocol=classic, or another group.id."};
  if (member.assignment.empty() && !group.is(GroupState::STABLE))
    return Error{ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
                 "Group " + group.id + " has a custom assignor and is rebalancing."};
  return {};
}

}  // namespace

Result<std::map<std::string, ConsumerMember>> to_consumer_members(const Group& group, const GroupTopics& topics) {
  std::map<std::string, ConsumerMember> members;
  std::set<std::pair<TopicId, PartitionIndex>> owned;
  for (const auto& [id, each] : group.members) {
    const std::string assignor = group.protocol.value_or(each.protocols().front().name);
    if (const Status status = check_assignor_is_replaceable(group, each, assignor); !status)
      return status.error();
    const std::string& metadata = each.metadata(assignor);
    std::optional<ClassicSubscription> said = read_classic_subscription(metadata, topics);
    std::optional<AssignedPartitions> assigned = read_classic_assignment(each.assignment, topics);
    // A rebalance that failed cleared the assignment. The member still has its partitions.
    if (said && each.assignment.empty()) assigned = said->owned;
    if (!said || !assigned)
      return Error{ErrorCode::GROUP_ID_NOT_FOUND,
                   "group " + group.id + " stays a classic group: the subscription or assignment of member " + id + " cannot be parsed"};
    for (const auto& [topic, indexes] : *assigned) {
      for (const PartitionIndex index : indexes) {
        if (owned.emplace(topic, index).second || !guard_on("KIP-848 u")) continue;
        // A rebalance that is under way will correct it. An assignment of the leader stays as it is.
        return Error{each.assignment.empty() ? ErrorCode::COORDINATOR_LOAD_IN_PROGRESS : ErrorCode::GROUP_ID_NOT_FOUND,
                     "group " + group.id + " stays a classic group: two of its members own the same partition"};
      }
    }
    ConsumerSubscription& subscription = members[id].subscription;
    subscription.instance_id = each.instance_id;
    subscription.rack_id = std::move(said->rack_id);
    subscription.client_id = each.client_id;
    subscription.client_host = each.client_host;
    subscription.topics = std::move(said->topics);
    subscription.rebalance_timeout_ms = each.rebalance_timeout_ms;
    subscription.classic = ClassicMember{each.session_timeout_ms, each.protocols()};
    members[id].assignment = {group.generation, group.generation, ReconciliationState::STABLE, *std::move(assigned), {}};
  }
  return members;
}

GroupRecord to_classic_record(const std::string& id, const ConsumerGroup& group, int32_t generation, GroupTime now) {
  Group made(id, now);
  for (const auto& [member_id, each] : group.members()) {
    const ConsumerSubscription& said = each.subscription;
    GroupMember member;
    member.id = member_id;
    member.instance_id = said.instance_id;
    member.client_id = said.client_id;
    member.client_host = said.client_host;
    member.rebalance_timeout_ms = said.rebalance_timeout_ms;
    member.session_timeout_ms = said.classic->session_timeout_ms;
    made.add(std::move(member), said.classic->protocols, "consumer");
  }
  made.generation = generation;
  made.protocol = made.select_protocol();
  made.transition_to(GroupState::STABLE, now);
  std::map<std::string, std::string> assignments;
  for (const auto& [member_id, member] : made.members)
    assignments[member_id] = write_classic_assignment(group.target(member_id), group.topics(), member.metadata(*made.protocol));
  return made.record(assignments);
}

}  // namespace quokka
