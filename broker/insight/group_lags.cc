#include "broker/insight/group_lags.h"

#include <algorithm>
#include <utility>

#include "broker/insight/ask_broker.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/list_groups.h"

namespace quokka {
namespace {

// Apache Kafka supports these versions since 3.0, except for ConsumerGroupDescribe (KIP-848).
constexpr int16_t kListGroups = 4, kDescribeGroups = 5, kConsumerGroupDescribe = 0,
                  kOffsetFetch = 8, kOffsetFetchOfOneGroup = 7;

}  // namespace

void GroupLags::look(Ports ports, const std::vector<BrokerId>& coordinators, Duration patience,
                     Done done) {
  const auto self = std::make_shared<GroupLags>(ports, patience, std::move(done));
  const auto gathering = Gathering::begin(ports.loop, [self] {
    UnreadRecords::look(
        self->ports_, std::move(self->positions_), self->patience_,
        [self](const std::vector<ReadPosition>& positions) { self->finish(positions); });
  });
  for (const BrokerId each : coordinators) self->list_groups(each, gathering);
  gathering->all_are_asked();
}

// `take` is not called if the request fails.
template <class Response, class Request>
void GroupLags::ask(BrokerId broker, const Request& request, int16_t version, Gathering& gathering,
                    Function<void(const Response&)> take) {
  ask_broker<Response>(ports_.links, broker, request, version, patience_, gathering,
                       [self = shared_from_this(),
                        take = std::move(take)](const Result<Answer<Response>>& answer) mutable {
                         if (answer) take(answer->message);
                       });
}

// --- Groups and their offsets

void GroupLags::list_groups(BrokerId coordinator, const std::shared_ptr<Gathering>& gathering) {
  ask<ListGroupsResponse>(coordinator, ListGroupsRequest(), kListGroups, *gathering,
                          [this, coordinator, gathering](const ListGroupsResponse& response) {
                            std::vector<std::string> names;
                            for (const auto& each : response.groups)
                              names.emplace_back(each.group_id);
                            std::ranges::sort(names);
                            names.resize(std::min(names.size(), kGroupsMax));
                            for (const std::string& name : names)
                              groups_[name] = GroupLag{name, "", "", 0, coordinator, {}};
                            for (size_t at = 0; at < names.size(); at += kGroupsAtOnce) {
                              const auto first = names.begin() + static_cast<std::ptrdiff_t>(at);
                              const std::vector<std::string> some(
                                  first, first + static_cast<std::ptrdiff_t>(
                                                     std::min(kGroupsAtOnce, names.size() - at)));
                              describe(coordinator, some, gathering);
                              fetch_offsets(coordinator, some, *gathering);
                            }
                          });
}

void GroupLags::describe(BrokerId coordinator, const std::vector<std::string>& names,
                         const std::shared_ptr<Gathering>& gathering) {
  std::vector<std::string_view> ids(names.begin(), names.end());
  DescribeGroupsRequest request;
  request.groups = ids;
  ask<DescribeGroupsResponse>(
      coordinator, request, kDescribeGroups, *gathering,
      [this, coordinator, gathering](const DescribeGroupsResponse& response) {
        for (const auto& each : response.groups) {
          const auto found = groups_.find(each.group_id);
          if (found == groups_.end()) continue;
          GroupLag& group = found->second;
          group.state = each.group_state;
          group.protocol = each.protocol_data;
          group.members = each.members.size();
          // DescribeGroups reports a group of the consumer protocol as Dead. Such a group needs
          // ConsumerGroupDescribe.
          if (each.group_state == "Dead")
            describe_consumer_group(coordinator, group.group, *gathering);
        }
      });
}

void GroupLags::describe_consumer_group(BrokerId coordinator, const std::string& name,
                                        Gathering& gathering) {
  const std::vector<std::string_view> ids{name};
  ConsumerGroupDescribeRequest request;
  request.group_ids = ids;
  ask<ConsumerGroupDescribeResponse>(
      coordinator, request, kConsumerGroupDescribe, gathering,
      [this](const ConsumerGroupDescribeResponse& response) {
        for (const auto& each : response.groups) {
          const auto found = groups_.find(each.group_id);
          if (found == groups_.end() || each.error_code != ErrorCode::NONE) continue;
          found->second.state = each.group_state;
          found->second.protocol = each.assignor_name;
          found->second.members = each.members.size();
        }
      });
}

template <class Topics>
void GroupLags::take_offsets(std::string_view group, const Topics& topics) {
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::NONE || partition.committed_offset.value < 0) continue;
      positions_.push_back({std::string(group),
                            {std::string(topic.name), partition.partition_index},
                            partition.committed_offset,
                            {},
                            {},
                            {}});
    }
  }
}

// Kafka 2 cannot fetch the offsets of several groups with one request.
void GroupLags::fetch_offsets_of_one(BrokerId coordinator, const std::string& name,
                                     Gathering& gathering) {
  OffsetFetchRequest request;
  request.group_id = name;
  request.topics = std::nullopt;  // all topics
  ask<OffsetFetchResponse>(
      coordinator, request, kOffsetFetchOfOneGroup, gathering,
      [this, name](const OffsetFetchResponse& response) { take_offsets(name, response.topics); });
}

void GroupLags::fetch_offsets(BrokerId coordinator, const std::vector<std::string>& names,
                              Gathering& gathering) {
  if (ports_.links.may_reach_kafka2()) {
    for (const std::string& name : names) fetch_offsets_of_one(coordinator, name, gathering);
    return;
  }
  std::vector<OffsetFetchRequest::OffsetFetchRequestGroup> groups;
  for (const std::string& name : names) {
    auto& group = groups.emplace_back();
    group.group_id = name;
    group.topics = std::nullopt;  // all topics
  }
  OffsetFetchRequest request;
  request.groups = groups;
  ask<OffsetFetchResponse>(coordinator, request, kOffsetFetch, gathering,
                           [this](const OffsetFetchResponse& response) {
                             for (const auto& group : response.groups)
                               take_offsets(group.group_id, group.topics);
                           });
}

void GroupLags::finish(const std::vector<ReadPosition>& positions) {
  // The positions are sorted by partition, so the topics of each group arrive in order.
  for (const ReadPosition& position : positions) {
    const auto found = groups_.find(position.group);
    if (found == groups_.end()) continue;
    std::vector<TopicLag>& topics = found->second.topics;
    if (topics.empty() || topics.back().topic != position.partition.topic)
      topics.push_back({position.partition.topic, 0, 0});
    TopicLag& topic = topics.back();
    if (!position.end || !topic.records) {
      topic.records = std::nullopt;
    } else {
      *topic.records += std::max<int64_t>(*position.end - position.committed, 0);
    }
    if (!position.seconds || !topic.seconds) {
      topic.seconds = std::nullopt;
    } else {
      topic.seconds = std::max(*topic.seconds, *position.seconds);
    }
  }
  std::vector<GroupLag> all;
  all.reserve(groups_.size());
  for (auto& [name, group] : groups_) all.push_back(std::move(group));
  done_(std::move(all));
}

}  // namespace quokka
