#include "broker/link/source_groups.h"

#include <span>
#include "coord/link/topic_selection.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_fetch.h"

namespace quokka::links {
namespace {

// A source before Kafka 3.0 gets this many requests at once instead.
constexpr size_t kGroupsPerRequest = 200;

struct GroupReading {
  SourceClient& source;
  const NamePatterns* patterns;
  const std::set<std::string>& stable_topics;
  GroupsById& groups;
};
using GroupIds = std::span<const std::string>;

Status check_group(ErrorCode code, std::string_view group) {
  if (code == ErrorCode::NONE || code == ErrorCode::GROUP_ID_NOT_FOUND) return {};
  return source_error(code, "group " + std::string(group));
}

template <class Response>
Status take_commits(const GroupReading& reading, const std::string& group,
                    const Response& response) {
  Status status = check_group(response.error_code, group);
  for (const auto& topic : response.topics) {
    const std::string name(topic.name);
    for (const auto& each : topic.partitions) {
      if (status && (reading.stable_topics.empty() || reading.stable_topics.contains(name)))
        status = check_group(each.error_code, group);
      if (each.error_code == ErrorCode::NONE && each.committed_offset.value >= 0)
        reading.groups[group].offsets[{name, each.partition_index}] = {
            each.committed_offset.value, std::string(each.metadata.value_or(""))};
    }
  }
  return status;
}

// Before version 8, `ids` has one group.
Async<Status> fetch_commits(const GroupReading& reading, const HostPort& broker, GroupIds ids,
                            const Result<int16_t>& version) {
  std::vector<OffsetFetchRequest::OffsetFetchRequestGroup> groups;
  for (const std::string& id : ids) groups.push_back({id, std::nullopt, -1, std::nullopt});
  OffsetFetchRequest request;
  request.require_stable = *version >= 7 && !reading.stable_topics.empty();
  if (*version >= 8) {
    request.groups = groups;
  } else {
    request.group_id = ids.front();
    request.topics = std::nullopt;
  }
  const auto response = co_await reading.source.send<OffsetFetchResponse>(broker, request, version);
  if (!response) co_return response.error();
  if (*version < 8) co_return take_commits(reading, ids.front(), response->message);
  Status status;
  for (const auto& group : response->message.groups)
    if (Status taken = take_commits(reading, std::string(group.group_id), group); !taken)
      status = std::move(taken);
  co_return status;
}

Async<Status> read_commits(const GroupReading& reading, const HostPort& broker, GroupIds ids) {
  const Result<int16_t> version = co_await reading.source.prepare(broker, ApiKey::OFFSET_FETCH);
  if (!version) co_return version.error();
  const size_t count = *version >= 8 ? ids.size() : 1;
  std::vector<Async<Status>> requests;
  for (size_t at = 0; at < ids.size(); at += count)
    requests.push_back(fetch_commits(reading, broker, ids.subspan(at, count), version));
  co_return co_await first_error(requests);
}

Async<Status> read_starts(const GroupReading& reading, const HostPort& broker, GroupIds ids) {
  std::vector<DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup> groups;
  for (const std::string& id : ids) groups.push_back({id, std::nullopt});
  const DescribeShareGroupOffsetsRequest request{groups};
  const auto response =
      co_await reading.source.call<DescribeShareGroupOffsetsResponse>(broker, request);
  if (!response) co_return response.error();
  Status status;
  for (const auto& group : response->message.groups) {
    if (status) status = check_group(group.error_code, group.group_id);
    SourceGroup& found = reading.groups[std::string(group.group_id)];
    for (const auto& topic : group.topics) {
      for (const auto& each : topic.partitions) {
        if (status) status = check_group(each.error_code, group.group_id);
        if (each.error_code != ErrorCode::NONE || each.start_offset.value < 0) continue;
        const TopicPartition partition{std::string(topic.topic_name), each.partition_index};
        found.offsets[partition].offset = each.start_offset.value;
        if (each.lag == 0) found.finished.push_back(partition);
      }
    }
  }
  co_return status;
}

Async<Status> read_coordinator(const GroupReading& reading, HostPort broker) {
  const ListGroupsRequest request;
  const auto listed = co_await reading.source.call<ListGroupsResponse>(broker, request);
  if (!listed) co_return listed.error();
  if (listed->message.error_code != ErrorCode::NONE)
    co_return source_error(listed->message.error_code, "the list of groups");
  std::map<bool, std::vector<std::string>> ids;  // by whether they are share groups
  for (const auto& each : listed->message.groups) {
    if (reading.patterns != nullptr && !reading.patterns->matches(each.group_id)) continue;
    SourceGroup& group = reading.groups[std::string(each.group_id)];
    group.protocol_type = each.protocol_type;
    group.has_members =
        !each.group_state.empty() && each.group_state != "Empty" && each.group_state != "Dead";
    ids[group.is_share()].emplace_back(each.group_id);
  }
  Status status;
  for (const auto& kind : ids) {
    const auto read = kind.first ? read_starts : read_commits;
    for (GroupIds left = kind.second; !left.empty();) {
      const GroupIds some = left.first(std::min(left.size(), kGroupsPerRequest));
      left = left.subspan(some.size());
      const Status each = co_await read(reading, broker, some);
      if (each.code() == ErrorCode::REQUEST_TIMED_OUT) co_return each;
      if (status) status = each;
    }
  }
  co_return status;
}

}  // namespace

Async<Status> check_has_coordinator(SourceClient& source, const std::string& group) {
  FindCoordinatorRequest request;
  request.key = group;
  const auto response =
      co_await source.call<FindCoordinatorResponse>(source.responsive_broker(), request);
  if (!response) co_return response.error();
  const ErrorCode code = response->message.error_code;
  co_return code == ErrorCode::GROUP_AUTHORIZATION_FAILED ? Status() : check_group(code, group);
}

Async<SourceGroups> read_source_groups(SourceClient& source, const SourceCluster& cluster,
                                       const LinkOptions& options,
                                       const std::set<std::string>& stable_topics) {
  const Result<NamePatterns> patterns = NamePatterns::compile(options.groups, "--group");
  if (!patterns) co_return SourceGroups{{}, patterns.error()};
  SourceGroups found;
  const GroupReading reading{source, options.groups.empty() ? nullptr : &*patterns, stable_topics,
                             found.groups};
  std::vector<Async<Status>> coordinators;
  for (const auto& [id, address] : cluster.brokers)
    coordinators.push_back(read_coordinator(reading, address));
  found.status = co_await first_error(coordinators);
  co_return found;
}

}  // namespace quokka::links
