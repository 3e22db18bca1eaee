#include "tools/commands/consumer_group_epochs.h"

#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/offset_fetch.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/text_columns.h"

namespace quokka {
namespace consumer_group_epochs {
namespace {

using Described = std::optional<Answer<ConsumerGroupDescribeResponse>>;

// Returns nullopt for a classic group.
Result<Described> describe(BlockingClient& client, const std::string& group) {
  std::string_view id = group;
  ConsumerGroupDescribeRequest request;
  request.group_ids = {&id, 1};
  const auto code_of = [](const ConsumerGroupDescribeResponse& response) {
    return response.groups.empty() ? ErrorCode::UNKNOWN_SERVER_ERROR
                                   : response.groups.front().error_code;
  };
  auto response = client.call_coordinator<ConsumerGroupDescribeResponse>(group, request, code_of);
  const ErrorCode code = response ? code_of(response->message) : response.code();
  if (code == ErrorCode::GROUP_ID_NOT_FOUND || code == ErrorCode::UNSUPPORTED_VERSION)
    return Described();
  if (!response) return response.error();
  if (code != ErrorCode::NONE) return outcome_of(code, std::nullopt, "group " + group).error();
  return Described(*std::move(response));
}

std::set<TopicPartition> partitions_in(const ConsumerGroupDescribeResponse::Assignment& assigned) {
  std::set<TopicPartition> partitions;
  for (const auto& topic : assigned.topic_partitions)
    for (const PartitionIndex index : topic.partitions)
      partitions.insert({std::string(topic.topic_name), index});
  return partitions;
}

std::string members_table(const ConsumerGroupDescribeResponse::DescribedGroup& group) {
  constexpr int8_t kClassic = 0, kConsumer = 1;
  const auto text = [](const std::set<TopicPartition>& partitions) {
    return partitions.empty() ? "-" : compact_assignment_text(partitions);
  };
  bool has_static = false, has_classic = false, has_consumer = false;
  std::vector<std::vector<std::string>> rows;
  for (const auto& member : group.members) {
    has_static |= member.instance_id.has_value();
    has_classic |= member.member_type == kClassic;
    has_consumer |= member.member_type == kConsumer;
    const std::set<TopicPartition> current = partitions_in(member.assignment);
    rows.push_back({std::string(group.group_id), std::string(member.member_id),
                    std::string(member.instance_id.value_or("")), std::string(member.client_host),
                    std::string(member.client_id), std::to_string(current.size()),
                    std::to_string(member.member_epoch), text(current),
                    std::to_string(group.assignment_epoch),
                    text(partitions_in(member.target_assignment)),
                    member.member_type == kConsumer ? "true" : "false"});
  }
  return "\n" + text_of_columns({{"GROUP", 15, true},
                                 {"CONSUMER-ID", 15, true},
                                 {"GROUP-INSTANCE-ID", 17, true, has_static},
                                 {"HOST", 15, true},
                                 {"CLIENT-ID", 15, true},
                                 {"#PARTITIONS", 15},
                                 {"CURRENT-EPOCH", 15},
                                 {"CURRENT-ASSIGNMENT", 20, true},
                                 {"TARGET-EPOCH", 15},
                                 {"TARGET-ASSIGNMENT", 20, true},
                                 {"UPGRADED", 0, false, has_classic && has_consumer}},
                                rows);
}

}  // namespace
}  // namespace consumer_group_epochs

Result<std::map<TopicPartition, LeaderEpoch>> committed_leader_epochs(BlockingClient& client,
                                                                      const std::string& group) {
  // Version 2 can ask for all partitions, and version 8 has another form.
  constexpr int16_t kVersionMin = 2, kVersionMax = 7;
  OffsetFetchRequest request;
  request.group_id = group;
  request.topics.reset();
  const auto response = client.call_coordinator<OffsetFetchResponse>(
      group, request, [](const OffsetFetchResponse& fetched) { return fetched.error_code; },
      kVersionMax, kVersionMin);
  if (const Status status = outcome_of(response, "group " + group); !status) return status.error();
  std::map<TopicPartition, LeaderEpoch> epochs;
  for (const auto& topic : response->message.topics)
    for (const auto& partition : topic.partitions)
      if (partition.committed_leader_epoch.value >= 0)
        epochs[{std::string(topic.name), partition.partition_index}] =
            partition.committed_leader_epoch;
  return epochs;
}

Result<std::string> verbose_members_text(BlockingClient& client,
                                         const DescribedConsumerGroup& group) {
  const auto described = consumer_group_epochs::describe(client, group.id);
  if (!described) return described.error();
  if (!*described) return members_text(group, true);
  return consumer_group_epochs::members_table((*described)->message.groups.front());
}

Result<std::string> verbose_state_text(BlockingClient& client,
                                       const DescribedConsumerGroup& group) {
  const auto described = consumer_group_epochs::describe(client, group.id);
  if (!described) return described.error();
  const auto* epochs = *described ? &(*described)->message.groups.front() : nullptr;
  const std::vector<std::string> row{
      group.id,
      group.coordinator_address.str() + "  (" + std::to_string(group.coordinator.value) + ")",
      group.assignor.empty() ? "-" : group.assignor,
      group.state,
      epochs != nullptr ? std::to_string(epochs->group_epoch) : "-",
      epochs != nullptr ? std::to_string(epochs->assignment_epoch) : "-",
      std::to_string(group.members.size())};
  return "\n" + text_of_columns({{"GROUP", 15, true},
                                 {"COORDINATOR (ID)", 25, true},
                                 {"ASSIGNMENT-STRATEGY", 20},
                                 {"STATE", 20},
                                 {"GROUP-EPOCH", 15},
                                 {"TARGET-ASSIGNMENT-EPOCH", 25},
                                 {"#MEMBERS"}},
                                {row});
}

}  // namespace quokka
