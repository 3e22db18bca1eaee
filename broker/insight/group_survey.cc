#include "broker/insight/group_survey.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "broker/insight/group_placement.h"
#include "coord/causes/suspect_causes.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/share_group_describe.h"
#include "protocol/records/stored/consumer_protocol.h"
#include "protocol/records/stored/versioned.h"

namespace quokka {
namespace {

// Apache Kafka supports these versions since 3.0, except for ConsumerGroupDescribe (KIP-848).
constexpr int16_t kListGroups = 4, kDescribeGroups = 5, kConsumerGroupDescribe = 0,
                  kOffsetFetch = 8, kOffsetFetchOfOneGroup = 7;
// These go only to a coordinator that lists a share group.
constexpr int16_t kShareGroupDescribe = 1, kDescribeShareGroupOffsets = 1;

std::string coordinator_text(BrokerId broker, const std::string& predicate) {
  return "Broker " + std::to_string(broker.value) + ", a group coordinator, " + predicate + ".";
}

std::string silent_coordinator_text(BrokerId broker) {
  return coordinator_text(broker, "does not respond");
}

std::string late_offsets_text(BrokerId broker) {
  return coordinator_text(
      broker, "does not report committed offsets in time. Commits may be waiting for a replica");
}

std::string late_share_offsets_text(BrokerId broker) {
  return coordinator_text(broker,
                          "does not report the backlog in time. It may be waiting for a partition "
                          "leader or for __share_group_state");
}

std::string coordinator_error_text(BrokerId broker, ErrorCode error) {
  switch (error) {
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS:
      return coordinator_text(broker, "is still loading groups");
    case ErrorCode::NOT_COORDINATOR:
      return "The group is moving to another coordinator.";
    case ErrorCode::GROUP_AUTHORIZATION_FAILED:
      return "The brokers' principal lacks the permission Describe on the group.";
    case ErrorCode::UNSUPPORTED_VERSION:
      return coordinator_text(broker, "does not offer this type of group now");
    default:
      return coordinator_text(broker, "responds with " + std::string(name(error)));
  }
}

template <class Member>
GroupSnapshot::Member surveyed_member(const Member& member,
                                      std::optional<std::string_view> instance_id) {
  return {std::string(member.member_id),
          std::optional<std::string>(instance_id),
          std::string(member.client_id),
          std::string(member.client_host),
          {}};
}

void take_classic_group(const DescribeGroupsResponse::DescribedGroup& described,
                        GroupSnapshot& group) {
  group.state = described.group_state;
  group.protocol = described.protocol_data;
  for (const auto& each : described.members) {
    auto& member = group.members.emplace_back(surveyed_member(each, each.group_instance_id));
    // Other groups, such as those of Kafka Connect, have assignments in other formats.
    if (described.protocol_type != "consumer" || each.member_assignment.empty()) continue;
    Arena arena = Arena::for_frame(each.member_assignment.size());
    const auto read = read_versioned<ConsumerProtocolAssignment>(each.member_assignment, arena);
    if (!read) continue;
    for (const auto& topic : read->assigned_partitions)
      member.assignment[std::string(topic.topic)].assign(topic.partitions.begin(),
                                                         topic.partitions.end());
  }
}

void take_consumer_group(const ConsumerGroupDescribeResponse::DescribedGroup& described,
                         GroupSnapshot& group) {
  group.state = described.group_state;
  group.protocol = described.assignor_name;
  group.is_consumer_protocol = true;
  for (const auto& each : described.members) {
    auto& member = group.members.emplace_back(surveyed_member(each, each.instance_id));
    for (const auto& topic : each.assignment.topic_partitions)
      member.assignment[std::string(topic.topic_name)].assign(topic.partitions.begin(),
                                                              topic.partitions.end());
  }
}

void take_share_group(const ShareGroupDescribeResponse::DescribedGroup& described,
                      GroupSnapshot& group) {
  group.state = described.group_state;
  group.protocol = described.assignor_name;
  for (const auto& each : described.members) {
    auto& member = group.members.emplace_back(surveyed_member(each, std::nullopt));
    for (const std::string_view topic : each.subscribed_topic_names)
      group.share->subscribed_topics.emplace(topic);
    for (const auto& topic : each.assignment.topic_partitions)
      member.assignment[std::string(topic.topic_name)].assign(topic.partitions.begin(),
                                                              topic.partitions.end());
  }
}

void take_share_offsets(
    const DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup& described,
    GroupSnapshot& group) {
  for (const auto& topic : described.topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) continue;
      const TopicPartition partition{std::string(topic.topic_name), each.partition_index};
      std::optional<int64_t>& backlog = group.share->backlogs[partition];
      if (each.error_code != ErrorCode::NONE) {
        group.failure = "The backlog of " + partition.str() + " cannot be read (" +
                        std::string(name(each.error_code)) + ").";
      } else if (each.start_offset.value >= 0) {
        group.commits[partition] = each.start_offset;
        if (each.lag >= 0) backlog = each.lag;
      }
    }
  }
}

}  // namespace

