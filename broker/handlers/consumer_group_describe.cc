// ConsumerGroupDescribe (key 69), versions 0-1: groups of the consumer protocol with their members, what each has and is to have. GROUP_ID_NOT_FOUND for
// one that is not known, or classic. Topics that are gone are left out. A group that is named twice is described once; what would make the answer
// larger than 100 MB is INVALID_REQUEST. A group with a topic that the client may not describe is shown without its members
// (TOPIC_AUTHORIZATION_FAILED), as in Kafka 4.0. Version 1 says which protocol each member uses.
#include <algorithm>
#include <deque>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "broker/group/gathered_groups.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/authorized_operations.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/consumer_group_describe.h"

namespace quokka {

namespace consumer_group_describe {
namespace {

using GroupAnswer = ConsumerGroupDescribeResponse::DescribedGroup;
using MemberAnswer = GroupAnswer::Member;
using TopicAnswer = ConsumerGroupDescribeResponse::TopicPartitions;

constexpr int8_t kClassicMember = 0, kConsumerMember = 1;

// The arrays of an answer while it is made; growing does not move them.
struct Memory {
  std::deque<std::vector<PartitionIndex>> partitions;
  std::deque<std::vector<TopicAnswer>> topics;
  std::deque<std::vector<std::string_view>> names;
  std::deque<std::vector<MemberAnswer>> members;
};

ConsumerGroupDescribeResponse::Assignment assignment_of(const AssignedPartitions& from, const ClusterView& view, Memory& memory) {
  std::vector<TopicAnswer>& topics = memory.topics.emplace_back();
  for (const auto& [id, indexes] : from) {
    const TopicView* topic = view.topic(id);
    if (topic != nullptr) topics.push_back({id, topic->name, memory.partitions.emplace_back(indexes.begin(), indexes.end())});
  }
  return {topics};
}

Array<MemberAnswer> members_of(const ConsumerGroupDescription& group, const ClusterView& view, Memory& memory) {
  std::vector<MemberAnswer>& members = memory.members.emplace_back();
  for (const ConsumerGroupDescription::Member& each : group.members) {
    MemberAnswer& member = members.emplace_back();
    member.member_id = each.id;
    if (each.subscription.instance_id) member.instance_id = *each.subscription.instance_id;
    if (each.subscription.rack_id) member.rack_id = *each.subscription.rack_id;
    member.member_epoch = each.epoch;
    member.member_type = each.subscription.classic ? kClassicMember : kConsumerMember;
    member.client_id = each.subscription.client_id;
    member.client_host = each.subscription.client_host;
    member.subscribed_topic_names = memory.names.emplace_back(each.subscription.topics.begin(), each.subscription.topics.end());
    if (each.subscription.topic_regex) member.subscribed_topic_regex = *each.subscription.topic_regex;
    member.assignment = assignment_of(each.assigned, view, memory);
    member.target_assignment = assignment_of(each.target, view, memory);
  }
  return members;
}

size_t bytes_in(const ConsumerGroupDescription& group) {
  size_t bytes = 0;
  for (const ConsumerGroupDescription::Member& each : group.members) {
    const ConsumerSubscription& wants = each.subscription;
    bytes += sizeof(each) + each.id.size() + wants.client_id.size() + wants.client_host.size() + wants.topic_regex.value_or("").size();
    for (const std::string& topic : wants.topics) bytes += topic.size() + sizeof(topic);
    for (const AssignedPartitions* assigned : {&each.assigned, &each.target})
      for (const auto& [id, indexes] : *assigned) bytes += kTopicNameBytesMax + indexes.size() * sizeof(PartitionIndex);
  }
  return bytes;
}

// The description of a member contains the names of its topics, so the client needs Describe on all of them.
bool sees_topics(const Array<MemberAnswer>& members, const Access& access) {
  std::unordered_set<std::string_view> seen;
  const auto is_shown = [&](std::string_view topic) { return !seen.insert(topic).second || access.shows(ResourceType::topic, topic); };
  const auto is_assignment_shown = [&](const ConsumerGroupDescribeResponse::Assignment& assignment) {
    return std::all_of(assignment.topic_partitions.begin(), assignment.topic_partitions.end(),
                       [&](const TopicAnswer& topic) { return is_shown(topic.topic_name); });
  };
  return std::all_of(members.begin(), members.end(), [&](const MemberAnswer& member) {
    return std::all_of(member.subscribed_topic_names.begin(), member.subscribed_topic_names.end(), is_shown) &&
           is_assignment_shown(member.assignment) && is_assignment_shown(member.target_assignment);
  });
}

using Gathered = GatheredGroups<ConsumerGroupDescription>;

void answer(CallPtr call, const Gathered::Groups& groups, bool wants_operations, const ClusterView& view, const Access& access) {
  Memory memory;
  std::vector<GroupAnswer> told;
  for (const auto& [id, gathered] : groups) {
    GroupAnswer& group = told.emplace_back();
    group.group_id = id;
    const Result<ConsumerGroupDescription>& found = *gathered;
    group.error_code = found.code();
    if (!found) {
      if (!found.error().message.empty()) group.error_message = found.error().message;
      continue;
    }
    group.group_state = found->state;
    group.group_epoch = found->epoch;
    group.assignment_epoch = found->assignment_epoch;
    group.assignor_name = found->assignor;
    group.members = members_of(*found, view, memory);
    if (!sees_topics(group.members, access)) {
      group.members = {};
      group.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      group.error_message = "The group has topics that the client is not authorized to describe.";
    }
    if (wants_operations) group.authorized_operations = access.operations(kGroupOperations, ResourceType::group, id);
  }
  ConsumerGroupDescribeResponse response;
  response.groups = told;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ConsumerGroupDescribeRequest> decoded, ViewHolder& views, GroupCoordinator& groups, const Access& access) {
  const ConsumerGroupDescribeRequest& request = decoded.request;
  Loop& loop = call->loop();
  auto done = [call = std::move(call), wants = request.include_authorized_operations, &views, access](const Gathered::Groups& found) mutable {
    answer(std::move(call), found, wants, *views.get(), access);
  };
  Gathered::gather(loop, request.group_ids, &bytes_in, std::move(done),
                   [&](const std::string& group, auto found) {
                     if (!access.allows_group(group)) return found(Error{ErrorCode::GROUP_AUTHORIZATION_FAILED, ""});
                     groups.describe_consumer_group(group, std::move(found));
                   });
}

}  // namespace
}  // namespace consumer_group_describe

void handle_consumer_group_describe(Services& services, CallPtr call) { run_handler(&consumer_group_describe::handle, services, std::move(call)); }

}  // namespace quokka
