// DescribeShareGroupOffsets (key 90), versions 0-1. It returns the start offsets of share groups,
// for the named partitions or for all that the client may describe. Version 1 adds the lag.
//
// An unknown group, topic or partition has the start offset -1 and no error, as in Kafka. The lag
// is -1 if the partition's leader does not respond. Repeated groups and partitions are returned
// once.
#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/group/gathered_groups.h"
#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/describe_share_group_offsets.h"

namespace quokka {

namespace describe_share_group_offsets {
namespace {

using GroupRequest = DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
using GroupResponse = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
using TopicResponse = GroupResponse::DescribeShareGroupOffsetsResponseTopic;
using PartitionResponse = TopicResponse::DescribeShareGroupOffsetsResponsePartition;
using Gathered = GatheredGroups<ShareOffsets>;

// The name of a topic is copied for each of its partitions, so their number needs a limit.
constexpr size_t kPartitionsMax = 200'000;

size_t bytes_in(const ShareOffsets& offsets) { return offsets.size() * sizeof(PartitionResponse); }

bool is_too_large(const DescribeShareGroupOffsetsRequest& request) {
  size_t partitions = 0;
  for (const GroupRequest& group : request.groups) {
    if (!group.topics) continue;
    for (const auto& topic : *group.topics)
      partitions +=
          topic.partitions.size() * (1 + topic.topic_name.size() / (kTopicNameBytesMax + 1));
  }
  return partitions > kPartitionsMax;
}

// Moves the partitions that the client may not describe to `denied`.
ShareOffsetsQuery query_of(const GroupRequest& request, const Access& access,
                           ShareOffsets& denied) {
  ShareOffsetsQuery query;
  query.group = request.group_id;
  if (!request.topics) return query;
  std::map<std::string_view, std::set<PartitionIndex>> named;
  for (const auto& topic : *request.topics)
    named[topic.topic_name].insert(topic.partitions.begin(), topic.partitions.end());
  query.partitions.emplace();
  for (const auto& [topic, indexes] : named) {
    const bool is_allowed = access.allows_topic(topic);
    for (const PartitionIndex index : indexes) {
      if (is_allowed) {
        query.partitions->push_back({std::string(topic), index});
      } else {
        denied.push_back({{std::string(topic), index}});
        denied.back().status = Error{ErrorCode::TOPIC_AUTHORIZATION_FAILED, ""};
      }
    }
  }
  return query;
}

std::optional<std::string_view> message_of(const Error& error) {
  return error.message.empty() ? std::nullopt : std::optional<std::string_view>(error.message);
}

// The partitions of a topic are adjacent in `offsets`.
std::vector<TopicResponse> topics_of(const ShareOffsets& offsets, const Access& access,
                                     std::deque<std::vector<PartitionResponse>>& arrays) {
  std::vector<TopicResponse> topics;
  for (auto at = offsets.begin(); at != offsets.end();) {
    const SharePartitionOffset& first = *at;
    std::vector<PartitionResponse>& partitions = arrays.emplace_back();
    for (; at != offsets.end() && at->partition.topic == first.partition.topic; ++at) {
      partitions.push_back({at->partition.partition, at->start, at->leader_epoch, at->lag,
                            at->status.code(),
                            at->status ? std::nullopt : message_of(at->status.error())});
    }
    if (first.status.code() == ErrorCode::TOPIC_AUTHORIZATION_FAILED ||
        access.shows(ResourceType::topic, first.partition.topic))
      topics.push_back({first.partition.topic, first.topic_id, partitions});
  }
  return topics;
}

void respond(CallPtr call, const Gathered::Groups& groups, const Access& access) {
  std::deque<std::vector<PartitionResponse>> partitions;
  std::deque<std::vector<TopicResponse>> topics;
  std::vector<GroupResponse> described;
  for (const auto& [id, gathered] : groups) {
    GroupResponse& group = described.emplace_back();
    group.group_id = id;
    group.error_code = gathered->code();
    if (gathered->ok()) {
      group.topics = topics.emplace_back(topics_of(**gathered, access, partitions));
    } else {
      group.error_message = message_of(gathered->error());
    }
  }
  DescribeShareGroupOffsetsResponse response;
  response.groups = described;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DescribeShareGroupOffsetsRequest> decoded,
            GroupCoordinator& groups, const Access& access) {
  std::vector<std::string_view> ids;
  std::map<std::string_view, const GroupRequest*> requests;
  for (const GroupRequest& group : decoded.request.groups) {
    if (requests.try_emplace(group.group_id, &group).second) ids.push_back(group.group_id);
  }
  const bool wants_lag = call->version() >= 1;
  const bool is_rejected = is_too_large(decoded.request);
  const auto ask = [&](const std::string& group, auto found) {
    if (!access.allows_group(group)) return found(Error{ErrorCode::GROUP_AUTHORIZATION_FAILED, ""});
    if (is_rejected) {
      return found(invalid_request("The request names more than " + std::to_string(kPartitionsMax) +
                                   " partitions. Ask for fewer at once."));
    }
    ShareOffsets denied;
    ShareOffsetsQuery query = query_of(*requests.at(group), access, denied);
    query.wants_lag = wants_lag;
    groups.describe_share_offsets(
        std::move(query),
        [rest = std::move(denied), then = std::move(found)](Result<ShareOffsets> read) mutable {
          if (read) read->insert(read->end(), rest.begin(), rest.end());
          then(std::move(read));
        });
  };
  Loop& loop = call->loop();
  auto done = [call = std::move(call), access](const Gathered::Groups& found) mutable {
    respond(std::move(call), found, access);
  };
  Gathered::gather(loop, ids, &bytes_in, std::move(done), ask);
}

}  // namespace
}  // namespace describe_share_group_offsets

void handle_describe_share_group_offsets(Services& services, CallPtr call) {
  run_handler(&describe_share_group_offsets::handle, services, std::move(call));
}

}  // namespace quokka
