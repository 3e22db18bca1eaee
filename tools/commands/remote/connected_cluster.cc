#include "tools/commands/remote/connected_cluster.h"

#include <algorithm>
#include <set>

#include "protocol/base/text_parts.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "protocol/objects/open_store.h"
#include "tools/cli/client_tool.h"
#include "tools/client/listed_offsets.h"

namespace quokka {
namespace {

constexpr int8_t kTopicResource = 2, kBrokerResource = 4;
constexpr int8_t kTopicConfigSource = 1;
constexpr int8_t kSetConfig = 0, kDeleteConfig = 1;

Error incomplete_response() {
  return {ErrorCode::UNKNOWN_SERVER_ERROR, "The broker's response lacks the requested resource"};
}

class ConnectedCluster final : public TieredCluster {
 public:
  explicit ConnectedCluster(BlockingClient& client) : client_(client) {}

  Result<std::string> cluster_id() override {
    const auto answer = client_.await_metadata();
    if (!answer) return answer.error();
    if (!answer->message.cluster_id) return incomplete_response();
    return std::string(*answer->message.cluster_id);
  }

  Result<std::string> store_url() override {
    Result<Properties> configs = client_.persist([&]() -> Result<Properties> {
      const auto answer = client_.await_metadata();
      if (!answer) return answer.error();
      if (answer->message.brokers.empty())
        return Error{ErrorCode::NOT_CONTROLLER, "The cluster has no controller at the moment"};
      const BrokerId id = answer->message.brokers[0].node_id;
      return describe(client_.broker(id), kBrokerResource, std::to_string(id.value));
    });
    if (!configs) return configs.error();
    if (boolean_in((*configs)["remote.log.storage.system.enable"]) != true) {
      return invalid_config(
          "The cluster has no tiered storage. Start its brokers with "
          "remote.log.storage.system.enable=true and a quokka.remote.storage.url");
    }
    return (*configs)[kStoreUrlKey];
  }