GroupSurvey::GroupSurvey(Ports ports, Selection selection, Duration patience, Done done)
    : ports_(ports),
      view_(ports.view.get()),
      selection_(std::move(selection)),
      patience_(patience),
      done_(std::move(done)) {}

void GroupSurvey::look(Ports ports, Selection selection, Duration patience, Done done) {
  std::make_shared<GroupSurvey>(ports, std::move(selection), patience, std::move(done))->list_all();
}

// Sends a request about the groups in `names` to their coordinator. If it fails, the reason is
// stored in the `failure` field of each group, and `take` is not called.
template <class Response, class Request>
void GroupSurvey::ask(BrokerId broker, const Request& request, int16_t version, const Names& names,
                      Gathering& gathering, Function<void(const Response&)> take) {
  constexpr bool kIsOffsetFetch = std::is_same_v<Request, OffsetFetchRequest>;
  constexpr bool kIsShareOffsets = std::is_same_v<Request, DescribeShareGroupOffsetsRequest>;
  auto on_response = [self = shared_from_this(), broker, names,
                      take = std::move(take)](const Result<Answer<Response>>& answer) mutable {
    if (answer) return take(answer->message);
    const std::string failure = kIsShareOffsets  ? late_share_offsets_text(broker)
                                : kIsOffsetFetch ? late_offsets_text(broker)
                                                 : silent_coordinator_text(broker);
    for (const std::string& each : names) self->groups_.at(each).snapshot.failure = failure;
  };
  BrokerClient& client = kIsShareOffsets  ? ports_.share_offset_client
                         : kIsOffsetFetch ? ports_.offset_fetch_client
                                          : ports_.client;
  client.send<Response>(broker, request, {version, patience_}, gathering, std::move(on_response));
}

GroupSnapshot* GroupSurvey::accept(std::string_view group, ErrorCode error) {
  const auto found = groups_.find(group);
  if (found == groups_.end()) return nullptr;
  GroupSnapshot& snapshot = found->second.snapshot;
  if (error == ErrorCode::NONE) return &snapshot;
  snapshot.failure = coordinator_error_text(snapshot.coordinator, error);
  if (error == ErrorCode::GROUP_AUTHORIZATION_FAILED) found->second.is_denied = true;
  return nullptr;
}

bool GroupSurvey::is_selected(std::string_view group) const {
  if (selection_.group && *selection_.group != group) return false;
  const PartitionView* partition = offsets_partition_of(*view_, group);
  return partition != nullptr && selection_.partitions.contains(partition->index);
}

// --- The names of the groups

void GroupSurvey::list_all() {
  if (view_->brokers().empty())
    findings_.incomplete_reason = "This broker has not received the cluster metadata yet.";
  std::set<BrokerId> brokers;
  for (const PartitionIndex index : selection_.partitions) {
    const PartitionView* partition = view_->partition(kGroupMetadataTopic, index);
    if (partition == nullptr) continue;
    if (view_->is_live(partition->leader))
      brokers.insert(partition->leader);
    else
      findings_.incomplete_reason = no_coordinator_text(*partition);
    if (!selection_.doubts_leaders) continue;
    for (const BrokerId each : partition->replicas)
      if (view_->is_live(each)) brokers.insert(each);
  }
  const auto gathering = Gathering::begin(ports_.loop, [self = shared_from_this()] {
    self->add_remembered();
    self->describe_all();
  });
  for (const BrokerId each : brokers) list_groups(each, *gathering);
  gathering->all_are_asked();
}

void GroupSurvey::list_groups(BrokerId broker, Gathering& gathering) {
  const auto take = [this, broker](const Result<Answer<ListGroupsResponse>>& answer) {
    if (!answer) {
      findings_.silent.insert(broker);
      findings_.incomplete_reason = silent_coordinator_text(broker);
      return;
    }
    // A coordinator that is loading lists the groups that it has loaded so far.
    if (answer->message.error_code != ErrorCode::NONE)
      findings_.incomplete_reason = coordinator_error_text(broker, answer->message.error_code);
    Names names;
    std::set<std::string_view> share_groups;
    for (const auto& each : answer->message.groups) {
      if (is_selected(each.group_id)) names.emplace_back(each.group_id);
      if (each.protocol_type == "share") share_groups.insert(each.group_id);
    }
    take_listing(broker, std::move(names), share_groups);
  };
  if (!is_worth_asking(*view_, broker))
    return take(Error{ErrorCode::BROKER_NOT_AVAILABLE, "it is suspected"});
  ports_.client.send<ListGroupsResponse>(broker, ListGroupsRequest(), {kListGroups, patience_},
                                         gathering, take);
}

