// OffsetDelete (key 47), version 0 (KIP-496): committed offsets of partitions go. Not those of topics that members of the group read
// (GROUP_SUBSCRIBED_TO_TOPIC); a group that is no consumer group must be empty. Partitions that do not exist are UNKNOWN_TOPIC_OR_PARTITION.
#include <set>
#include <utility>
#include <vector>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/partition_answers.h"
#include "broker/request/places.h"
#include "broker/security/audited_changes.h"
#include "coord/state_change/partition_ranges.h"
#include "coord/view/cluster_view.h"
#include "protocol/messages/offset_delete.h"

namespace quokka {

namespace offset_delete {
namespace {

using TopicAnswer = OffsetDeleteResponse::OffsetDeleteResponseTopic;
using PartitionAnswer = TopicAnswer::OffsetDeleteResponsePartition;
using Answers = PartitionAnswers<TopicAnswer, PartitionAnswer>;

void audit_deletions(const std::string& group, const std::vector<TopicPartition>& partitions, const std::vector<ErrorCode>& errors,
                     const Requester& requester) {
  std::set<TopicPartition> deleted;
  for (size_t i = 0; i < partitions.size(); ++i)
    if (errors[i] == ErrorCode::NONE) deleted.insert(partitions[i]);
  for (const PartitionList& list : partition_lists(deleted))
    audit_request("Committed offsets of group " + audit_quoted(group) + " deleted: " + list.text, requester);
}

void handle(CallPtr call, Decoded<OffsetDeleteRequest> decoded, ViewHolder& views, GroupCoordinator& groups, const Access& access) {
  const ClusterViewPtr view = views.get();
  Answers answers;
  std::vector<TopicPartition> partitions;  // each once
  Places<std::string_view, PartitionIndex> places;
  for (const auto& topic : decoded.request.topics) {
    const bool is_allowed = access.allows_topic(topic.name);
    if (is_allowed && view->topic(topic.name) == nullptr) answers.add_topic(topic.name);
    for (const auto& each : topic.partitions) {
      if (!is_allowed) {
        answers.add(topic.name, {each.partition_index, ErrorCode::TOPIC_AUTHORIZATION_FAILED});
        continue;
      }
      if (view->partition(topic.name, each.partition_index) == nullptr) {
        answers.add(topic.name, {each.partition_index, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION});
      } else if (places.of(topic.name, each.partition_index).is_new) {
        partitions.push_back({std::string(topic.name), each.partition_index});
      }
    }
  }
  std::vector<TopicPartition> asked = partitions;
  const std::string group(decoded.request.group_id);
  const Requester requester = requester_of(*call);
  groups.delete_offsets(
      group, std::move(asked),
      [group, requester, call = std::move(call), answers = std::move(answers), partitions = std::move(partitions)](GroupShard::Deleted deleted) mutable {
        OffsetDeleteResponse response;
        response.error_code = deleted.code();
        if (deleted) {
          audit_deletions(group, partitions, *deleted, requester);
          for (size_t i = 0; i < partitions.size(); ++i) answers.add(partitions[i].topic, {partitions[i].partition, (*deleted)[i]});
          response.topics = answers.array();
        }
        reply(std::move(call), response);
      });
}

}  // namespace
}  // namespace offset_delete

void handle_offset_delete(Services& services, CallPtr call) { run_handler(&offset_delete::handle, services, std::move(call), &deny<OffsetDeleteResponse>); }

}  // namespace quokka