  Result<std::optional<TopicId>> topic_id(const std::string& topic) override {
    const auto answer = topic_metadata(topic);
    if (answer.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return std::optional<TopicId>();
    if (!answer) return answer.error();
    return std::optional(answer->message.topics[0].topic_id);
  }

  Status create_topic(const TopicDefinition& topic, bool validate_only) override {
    std::vector<CreateTopicsRequest::CreatableTopic::CreatableTopicConfig> configs;
    for (const auto& [key, value] : topic.configs) configs.push_back({key, value});
    std::vector<CreateTopicsRequest::CreatableTopic::CreatableReplicaAssignment> assignment;
    std::vector<std::vector<BrokerId>> replicas = topic.assignment;
    for (std::vector<BrokerId>& each : replicas)
      assignment.push_back({PartitionIndex(static_cast<int32_t>(assignment.size())), each});
    CreateTopicsRequest::CreatableTopic wanted{topic.name, -1, -1, assignment, configs};
    if (assignment.empty()) {
      wanted.num_partitions = topic.partitions;
      wanted.replication_factor = topic.replication_factor;
    }
    const CreateTopicsRequest request{
        {&wanted, 1}, client_.settings().request_timeout_ms() / 2, validate_only};
    const auto answer =
        client_.call_controller<CreateTopicsResponse>(request, [](const CreateTopicsResponse& all) {
          return !all.topics.empty() && all.topics[0].error_code == ErrorCode::NOT_CONTROLLER;
        });
    if (!answer) return answer.error();
    if (answer->message.topics.empty()) return incomplete_response();
    const auto& result = answer->message.topics[0];
    return outcome_of(result.error_code, result.error_message, "Topic " + topic.name);
  }

  Result<std::vector<ServedOffsets>> offsets(const std::string& topic,
                                             int32_t partitions) override {
    const auto answer = topic_metadata(topic);
    if (!answer) return answer.error();
    std::map<BrokerId, std::vector<TopicPartition>> led;
    for (const auto& each : answer->message.topics[0].partitions)
      if (each.leader_id.value >= 0) led[each.leader_id].push_back({topic, each.partition_index});
    ListedOffsets starts, ends;
    for (auto& [leader, names] : led) {
      std::ranges::sort(names);
      for (const int64_t timestamp : {kEarliestTimestamp, kLatestTimestamp}) {
        const Result<BlockingConnection*> connection = client_.broker(leader);
        if (!connection) return connection.error();
        auto listed = listed_offsets(**connection, names, timestamp, false, timeout());
        if (!listed) return listed.error();
        (timestamp == kEarliestTimestamp ? starts : ends).merge(*listed);
      }
    }
    std::vector<ServedOffsets> served;
    for (int32_t index = 0; index < partitions; ++index) {
      const TopicPartition partition{topic, PartitionIndex(index)};
      if (!starts.contains(partition) || !ends.contains(partition))
        return Error{ErrorCode::LEADER_NOT_AVAILABLE, partition.str() + " has no leader"};
      const Result<Offset>& start = starts.at(partition);
      const Result<Offset>& end = ends.at(partition);
      if (!start || !end) return (start ? end : start).error();
      served.push_back({*start, *end});
    }
    return served;
  }

  Result<bool> has_batch(const TopicPartition& partition, Offset offset) override {
    constexpr int16_t kLastFetchVersionWithNames = 12;
    const auto described = topic_metadata(partition.topic);
    if (!described) return described.error();
    BrokerId leader;
    for (const auto& each : described->message.topics[0].partitions)
      if (each.partition_index == partition.partition) leader = each.leader_id;
    if (leader.value < 0)
      return Error{ErrorCode::LEADER_NOT_AVAILABLE, partition.str() + " has no leader"};
    FetchRequest::FetchTopic::FetchPartition wanted;
    wanted.partition = partition.partition;
    wanted.fetch_offset = offset;
    wanted.partition_max_bytes = 1;  // The first batch is returned whatever its size.
    FetchRequest::FetchTopic topic{partition.topic, {}, {&wanted, 1}};
    FetchRequest request;
    request.max_wait_ms = 2000;
    request.min_bytes = 1;
    request.topics = {&topic, 1};
    const auto answer =
        client_.call<FetchResponse>(client_.broker(leader), request, kLastFetchVersionWithNames);
    if (!answer) return answer.error();
    const auto& topics = answer->message.responses;
    if (topics.empty() || topics[0].partitions.empty()) return incomplete_response();
    const auto& fetched = topics[0].partitions[0];
    // Retention may have moved the log start offset.
    if (fetched.error_code == ErrorCode::OFFSET_OUT_OF_RANGE) return false;
    const Status status =
        outcome_of(fetched.error_code, {}, "Reading the first record of " + partition.str());
    if (!status) return status.error();
    return !fetched.records.bytes.value_or(Bytes()).empty();
  }

  Result<UnassignedLogs> unassigned_logs() override {
    const auto cluster = client_.await_metadata();
    if (!cluster) return cluster.error();
    DescribeLogDirsRequest request;
    request.topics.reset();
    request.include_tiering = true;
    UnassignedLogs logs;
    for (const auto& broker : cluster->message.brokers) {
      const auto answer =
          client_.call<DescribeLogDirsResponse>(client_.broker(broker.node_id), request);
      const Status status = outcome_of(answer, "DescribeLogDirs failed");
      if (!status) return status.error();
      std::vector<UnassignedLog>& own = logs[broker.node_id];
      const auto add = [&](std::string_view topic, const auto& log) {
        if (log.unassigned_topic_id.is_zero()) return;
        own.push_back({{std::string(topic), log.partition_index},
                       log.unassigned_topic_id,
                       log.unassigned_last_epoch,
                       log.unassigned_log_end});
      };
      for (const auto& directory : answer->message.results)
        for (const auto& topic : directory.topics)
          for (const auto& log : topic.partitions) add(topic.name, log);
    }
    return logs;
  }

  Result<Properties> topic_overrides(const std::string& topic) override {
    return describe(client_.any_broker(), kTopicResource, topic);
  }

  Status alter_topic(const std::string& topic, const ConfigEdits& edits) override {
    using Resource = IncrementalAlterConfigsRequest::AlterConfigsResource;
    std::vector<Resource::AlterableConfig> configs;
    for (const auto& [key, value] : edits)
      configs.push_back({key, value ? kSetConfig : kDeleteConfig, value});
    Resource resource{kTopicResource, topic, configs};
    const auto answer = client_.call<IncrementalAlterConfigsResponse>(
        client_.any_broker(), IncrementalAlterConfigsRequest{{&resource, 1}});
    if (!answer) return answer.error();
    if (answer->message.responses.empty()) return incomplete_response();
    const auto& result = answer->message.responses[0];
    return outcome_of(result.error_code, result.error_message, "Topic " + topic);
  }

  Result<ReplicaSurvey> survey(const std::string& topic) override {
    const auto answer = topic_metadata(topic);
    if (!answer) return answer.error();
    ReplicaSurvey replicas;
    std::vector<PartitionIndex> partitions;
    std::set<BrokerId> brokers;
    for (const auto& each : answer->message.topics[0].partitions) {
      partitions.push_back(each.partition_index);
      for (const BrokerId id : each.replica_nodes) {
        brokers.insert(id);
        replicas.push_back({each.partition_index, id, each.leader_epoch, id == each.leader_id,
                            std::count(each.isr_nodes.begin(), each.isr_nodes.end(), id) > 0});
      }
    }
    std::ranges::stable_sort(replicas, {}, &TieredReplica::partition);
    for (const BrokerId id : brokers) {
      if (const Status added = add_log_dirs(id, {topic, partitions}, replicas); !added)
        return added.error();
    }
    if (const Status added = add_reassignments({topic, partitions}, replicas); !added)
      return added.error();
    return replicas;
  }

  MonoTime now() const override { return client_.now(); }
  WallTime wall_now() const override { return client_.wall_now(); }
  void pause(Duration duration) override { client_.pause(duration); }

 private:
  Duration timeout() const { return client_.settings().request_timeout; }

  Result<Answer<MetadataResponse>> topic_metadata(const std::string& topic) {
    auto answer = client_.await_metadata(std::vector{topic});
    if (!answer) return answer;
    if (answer->message.topics.empty()) return incomplete_response();
    const Status status = outcome_of(answer->message.topics[0].error_code, {}, "Topic " + topic);
    if (!status) return status.error();
    return answer;
  }

  // Of a topic, it returns only the overrides.
  Result<Properties> describe(const Result<BlockingConnection*>& connection, int8_t type,
                              const std::string& name) {
    DescribeConfigsRequest::DescribeConfigsResource resource{type, name, std::nullopt};
    const auto answer =
        client_.call<DescribeConfigsResponse>(connection, DescribeConfigsRequest{{&resource, 1}});
    if (!answer) return answer.error();
    if (answer->message.results.empty()) return incomplete_response();
    const auto& result = answer->message.results[0];
    const bool is_topic = type == kTopicResource;
    const Status status =
        outcome_of(result.error_code, result.error_message,
                   (is_topic ? "The configs of topic " : "The configs of broker ") + name);
    if (!status) return status.error();
    Properties configs;
    for (const auto& config : result.configs)
      if (config.value && (!is_topic || config.config_source == kTopicConfigSource))
        configs.emplace(config.name, *config.value);
    return configs;
  }

  static std::span<TieredReplica> replicas_of(ReplicaSurvey& all, PartitionIndex partition) {
    return {std::ranges::lower_bound(all, partition, {}, &TieredReplica::partition),
            std::ranges::upper_bound(all, partition, {}, &TieredReplica::partition)};
  }

  // The replicas of a broker that does not respond stay unreported.
  Status add_log_dirs(BrokerId broker, DescribeLogDirsRequest::DescribableLogDirTopic wanted,
                      ReplicaSurvey& replicas) {
    DescribeLogDirsRequest request;
    request.topics.emplace(&wanted, 1);
    request.include_tiering = true;
    const auto answer = client_.call<DescribeLogDirsResponse>(client_.broker(broker), request);
    if (!answer) return {};
    const auto add = [&](const auto& directory, const auto& log) {
      for (TieredReplica& replica : replicas_of(replicas, log.partition_index)) {
        replica.is_moving |= log.is_future_key;
        if (replica.broker != broker || log.is_future_key) continue;
        replica.is_reported = true;
        replica.is_recalling = log.is_recalling;
        replica.remote_only_offsets = log.remote_only_offsets;
        replica.remote_size = log.remote_size;
        replica.error = log.tiering_error;
        replica.local_size = log.partition_size;
        replica.upload_lag_bytes = std::max<int64_t>(0, log.upload_lag_bytes);
        replica.log_directory = directory.log_dir;
        replica.free_bytes = directory.usable_bytes;
      }
    };
    for (const auto& directory : answer->message.results)
      for (const auto& topic : directory.topics)
        for (const auto& log : topic.partitions) add(directory, log);
    return outcome_of(answer->message.error_code, {}, "DescribeLogDirs failed");
  }

  Status add_reassignments(
      ListPartitionReassignmentsRequest::ListPartitionReassignmentsTopics wanted,
      ReplicaSurvey& replicas) {
    ListPartitionReassignmentsRequest request;
    request.topics.emplace(&wanted, 1);
    const auto answer =
        client_.call<ListPartitionReassignmentsResponse>(client_.controller(), request);
    if (!answer) return answer.error();
    for (const auto& topic : answer->message.topics)
      for (const auto& moving : topic.partitions)
        for (TieredReplica& replica : replicas_of(replicas, moving.partition_index))
          replica.is_moving = true;
    return outcome_of(answer->message.error_code, answer->message.error_message,
                      "ListPartitionReassignments failed");
  }

  BlockingClient& client_;
};

}  // namespace

std::unique_ptr<TieredCluster> connected_cluster(BlockingClient& client) {
  return std::make_unique<ConnectedCluster>(client);
}

}  // namespace quokka
