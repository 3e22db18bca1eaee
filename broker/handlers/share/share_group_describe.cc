// ShareGroupDescribe (key 77), version 1. It describes share groups, their members and the members'
// assignments without topics that no longer exist.
//
// A group with a topic that the client may not describe gets TOPIC_AUTHORIZATION_FAILED. A group
// that is named twice is described once, and the response is limited to 100 MB.
#include <algorithm>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "broker/group/gathered_groups.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/authorized_operations.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/share_group_describe.h"

namespace quokka {

namespace share_group_describe {
namespace {

using Response = ShareGroupDescribeResponse;
using Gathered = GatheredGroups<ShareGroupDescription>;

// Owns the arrays of a response.
struct Arrays {
  std::deque<std::vector<PartitionIndex>> partitions;
  std::deque<std::vector<Response::TopicPartitions>> topics;
  std::deque<std::vector<std::string_view>> names;
  std::deque<std::vector<Response::DescribedGroup::Member>> members;
};

size_t bytes_in(const ShareGroupDescription& group) {
  size_t bytes = 0;
  for (const ShareGroupDescription::Member& each : group.members) {
    const ShareSubscription& subscription = each.subscription;
    bytes +=
        sizeof(each) + subscription.client_id.size() + subscription.rack_id.value_or("").size();
    for (const std::string& topic : subscription.topics) bytes += topic.size() + sizeof(topic);
    for (const auto& [id, indexes] : each.assigned)
      bytes += kTopicNameBytesMax + indexes.size() * sizeof(PartitionIndex);
  }
  return bytes;
}

Array<Response::DescribedGroup::Member> members_of(const ShareGroupDescription& group,
                                                   const ClusterView& view, Arrays& arrays) {
  auto& members = arrays.members.emplace_back();
  for (const ShareGroupDescription::Member& each : group.members) {
    const ShareSubscription& subscription = each.subscription;
    auto& member = members.emplace_back();
    member.member_id = each.id;
    member.rack_id = subscription.rack_id;
    member.member_epoch = each.epoch;
    member.client_id = subscription.client_id;
    member.client_host = subscription.client_host;
    member.subscribed_topic_names =
        arrays.names.emplace_back(subscription.topics.begin(), subscription.topics.end());
    auto& topics = arrays.topics.emplace_back();
    for (const auto& [id, indexes] : each.assigned) {
      const TopicView* topic = view.topic(id);
      if (topic == nullptr) continue;
      topics.push_back(
          {id, topic->name, arrays.partitions.emplace_back(indexes.begin(), indexes.end())});
    }
    member.assignment.topic_partitions = topics;
  }
  return members;
}

bool shows_topics(const Array<Response::DescribedGroup::Member>& members, const Access& access) {
  std::set<std::string_view> topics;
  for (const auto& member : members) {
    topics.insert(member.subscribed_topic_names.begin(), member.subscribed_topic_names.end());
    for (const auto& topic : member.assignment.topic_partitions) topics.insert(topic.topic_name);
  }
  return std::all_of(topics.begin(), topics.end(), [&](std::string_view topic) {
    return access.shows(ResourceType::topic, topic);
  });
}

void respond(CallPtr call, const Gathered::Groups& groups, bool wants_operations,
             const ClusterView& view, const Access& access) {
  Arrays arrays;
  std::vector<Response::DescribedGroup> described;
  for (const auto& [id, gathered] : groups) {
    const Result<ShareGroupDescription>& found = *gathered;
    Response::DescribedGroup& group = described.emplace_back();
    group.group_id = id;
    group.error_code = found.code();
    if (!found) {
      if (!found.error().message.empty()) group.error_message = found.error().message;
      continue;
    }
    const auto members = members_of(*found, view, arrays);
    if (!shows_topics(members, access)) {
      group.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      group.error_message = "The group has topics that the client is not authorized to describe.";
      continue;
    }
    group.group_state = name(members.empty() ? GroupState::EMPTY : GroupState::STABLE);
    group.group_epoch = found->epoch;
    group.assignment_epoch = found->assignment_epoch;
    group.assignor_name = kShareAssignorName;
    group.members = members;
    if (wants_operations)
      group.authorized_operations = access.operations(kGroupOperations, ResourceType::group, id);
  }
  Response response;
  response.groups = described;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ShareGroupDescribeRequest> decoded, ViewHolder& views,
            GroupCoordinator& groups, const Access& access) {
  Loop& loop = call->loop();
  auto done = [call = std::move(call), wants = decoded.request.include_authorized_operations,
               &views, access](const Gathered::Groups& found) mutable {
    respond(std::move(call), found, wants, *views.get(), access);
  };
  const auto ask = [&](const std::string& group, auto found) {
    if (!access.allows_group(group)) return found(Error{ErrorCode::GROUP_AUTHORIZATION_FAILED, ""});
    groups.describe_share_group(group, std::move(found));
  };
  Gathered::gather(loop, decoded.request.group_ids, &bytes_in, std::move(done), ask);
}

}  // namespace
}  // namespace share_group_describe

void handle_share_group_describe(Services& services, CallPtr call) {
  run_handler(&share_group_describe::handle, services, std::move(call));
}

}  // namespace quokka
