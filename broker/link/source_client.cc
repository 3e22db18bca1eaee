#include "broker/link/source_client.h"

#include <fmt/core.h>

#include <utility>

#include "broker/link/source_credentials.h"
#include "protocol/client/by_topic.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/metadata.h"

namespace quokka::links {
namespace {

constexpr Duration kConnectTimeout = Duration::seconds(5), kRequestTimeout = Duration::seconds(15);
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
                         const LeaderEpochsByPartition& asked) {
  ListedOffsets offsets;
  if (response) {
    for (const auto& topic : response->message.topics) {
      for (const auto& each : topic.partitions) {
        const TopicPartition partition{std::string(topic.name), each.partition_index};
        if (each.error_code != ErrorCode::NONE)
          offsets.emplace(partition, source_error(each.error_code, "partition " + partition.str()));
        else if (each.offset.value >= 0)
          offsets.emplace(partition, each.offset);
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

struct SourceClient::Search {
  Wanted wanted;
  Described done;
  std::vector<HostPort> brokers;
  size_t asked = 0, failed = 0;
  std::optional<Error> error{};
};

SourceClient::SourceClient(NodeContext& context, Loop& loop, const Link& link)
    : context_(context),
      settings_{link.name, link.state, link.options, link.source_cluster_id, link.security},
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

ClientConnection& SourceClient::connection_to(const HostPort& broker) {
  std::unique_ptr<ClientConnection>& connection = connections_[broker.str()];
  if (!connection) connection = open_connection(broker, kRequestTimeout);
  return *connection;
}

void SourceClient::describe(Wanted wanted, Described done) {
  if (streams_) return begin_search(std::move(wanted), std::move(done));
  open_source_streams(context_, scope_, settings_,
                      [this, wanted = std::move(wanted),
                       done = std::move(done)](Result<std::shared_ptr<Streams>> opened) mutable {
                        if (!opened) return done(opened.error());
                        if (!streams_) streams_ = *std::move(opened);
                        begin_search(std::move(wanted), std::move(done));
                      });
}

// The brokers take turns, so that one with stale metadata does not mislead the link for long.
void SourceClient::begin_search(Wanted wanted, Described done) {
  std::erase_if(connections_, [](const auto& each) {
    return !each.second->connected() && each.second->unanswered() == 0;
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
  if (brokers.empty())
    return scope_.post([done = std::move(done)]() mutable {
      done(invalid_config("The link has no valid address of its source."));
    });
  ask_next(std::make_shared<Search>(Search{std::move(wanted), std::move(done), brokers}));
}

void SourceClient::ask_next(const std::shared_ptr<Search>& search) {
  if (!search->done || search->asked == search->brokers.size()) return;
  const HostPort broker = search->brokers[search->asked++];
  scope_.call_after(kNextBrokerDelay, [this, search, asked = search->asked] {
    if (search->asked == asked) ask_next(search);
  });
  ask(broker, search->wanted, [this, search, broker](Result<SourceCluster> cluster) {
    if (!search->done) return;
    if (!cluster) {
      if (!search->error || cluster.code() == kSourceReplaced) search->error = cluster.error();
      if (++search->failed < search->brokers.size()) return ask_next(search);
      return std::exchange(search->done, nullptr)(*search->error);
    }
    responsive_ = broker;
    known_brokers_.clear();
    for (const auto& [id, address] : cluster->brokers) known_brokers_.push_back(address);
    std::exchange(search->done, nullptr)(std::move(cluster));
  });
}

void SourceClient::ask(const HostPort& broker, const Wanted& wanted, Described done) {
  std::vector<MetadataRequest::MetadataRequestTopic> topics;
  MetadataRequest request{std::nullopt, false, wanted.has_operations, wanted.has_operations};
  if (wanted.topics) {
    for (const std::string& topic : *wanted.topics) topics.push_back({Uuid(), topic});
    request.topics = topics;
  }
  send<MetadataResponse>(
      broker, request, kMetadataVersion,
      [this, broker, done = std::move(done)](Result<Answer<MetadataResponse>> response) mutable {
        if (!response) return done(response.error());
        Result<SourceCluster> cluster = cluster_of(response->message, broker);
        const std::string& expected = settings_.source_cluster_id;
        if (!cluster || expected.empty() || cluster->id == expected)
          return done(std::move(cluster));
        done(Error{kSourceReplaced,
                   fmt::format("The broker at {} belongs to cluster {}, but the link's source is "
                               "cluster {}.",
                               broker.str(), cluster->id, expected)});
      });
}

void SourceClient::describe_everywhere(Wanted wanted, Described done) {
  describe(wanted, [this, wanted, done = std::move(done)](Result<SourceCluster> first) mutable {
    if (!first) return done(std::move(first));
    const auto merged = std::make_shared<Result<SourceCluster>>(*first);
    const auto gathering = Gathering::begin(
        loop(), scope_.bind([merged, done = std::move(done)]() mutable { done(*merged); }));
    for (const auto& [id, address] : first->brokers)
      ask(address, wanted,
          gathering->expect<Result<SourceCluster>>([merged](Result<SourceCluster> other) {
            if (!other)
              *merged = std::move(other);
            else if (*merged)
              (*merged)->merge(*other);
          }));
    gathering->all_are_asked();
  });
}

void SourceClient::list_offsets(const HostPort& leader, const LeaderEpochsByPartition& partitions,
                                OffsetKind kind, Function<void(ListedOffsets)> done) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  constexpr int64_t kLatest = -1, kEarliest = -2;
  // With this replica id, the latest offset is the log end offset.
  constexpr BrokerId kConsumer{-1}, kDebuggingConsumer{-2};
  std::vector<TopicPartition> names;
  for (const auto& [partition, epoch] : partitions) names.push_back(partition);
  const ByTopic<Topic, Topic::ListOffsetsPartition> asked(
      names, &Topic::name, &Topic::partitions, [&](const TopicPartition& each) {
        return Topic::ListOffsetsPartition{each.partition, partitions.at(each),
                                           kind == OffsetKind::log_start ? kEarliest : kLatest};
      });
  const ListOffsetsRequest request{kind == OffsetKind::log_end ? kDebuggingConsumer : kConsumer,
                                   static_cast<int8_t>(kind == OffsetKind::last_stable),
                                   asked.topics};
  send<ListOffsetsResponse>(
      leader, request, kListOffsetsVersion,
      [partitions, done = std::move(done)](const Result<Answer<ListOffsetsResponse>>& got) mutable {
        done(offsets_in(got, partitions));
      });
}

void SourceClient::list_offsets(const SourceCluster& cluster,
                                const std::vector<TopicPartition>& partitions, OffsetKind kind,
                                Function<void(ListedOffsets)> done) {
  const auto all = std::make_shared<ListedOffsets>();
  std::map<BrokerId, LeaderEpochsByPartition> by_leader;
  for (const TopicPartition& partition : partitions) {
    const SourceLeader& leader = cluster.topics.at(partition.topic)
                                     .leaders.at(static_cast<size_t>(partition.partition.value));
    if (cluster.brokers.contains(leader.broker))
      by_leader[leader.broker][partition] = leader.epoch;
    else
      all->emplace(partition,
                   source_error(ErrorCode::LEADER_NOT_AVAILABLE, "partition " + partition.str()));
  }
  const auto gathering = Gathering::begin(
      loop(), scope_.bind([all, done = std::move(done)]() mutable { done(std::move(*all)); }));
  gathering->expect()();  // so that `done` never runs within this call
  for (const auto& [leader, led] : by_leader)
    list_offsets(cluster.brokers.at(leader), led, kind,
                 gathering->expect<ListedOffsets>([all](ListedOffsets got) { all->merge(got); }));
  gathering->all_are_asked();
}

}  // namespace quokka::links
