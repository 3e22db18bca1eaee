#include "tools/client/share_admin.h"

#include <algorithm>

#include "protocol/client/by_topic.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/delete_share_group_offsets.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/share_group_describe.h"
#include "tools/cli/client_tool.h"

namespace quokka::share_client {
namespace {

// `part_of` returns the part of the response that has the group's error, or nullptr if the response
// lacks it. A successful result has that part, without an error.
template <class Response, class Request, class PartOf>
Result<Answer<Response>> ask_coordinator(BlockingClient& client, const std::string& group,
                                         const Request& request, PartOf part_of) {
  return client.persist([&]() -> Result<Answer<Response>> {
    const Result<BlockingConnection*> coordinator = share_coordinator(client, group);
    if (!coordinator) return coordinator.error();
    auto response = (*coordinator)->call<Response>(request, client.settings().request_timeout);
    const auto* part = response ? part_of(response->message) : nullptr;
    if (response && part == nullptr)
      return Error{ErrorCode::UNKNOWN_SERVER_ERROR, "The response does not name group " + group};
    const Status status =
        response ? outcome_of(part->error_code, part->error_message, "") : response.error();
    if (status) return response;
    client.lost_coordinator(group, status.code());
    return status.error();
  });
}

constexpr auto kWholeResponse = [](const auto& response) { return &response; };
constexpr auto kFirstGroup = [](const auto& response) {
  return response.groups.empty() ? nullptr : &response.groups.front();
};

GroupProgress progress_in(const DescribeShareGroupOffsetsResponse& response) {
  GroupProgress progress;
  for (const auto& topic : response.groups.front().topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition named{std::string(topic.topic_name), partition.partition_index};
      const Status status = outcome_of(partition.error_code, partition.error_message,
                                       "The start offset of " + named.str() + " is unknown");
      if (status)
        progress.partitions[named] = {partition.start_offset, partition.leader_epoch,
                                      partition.lag};
      else
        progress.errors.push_back(status.error());
    }
  }
  return progress;
}

}  // namespace

Error lacks_share_groups(const BlockingConnection& broker) {
  return {ErrorCode::UNSUPPORTED_VERSION,
          "The broker at " + broker.address().str() +
              " does not support share groups. Upgrade all brokers of the cluster."};
}

Result<BlockingConnection*> share_coordinator(BlockingClient& client, const std::string& group) {
  Result<BlockingConnection*> coordinator = client.coordinating_broker(group);
  if (!coordinator || (*coordinator)->serves(ApiKey::SHARE_GROUP_HEARTBEAT)) return coordinator;
  return lacks_share_groups(**coordinator);
}

Result<GroupDescription> describe_group(BlockingClient& client, const std::string& group) {
  std::string_view id = group;
  ShareGroupDescribeRequest request;
  request.group_ids = {&id, 1};
  const auto response =
      ask_coordinator<ShareGroupDescribeResponse>(client, group, request, kFirstGroup);
  if (!response) return response.error();
  const auto coordinator = client.coordinator(group);
  if (!coordinator) return coordinator.error();
  const auto& found = response->message.groups.front();
  GroupDescription description{group,
                               std::string(found.group_state),
                               found.group_epoch,
                               found.assignment_epoch,
                               *coordinator,
                               {}};
  for (const auto& member : found.members) {
    MemberDescription& described = description.members.emplace_back();
    described.id = member.member_id;
    described.host = member.client_host;
    described.client_id = member.client_id;
    described.epoch = member.member_epoch;
    for (const auto& topic : member.assignment.topic_partitions)
      for (const PartitionIndex index : topic.partitions)
        described.assignment.insert({std::string(topic.topic_name), index});
  }
  std::ranges::sort(description.members, {}, &MemberDescription::id);
  return description;
}

Result<GroupProgress> describe_offsets(BlockingClient& client, const std::string& group) {
  DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup wanted{group,
                                                                                 std::nullopt};
  DescribeShareGroupOffsetsRequest request;
  request.groups = {&wanted, 1};
  std::optional<GroupProgress> progress;
  const Status last = client.persist([&]() -> Status {
    progress.reset();
    const auto response =
        ask_coordinator<DescribeShareGroupOffsetsResponse>(client, group, request, kFirstGroup);
    if (!response) return response.error();
    progress = progress_in(response->message);
    return progress->errors.empty() ? Status() : Status(progress->errors.front());
  });
  if (!progress) return last.error();
  return *std::move(progress);
}

Status alter_offsets(BlockingClient& client, const std::string& group,
                     const OffsetsByPartition& offsets) {
  using Topic = AlterShareGroupOffsetsRequest::AlterShareGroupOffsetsRequestTopic;
  using Partition = Topic::AlterShareGroupOffsetsRequestPartition;
  if (offsets.empty()) return {};
  std::vector<TopicPartition> names;
  for (const auto& [name, offset] : offsets) names.push_back(name);
  ByTopic<Topic, Partition> wanted(
      names, &Topic::topic_name, &Topic::partitions,
      [&](const TopicPartition& name) { return Partition{name.partition, offsets.at(name)}; });
  AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  request.topics = wanted.topics;
  const auto response =
      ask_coordinator<AlterShareGroupOffsetsResponse>(client, group, request, kWholeResponse);
  if (!response) return response.error();
  for (const auto& topic : response->message.responses)
    for (const auto& partition : topic.partitions)
      if (partition.error_code != ErrorCode::NONE)
        return outcome_of(
            partition.error_code, partition.error_message,
            TopicPartition{std::string(topic.topic_name), partition.partition_index}.str());
  return {};
}

Result<std::map<std::string, Status>> delete_offsets(BlockingClient& client,
                                                     const std::string& group,
                                                     const std::set<std::string>& topics) {
  std::vector<DeleteShareGroupOffsetsRequest::DeleteShareGroupOffsetsRequestTopic> wanted;
  std::map<std::string, Status> outcomes;
  for (const std::string& topic : topics) {
    wanted.push_back({topic});
    outcomes[topic] = Error{ErrorCode::UNKNOWN_SERVER_ERROR, "The response omits the topic."};
  }
  DeleteShareGroupOffsetsRequest request;
  request.group_id = group;
  request.topics = wanted;
  const auto response =
      ask_coordinator<DeleteShareGroupOffsetsResponse>(client, group, request, kWholeResponse);
  if (!response) return response.error();
  for (const auto& topic : response->message.responses)
    outcomes[std::string(topic.topic_name)] = outcome_of(topic.error_code, topic.error_message, "");
  return outcomes;
}

Status delete_group(BlockingClient& client, const std::string& group) {
  std::string_view id = group;
  DeleteGroupsRequest request;
  request.groups_names = {&id, 1};
  const auto response = ask_coordinator<DeleteGroupsResponse>(
      client, group, request, [](const DeleteGroupsResponse& deleted) {
        return deleted.results.empty() ? nullptr : &deleted.results.front();
      });
  return response ? Status() : Status(response.error());
}

}  // namespace quokka::share_client