void GroupSurvey::take_listing(BrokerId broker, Names names,
                               const std::set<std::string_view>& share_groups) {
  std::ranges::sort(names);
  if (names.size() > kGroupsMax) {
    findings_.incomplete_reason =
        coordinator_text(broker, "has " + std::to_string(names.size()) + " groups, and only " +
                                     std::to_string(kGroupsMax) + " of them are shown");
    omitted_.insert(names.begin() + kGroupsMax, names.end());
    names.resize(kGroupsMax);
  }
  for (const std::string& name : names) {
    Surveyed& group = groups_[name];
    // While a group moves, two brokers may list it.
    const bool is_leader = offsets_partition_of(*view_, name)->leader == broker;
    if (group.is_listed && is_leader == selection_.doubts_leaders) continue;
    group.is_listed = true;
    group.is_listed_as_share = share_groups.contains(name);
    group.snapshot.group = name;
    group.snapshot.coordinator = broker;
  }
}

// A group that no broker lists may be on its way to another coordinator, so it is asked for too.
void GroupSurvey::add_remembered() {
  for (const std::string& name : ports_.memory.group_names()) {
    if (!is_selected(name) || groups_.contains(name) || omitted_.contains(name)) continue;
    const PartitionView& partition = *offsets_partition_of(*view_, name);
    GroupSnapshot& group = groups_[name].snapshot;
    group.group = name;
    if (!view_->is_live(partition.leader)) {
      group.failure = no_coordinator_text(partition);
      continue;
    }
    group.coordinator = partition.leader;
    if (findings_.silent.contains(partition.leader))
      group.failure = silent_coordinator_text(partition.leader);
  }
}

// --- Their members and offsets

void GroupSurvey::describe_all() {
  std::map<BrokerId, std::vector<Names>> batches;
  for (const auto& [name, group] : groups_) {
    if (!group.snapshot.failure.empty()) continue;
    std::vector<Names>& own = batches[group.snapshot.coordinator];
    if (own.empty() || own.back().size() == kGroupsAtOnce) own.emplace_back();
    own.back().push_back(name);
  }
  const auto gathering =
      Gathering::begin(ports_.loop, [self = shared_from_this()] { self->finish(); });
  for (const auto& [coordinator, own] : batches) {
    for (const Names& names : own) {
      describe(coordinator, names, gathering);
      Names committing = names;
      std::erase_if(committing, [this](const std::string& each) {
        return groups_.at(each).is_listed_as_share;
      });
      if (!committing.empty()) fetch_offsets(coordinator, committing, *gathering);
    }
  }
  gathering->all_are_asked();
}

void GroupSurvey::describe(BrokerId coordinator, const Names& names,
                           const std::shared_ptr<Gathering>& gathering) {
  const std::vector<std::string_view> ids(names.begin(), names.end());
  DescribeGroupsRequest request;
  request.groups = ids;
  request.include_rebalances = selection_.group.has_value();
  const auto take = [this, coordinator, gathering](const DescribeGroupsResponse& response) {
    Names dead, shares;
    for (const auto& each : response.groups) {
      GroupSnapshot* group = accept(each.group_id, each.error_code);
      if (group == nullptr) continue;
      take_classic_group(each, *group);
      if (response.reports_rebalances || !each.rebalances.empty()) group->rebalances.emplace();
      for (const auto& rebalance : each.rebalances)
        group->rebalances->push_back({WallTime{rebalance.began_ms}, std::string(rebalance.reason)});
      // DescribeGroups reports a share group or a group of the consumer protocol as Dead. Only
      // listed groups are asked for again, because Kafka brokers may close the connection at that
      // request.
      const Surveyed& surveyed = groups_.at(group->group);
      if (each.group_state == "Dead" && surveyed.is_listed)
        (surveyed.is_listed_as_share ? shares : dead).push_back(group->group);
    }
    if (!shares.empty()) describe_share_groups(coordinator, shares, *gathering);
    if (!dead.empty()) describe_consumer_groups(coordinator, dead, *gathering);
  };
  ask<DescribeGroupsResponse>(coordinator, request, kDescribeGroups, names, *gathering, take);
}

