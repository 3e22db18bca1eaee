// DescribeTopicPartitions (key 75), version 0: describes the named topics, or all topics if the
// request names none, in pages (KIP-966). Any broker responds from its view, and creates no topic.
//
// Topics come in the order of their names. A page has at most as many partitions as the request and
// max.request.partition.size.limit allow, but at least one. The cursor names the first partition of
// the next page. A partition whose leader the client cannot reach has the leader -1 and no error.
// The lists of eligible leader replicas are never null, because the Java client fails on null.
#include "protocol/messages/describe_topic_partitions.h"

#include <algorithm>
#include <deque>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/authorized_operations.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/topic_name.h"

namespace quokka {

namespace describe_topic_partitions {
namespace {

using Request = DescribeTopicPartitionsRequest;
using Topic = DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;
using Partition = Topic::DescribeTopicPartitionsResponsePartition;

// Builds one response, which borrows from the view and from the names that it is given.
class Page {
 public:
  Page(const ClusterView& view, std::string_view listener, size_t partitions_max)
      : view_(view), listener_(listener), room_(partitions_max) {}

  // Adds the partitions from `first` on. Returns false if the page is complete.
  bool add(std::string_view name, PartitionIndex first, const Access& access) {
    if (room_ == 0) return end_before(name, first);
    const TopicView* known = view_.topic(name);
    Topic& topic = topics_.emplace_back();
    topic.name = name;
    topic.is_internal = is_internal_topic(name);
    topic.topic_authorized_operations =
        access.operations(kTopicOperations, ResourceType::topic, name);
    if (known == nullptr) {
      topic.error_code = is_valid_topic_name(name) ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
                                                   : ErrorCode::INVALID_TOPIC_EXCEPTION;
      return true;
    }
    topic.topic_id = known->id;
    std::vector<Partition>& partitions = partitions_.emplace_back();
    auto next = std::partition_point(known->partitions.begin(), known->partitions.end(),
                                     [&](const PartitionView& each) { return each.index < first; });
    for (; next != known->partitions.end() && room_ > 0; ++next, --room_)
      partitions.push_back(partition_of(*next));
    topic.partitions = partitions;
    return next == known->partitions.end() || end_before(name, next->index);
  }

  void add_error(std::string_view name, ErrorCode error) {
    Topic& topic = topics_.emplace_back();
    topic.name = name;
    topic.error_code = error;
  }

  void send(CallPtr call) {
    response_.topics = topics_;
    reply(std::move(call), response_);
  }

 private:
  bool end_before(std::string_view topic, PartitionIndex partition) {
    response_.next_cursor = {topic, partition};
    return false;
  }

  Partition partition_of(const PartitionView& from) const {
    Partition partition;
    partition.partition_index = from.index;
    partition.leader_id = view_.endpoint(from.leader, listener_) ? from.leader : kNoLeader;
    partition.leader_epoch = from.leader_epoch;
    partition.replica_nodes = from.replicas;
    partition.isr_nodes = from.isr;
    partition.eligible_leader_replicas.emplace(from.eligibility.eligible);
    partition.last_known_elr.emplace(from.eligibility.last_known);
    partition.offline_replicas = from.offline_replicas;
    return partition;
  }

  const ClusterView& view_;
  const std::string_view listener_;
  size_t room_;
  std::vector<Topic> topics_;
  std::deque<std::vector<Partition>> partitions_;
  DescribeTopicPartitionsResponse response_;
};

// Returns the distinct names from the cursor on, in ascending order.
std::vector<std::string_view> remaining_names(const Request& request, const ClusterView& view) {
  std::vector<std::string_view> names;
  const auto add = [&](const auto& topic) {
    if (!request.cursor || topic.name >= request.cursor->topic_name) names.push_back(topic.name);
  };
  if (request.topics.empty()) view.for_each_topic(add);
  for (const auto& topic : request.topics) add(topic);
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

bool has_valid_cursor(const Request& request, const std::vector<std::string_view>& names) {
  if (!request.cursor) return true;
  if (request.cursor->partition_index.value < 0) return false;
  return request.topics.empty() || (!names.empty() && names.front() == request.cursor->topic_name);
}

void handle(CallPtr call, Decoded<Request> decoded, const Configuration& configuration,
            ViewHolder& views, const Access& access) {
  const Request& request = decoded.request;
  const ClusterViewPtr view = views.get();
  const int32_t limit = std::min(request.response_partition_limit,
                                 configuration.get()->config.max_request_partition_size_limit);
  Page page(*view, call->peer().listener, static_cast<size_t>(std::max(limit, 1)));
  const std::vector<std::string_view> names = remaining_names(request, *view);
  if (!has_valid_cursor(request, names)) {
    for (const auto& topic : request.topics) page.add_error(topic.name, ErrorCode::INVALID_REQUEST);
    return page.send(std::move(call));
  }

  const bool is_listing = request.topics.empty();
  std::vector<std::string_view> denied;
  bool has_room = true;
  for (const std::string_view name : names) {
    if (is_listing && !has_room) break;
    if (is_listing ? access.shows(ResourceType::topic, name) : access.allows_topic(name)) {
      const bool resumes = request.cursor && name == request.cursor->topic_name;
      const PartitionIndex first = resumes ? request.cursor->partition_index : PartitionIndex(0);
      has_room = has_room && page.add(name, first, access);
    } else if (!is_listing) {
      denied.push_back(name);
    }
  }
  for (const std::string_view name : denied)
    page.add_error(name, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  page.send(std::move(call));
}

}  // namespace
}  // namespace describe_topic_partitions

void handle_describe_topic_partitions(Services& services, CallPtr call) {
  run_handler(&describe_topic_partitions::handle, services, std::move(call));
}

}  // namespace quokka
