#include "broker/balance/broker_requests.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "broker/request/gathering.h"
#include "protocol/base/log.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/describe_log_dirs.h"

namespace quokka {
namespace broker_requests {
namespace {

using IndexesByTopic = std::map<std::string_view, std::vector<PartitionIndex>>;

// The version of Kafka 3.9. Later ones add nothing that the balancer uses.
constexpr int16_t kDescribeLogDirsVersionMax = 4;

BrokerSurvey survey_of(const DescribeLogDirsResponse& response) {
  BrokerSurvey survey{response.has_rates};
  for (const auto& result : response.results) {
    if (survey.dirs.size() == INT16_MAX) break;
    const auto dir = static_cast<int16_t>(survey.dirs.size());
    survey.dirs.push_back({std::string(result.log_dir), result.total_bytes, result.usable_bytes,
                           result.error_code != ErrorCode::NONE});
    for (const auto& topic : result.topics)
      for (const auto& replica : topic.partitions) {
        const bool is_tiered = replica.remote_only_offsets >= 0 || replica.upload_lag_bytes >= 0;
        // Earlier releases report a failure of the store only with each of their tiered replicas.
        if (is_tiered && replica.tiering_error.empty()) survey.store_access = StoreAccess::usable;
        survey.replicas.push_back({{std::string(topic.name), replica.partition_index},
                                   dir,
                                   replica.is_future_key,
                                   std::max<int64_t>(replica.partition_size, 0),
                                   replica.bytes_in,
                                   replica.bytes_out,
                                   is_tiered});
      }
  }
  if (const auto reported = static_cast<StoreAccess>(response.store_access);
      reported != StoreAccess::unknown)
    survey.store_access = reported;
  return survey;
}

void send_describe_log_dirs(BrokerClient& client, BrokerId broker, int16_t version,
                            const std::set<TopicPartition>& partitions,
                            Function<void(std::optional<BrokerSurvey>)> done) {
  IndexesByTopic indexes;
  for (const TopicPartition& tp : partitions) indexes[tp.topic].push_back(tp.partition);
  std::vector<DescribeLogDirsRequest::DescribableLogDirTopic> topics;
  for (const auto& [topic, of_topic] : indexes) topics.push_back({topic, of_topic});
  DescribeLogDirsRequest request;
  request.include_rates = request.include_tiering = true;
  request.topics = std::nullopt;
  if (!topics.empty()) request.topics = topics;
  client.send<DescribeLogDirsResponse>(
      broker, request, {version},
      [done = std::move(done)](Result<Answer<DescribeLogDirsResponse>> answer) mutable {
        done(answer ? std::optional(survey_of(answer->message)) : std::nullopt);
      });
}

void log_failed_placements(BrokerId broker,
                           const Result<Answer<AlterReplicaLogDirsResponse>>& answer) {
  if (!answer)
    return log_warn("AlterReplicaLogDirs failed on broker {}: {}", broker, answer.error().message);
  for (const auto& topic : answer->message.results)
    for (const auto& partition : topic.partitions)
      // This is the response for a replica that the broker is going to create.
      if (partition.error_code != ErrorCode::NONE &&
          partition.error_code != ErrorCode::REPLICA_NOT_AVAILABLE)
        log_warn_every(Duration::seconds(1), "Broker {} rejected the log directory for {}-{}: {}",
                       broker, topic.topic_name, partition.partition_index,
                       name(partition.error_code));
}

}  // namespace
}  // namespace broker_requests

// Only version 4 reports free space, and an older Kafka closes the connection if it gets that one.
void BrokerRequests::describe_log_dirs(BrokerId broker, std::set<TopicPartition> partitions,
                                       Function<void(std::optional<BrokerSurvey>)> done) {
  client_.pick_version(broker, ApiKey::DESCRIBE_LOG_DIRS,
                       broker_requests::kDescribeLogDirsVersionMax,
                       [this, broker, partitions = std::move(partitions),
                        done = std::move(done)](Result<int16_t> version) mutable {
                         if (!version) return done(std::nullopt);
                         broker_requests::send_describe_log_dirs(client_, broker, *version,
                                                                 partitions, std::move(done));
                       });
}

void BrokerRequests::survey(const Targets& targets, Duration timeout, Function<void(Survey)> done) {
  const auto survey = std::make_shared<Survey>();
  const auto gathering = Gathering::begin(
      client_.loop(), [survey, done = std::move(done)]() mutable { done(std::move(*survey)); });
  gathering->end_within(timeout);
  for (const auto& [id, partitions] : targets) {
    survey->silent.insert(id);
    describe_log_dirs(id, partitions,
                      gathering->expect<std::optional<BrokerSurvey>>(
                          [survey, broker = id](std::optional<BrokerSurvey> found) {
                            if (!found) return;
                            survey->silent.erase(broker);
                            survey->brokers[broker] = *std::move(found);
                          }));
  }
  gathering->all_are_asked();
}

void BrokerRequests::place(const std::vector<MoveActions::Placement>& placements, Task done) {
  using Directory = AlterReplicaLogDirsRequest::AlterReplicaLogDir;
  std::map<BrokerId, std::map<std::string_view, broker_requests::IndexesByTopic>> wanted;
  for (const auto& [tp, directory] : placements)
    wanted[directory.broker][directory.path][tp.topic].push_back(tp.partition);
  const auto gathering = Gathering::begin(client_.loop(), std::move(done));
  for (const auto& [id, paths] : wanted) {
    if (!client_.has_route(id)) continue;
    std::deque<std::vector<Directory::AlterReplicaLogDirTopic>> topics;
    std::vector<Directory> directories;
    for (const auto& [path, indexes] : paths) {
      topics.emplace_back();
      for (const auto& [topic, of_topic] : indexes) topics.back().push_back({topic, of_topic});
      directories.push_back({path, topics.back()});
    }
    AlterReplicaLogDirsRequest request;
    request.dirs = directories;
    request.is_from_balancer = true;
    client_.send<AlterReplicaLogDirsResponse>(
        id, request, {2}, *gathering,
        [broker = id](const Result<Answer<AlterReplicaLogDirsResponse>>& answer) {
          broker_requests::log_failed_placements(broker, answer);
        });
  }
  gathering->all_are_asked();
}

}  // namespace quokka
