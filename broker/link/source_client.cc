#include "broker/link/source_client.h"

#include <fmt/core.h>

#include <utility>

#include "broker/link/source_credentials.h"
#include "protocol/base/topic_name.h"
#include "protocol/client/by_topic.h"
#include "protocol/messages/api_table.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/metadata.h"

namespace quokka::links {
namespace {

constexpr Duration kConnectTimeout = Duration::seconds(5);
constexpr Duration kNextBrokerDelay = Duration::seconds(1);
constexpr size_t kAskedBrokersMax = 8, kRequestsWaitingMax = 200'000;

Result<SourceCluster> cluster_of(const MetadataResponse& response, const HostPort& asked) {
  if (response.brokers.empty())
    return Error{ErrorCode::BROKER_NOT_AVAILABLE,
                 "The source's broker " + asked.str() + " does not know its cluster yet."};
  SourceCluster cluster{.id = std::string(response.cluster_id.value_or("")),
                        .operations = response.cluster_authorized_operations};
  for (const auto& broker : response.brokers)
    cluster.brokers[broker.node_id] = {std::string(broker.host),
                                       static_cast<uint16_t>(broker.port)};
  for (const auto& topic : response.topics) {
    if (topic.name == kGroupMetadataTopic)
      cluster.lacks_coordinator = std::ranges::any_of(
          topic.partitions, [](const auto& each) { return each.leader_id.value < 0; });
    if (topic.is_internal || !topic.name) continue;
    SourceTopic& added = cluster.topics[std::string(*topic.name)];
    added = {topic.error_code, topic.topic_id};
    added.operations = topic.topic_authorized_operations;
    added.leaders.resize(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      const auto index = static_cast<size_t>(partition.partition_index.value);
      if (index >= added.leaders.size()) continue;  // The topic is being created.
      added.leaders[index] = {partition.leader_id, partition.leader_epoch};
      added.replication_factor = static_cast<int32_t>(partition.replica_nodes.size());
    }
  }
  return cluster;
}

ListedOffsets offsets_in(const Result<Answer<ListOffsetsResponse>>& response,
                         const LeaderEpochsByPartition& asked, bool is_by_time) {
  ListedOffsets offsets;
  if (response) {
    for (const auto& topic : response->message.topics) {
      for (const auto& each : topic.partitions) {
        const TopicPartition partition{std::string(topic.name), each.partition_index};
        if (each.error_code != ErrorCode::NONE)
          offsets.emplace(partition, source_error(each.error_code, "partition " + partition.str()));
        else if (each.offset.value >= 0)
          offsets.emplace(partition, each.offset);
        else if (is_by_time)
          offsets.emplace(partition, Offset(INT64_MAX));  // All records are older.
      }
    }
  }
  for (const auto& [partition, epoch] : asked)
    if (!offsets.contains(partition))
      offsets.emplace(partition, response ? source_error(ErrorCode::OFFSET_NOT_AVAILABLE,
                                                         "partition " + partition.str())
                                          : response.error());
  return offsets;
}

}  // namespace

Result<int16_t> common_version(const ApiVersionsResponse& offered, ApiKey api) {
  static const std::map<ApiKey, std::pair<int16_t, int16_t>> ranges = {
      {ApiKey::METADATA, {4, 10}},        {ApiKey::FETCH, {4, 13}},
      {ApiKey::LIST_OFFSETS, {2, 5}},     {ApiKey::DESCRIBE_CONFIGS, {1, 2}},
      {ApiKey::LIST_GROUPS, {0, 4}},      {ApiKey::OFFSET_FETCH, {2, 8}},
      {ApiKey::DESCRIBE_ACLS, {1, 2}},    {ApiKey::FIND_COORDINATOR, {0, 2}},
      {ApiKey::DESCRIBE_CLUSTER, {0, 0}}, {ApiKey::DESCRIBE_SHARE_GROUP_OFFSETS, {0, 1}}};
  const auto [lowest, highest] = ranges.at(api);
  const auto key = static_cast<int16_t>(api);
  for (const auto& each : offered.api_keys)
    if (each.api_key == key && each.min_version <= highest && each.max_version >= lowest)
      return std::min(highest, each.max_version);
  return Error{ErrorCode::UNSUPPORTED_VERSION,
               fmt::format("The source offers none of the versions {} to {} of the {} API.", lowest,
                           highest, api_entry(key)->name)};
}

SourceClient::SourceClient(NodeContext& context, Loop& loop, const Link& link, Duration timeout)
    : context_(context),
      settings_{link.name, link.state, link.options, link.source_cluster_id, link.security},
      timeout_(timeout),
      scope_(loop) {}

bool SourceClient::serves(const Link& link) const {
  return link.options.source_servers == settings_.options.source_servers &&
         link.security == settings_.security &&
         link.source_cluster_id == settings_.source_cluster_id;
}

Error SourceClient::unreachable(const Error& cause) {
  const bool is_rejected = is_authentication_error(cause);
  return {cause.code,
          (is_rejected ? "Cannot authenticate to the source: " : "Cannot reach the source: ") +
              cause.message + (cause.message.ends_with('.') ? "" : "."),
          cause.authentication};
}

std::unique_ptr<ClientConnection> SourceClient::open_connection(const HostPort& broker,
                                                                Duration timeout) {
  ClientSettings settings{broker.host, broker.port, "quokka-link-" + settings_.name};
  settings.connect_timeout = kConnectTimeout;
  settings.request_timeout = timeout;
  settings.requests_waiting_max = kRequestsWaitingMax;
  return std::make_unique<ClientConnection>(loop(), *streams_, std::move(settings));
}

SourceClient::SourcePeer& SourceClient::peer_at(const HostPort& broker) {
  SourcePeer& peer = peers_[broker.str()];
  if (!peer.connection) peer.connection = open_connection(broker, timeout_);
  return peer;
}

Async<Result<int16_t>> SourceClient::prepare(HostPort broker, ApiKey api) {
  const Duration throttled = peer_at(broker).throttled_until - loop().now();
  if (throttled > Duration()) co_await pause_for(loop(), throttled);
  // Another release may respond on a new connection.
  if (!peer_at(broker).connection->connected()) peer_at(broker).versions.reset();
  if (const auto& known = peer_at(broker).versions) co_return common_version(known->message, api);
  const ApiVersionsRequest request;
  const Result<int16_t> first = int16_t{0};
  auto offered = co_await send<ApiVersionsResponse>(broker, request, first);
  if (!offered) co_return offered.error();
  if (offered->message.error_code != ErrorCode::NONE)
    co_return source_error(offered->message.error_code, "its API versions");
  co_return common_version(peer_at(broker).versions.emplace(*std::move(offered)).message, api);
}

// The brokers take turns, so that one with stale metadata does not mislead the link for long.
std::vector<HostPort> SourceClient::brokers_to_ask() {
  std::erase_if(peers_, [](const auto& each) {
    return !each.second.connection->connected() && each.second.connection->unanswered() == 0;
  });
  std::vector<HostPort> brokers;
  const auto add_some = [&](const std::vector<HostPort>& from) {
    for (size_t i = 0; i < std::min(from.size(), kAskedBrokersMax); ++i)
      if (const HostPort& next = from[(searches_ + i) % from.size()];
          std::ranges::count(brokers, next) == 0)
        brokers.push_back(next);
  };
  add_some(known_brokers_);
  const Result<std::vector<HostPort>> bootstrap = parse_servers(settings_.options.source_servers);
  if (bootstrap) add_some(*bootstrap);
  ++searches_;
  return brokers;
}

Async<Result<SourceCluster>> SourceClient::describe_topics(std::vector<std::string> topics) {
  return describe({std::move(topics)});
}

Async<Result<SourceCluster>> SourceClient::describe(Wanted wanted) {
  if (!streams_) {
    Awaited<Result<std::shared_ptr<Streams>>> opening(loop());
    open_source_streams(context_, scope_, settings_, opening.callback());
    const Result<std::shared_ptr<Streams>> opened = co_await opening;
    if (!opened) co_return opened.error();
    if (!streams_) streams_ = *opened;
  }
  const std::vector<HostPort> brokers = brokers_to_ask();
  Result<SourceCluster> outcome = invalid_config("The link has no valid address of its source.");
  size_t responses = 0;
  Task wake;
  Scope requests(loop());
  for (size_t next = 0; !outcome && responses < brokers.size(); ++next) {
    Awaited<> event(loop());
    wake = event.callback();
    if (next < brokers.size()) {
      event.end_within(kNextBrokerDelay, false);
      spawn(requests, ask(brokers[next], wanted), [&, next](Result<SourceCluster> cluster) {
        if (outcome) return;
        if (cluster) responsive_ = brokers[next];
        if (++responses == 1 || cluster || cluster.code() == kSourceReplaced)
          outcome = std::move(cluster);
        wake();
      });
    }
    co_await event;
  }
  if (!outcome) co_return outcome;
  known_brokers_.clear();
  for (const auto& [id, address] : outcome->brokers) known_brokers_.push_back(address);
  co_return outcome;
}

Async<Result<SourceCluster>> SourceClient::ask(HostPort broker, const Wanted& wanted) {
  const Result<int16_t> version = co_await prepare(broker, ApiKey::METADATA);
  const bool has_operations = wanted.has_operations && version && *version >= 8;
  std::vector<MetadataRequest::MetadataRequestTopic> topics;
  MetadataRequest request{std::nullopt, false, has_operations, has_operations};
  if (wanted.topics) {
    for (const std::string& topic : *wanted.topics) topics.push_back({Uuid(), topic});
    request.topics = topics;
  }
  const auto response = co_await send<MetadataResponse>(broker, request, version);
  if (!response) co_return response.error();
  Result<SourceCluster> cluster = cluster_of(response->message, broker);
  const std::string& expected = settings_.source_cluster_id;
  if (!cluster || expected.empty() || cluster->id == expected) co_return cluster;
  co_return Error{
      kSourceReplaced,
      fmt::format("The broker at {} belongs to cluster {}, but the link's source is cluster {}.",
                  broker.str(), cluster->id, expected)};
}

Async<Result<SourceCluster>> SourceClient::describe_everywhere(std::vector<std::string> topics) {
  const Wanted wanted{std::move(topics)};
  Result<SourceCluster> merged = co_await describe(wanted);
  if (!merged) co_return merged;
  std::vector<Async<Result<SourceCluster>>> requests;
  for (const auto& [id, address] : merged->brokers) requests.push_back(ask(address, wanted));
  for (const auto& request : requests) {
    const Result<SourceCluster> other = co_await request;
    if (!other) co_return other;
    merged->merge(*other);
  }
  co_return merged;
}

Async<ListedOffsets> SourceClient::list_offsets(HostPort leader, LeaderEpochsByPartition partitions,
                                                OffsetKind kind, int64_t since_ms) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  constexpr int64_t kLatest = -1;
  // With this replica id, the latest offset is the log end offset.
  constexpr BrokerId kConsumer{-1}, kDebuggingConsumer{-2};
  std::vector<TopicPartition> names;
  for (const auto& [partition, epoch] : partitions) names.push_back(partition);
  const ByTopic<Topic, Topic::ListOffsetsPartition> asked(
      names, &Topic::name, &Topic::partitions, [&](const TopicPartition& each) {
        return Topic::ListOffsetsPartition{each.partition, partitions.at(each),
                                           kind == OffsetKind::log_start ? since_ms : kLatest};
      });
  const ListOffsetsRequest request{kind == OffsetKind::log_end ? kDebuggingConsumer : kConsumer,
                                   static_cast<int8_t>(kind == OffsetKind::last_stable),
                                   asked.topics};
  const auto response = co_await call<ListOffsetsResponse>(leader, request);
  co_return offsets_in(response, partitions, since_ms >= 0);
}

Async<ListedOffsets> SourceClient::list_offsets(const SourceCluster& cluster,
                                                const std::vector<TopicPartition>& partitions,
                                                OffsetKind kind) {
  ListedOffsets all;
  std::map<BrokerId, LeaderEpochsByPartition> by_leader;
  for (const TopicPartition& partition : partitions) {
    const SourceLeader& leader = cluster.topics.at(partition.topic)
                                     .leaders.at(static_cast<size_t>(partition.partition.value));
    if (cluster.brokers.contains(leader.broker))
      by_leader[leader.broker][partition] = leader.epoch;
    else
      all.emplace(partition,
                  source_error(ErrorCode::LEADER_NOT_AVAILABLE, "partition " + partition.str()));
  }
  std::vector<Async<ListedOffsets>> requests;
  for (const auto& [leader, led] : by_leader)
    requests.push_back(list_offsets(cluster.brokers.at(leader), led, kind));
  for (const auto& request : requests) {
    ListedOffsets listed = co_await request;
    all.merge(listed);
  }
  co_return all;
}

}  // namespace quokka::links