void GroupSurvey::describe_consumer_groups(BrokerId coordinator, const Names& names,
                                           Gathering& gathering) {
  const std::vector<std::string_view> ids(names.begin(), names.end());
  ConsumerGroupDescribeRequest request;
  request.group_ids = ids;
  ask<ConsumerGroupDescribeResponse>(
      coordinator, request, kConsumerGroupDescribe, names, gathering,
      [this](const ConsumerGroupDescribeResponse& response) {
        for (const auto& each : response.groups) {
          if (each.error_code == ErrorCode::GROUP_ID_NOT_FOUND) continue;
          if (GroupSnapshot* group = accept(each.group_id, each.error_code))
            take_consumer_group(each, *group);
        }
      });
}

void GroupSurvey::describe_share_groups(BrokerId coordinator, const Names& names,
                                        Gathering& gathering) {
  for (const std::string& name : names) groups_.at(name).snapshot.share.emplace();
  const std::vector<std::string_view> ids(names.begin(), names.end());
  ShareGroupDescribeRequest request;
  request.group_ids = ids;
  const auto take = [this](const ShareGroupDescribeResponse& response) {
    for (const auto& each : response.groups) {
      if (each.error_code == ErrorCode::GROUP_ID_NOT_FOUND) continue;
      GroupSnapshot* group = accept(each.group_id, each.error_code);
      if (group != nullptr && group->share) take_share_group(each, *group);
    }
  };
  ask<ShareGroupDescribeResponse>(coordinator, request, kShareGroupDescribe, names, gathering,
                                  take);
  fetch_share_offsets(coordinator, names, gathering);
}

void GroupSurvey::fetch_share_offsets(BrokerId coordinator, const Names& names,
                                      Gathering& gathering) {
  std::vector<DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup> groups;
  for (const std::string& name : names) groups.push_back({name, std::nullopt});  // all topics
  DescribeShareGroupOffsetsRequest request;
  request.groups = groups;
  const auto take = [this](const DescribeShareGroupOffsetsResponse& response) {
    for (const auto& each : response.groups) {
      if (each.error_code == ErrorCode::GROUP_ID_NOT_FOUND) continue;
      GroupSnapshot* group = accept(each.group_id, each.error_code);
      if (group != nullptr && group->share) take_share_offsets(each, *group);
    }
  };
  ask<DescribeShareGroupOffsetsResponse>(coordinator, request, kDescribeShareGroupOffsets, names,
                                         gathering, take);
}

template <class Answered>
void GroupSurvey::take_offsets(std::string_view group, const Answered& answered) {
  GroupSnapshot* snapshot = accept(group, answered.error_code);
  if (snapshot == nullptr) return;
  for (const auto& topic : answered.topics)
    for (const auto& each : topic.partitions)
      if (accept(group, each.error_code) != nullptr && each.committed_offset.value >= 0)
        snapshot->commits[{std::string(topic.name), each.partition_index}] = each.committed_offset;
}

void GroupSurvey::fetch_offsets(BrokerId coordinator, const Names& names, Gathering& gathering) {
  OffsetFetchRequest request;
  // Kafka 2 cannot fetch the offsets of several groups with one request.
  if (ports_.client.settings().may_reach_kafka2) {
    request.topics = std::nullopt;  // all topics
    for (const std::string& name : names) {
      request.group_id = name;
      ask<OffsetFetchResponse>(
          coordinator, request, kOffsetFetchOfOneGroup, {name}, gathering,
          [this, name](const OffsetFetchResponse& response) { take_offsets(name, response); });
    }
    return;
  }
  std::vector<OffsetFetchRequest::OffsetFetchRequestGroup> groups;
  for (const std::string& name : names) {
    auto& group = groups.emplace_back();
    group.group_id = name;
    group.topics = std::nullopt;  // all topics
  }
  request.groups = groups;
  ask<OffsetFetchResponse>(coordinator, request, kOffsetFetch, names, gathering,
                           [this](const OffsetFetchResponse& response) {
                             for (const auto& group : response.groups)
                               take_offsets(group.group_id, group);
                           });
}

void GroupSurvey::finish() {
  for (auto& [name, group] : groups_) {
    GroupSnapshot& snapshot = group.snapshot;
    const bool is_gone =
        snapshot.failure.empty() && snapshot.state == "Dead" && snapshot.commits.empty();
    // Asking again for a group that an ACL now hides would log a denial each time.
    if (is_gone || (group.is_denied && !group.is_listed)) {
      ports_.memory.forget_group(name);
      continue;
    }
    if (snapshot.state == "Dead") snapshot.state = kUnknownGroupState;
    ports_.memory.complete_group(snapshot, ports_.loop.now());
    findings_.groups.push_back(std::move(snapshot));
  }
  done_(std::move(findings_));
}

}  // namespace quokka
