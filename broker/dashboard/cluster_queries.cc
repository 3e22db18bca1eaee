#include "broker/dashboard/cluster_queries.h"

#include <utility>

namespace quokka {
namespace {

constexpr int16_t kPageListOffsetsVersion = 4, kPageFetchVersion = 10;
constexpr int16_t kPageLogDirsVersion = 1, kLogDirsVersionWithTags = 2,
                  kLogDirsVersionWithVolumes = 4;

Error no_response_from(BrokerId broker, const Error& cause) {
  return {cause.code,
          "Broker " + std::to_string(broker.value) + " did not respond (" + cause.message + ")."};
}

// Returns an error if the broker is suspected, so that a page does not wait for a request to it.
Status check_not_suspected(const ViewHolder& holder, BrokerId broker) {
  const ClusterViewPtr view = holder.get();
  const BrokerView* found = view->broker(broker);
  if (found == nullptr || !found->is_suspected) return {};
  return Error{ErrorCode::BROKER_NOT_AVAILABLE,
               "Broker " + std::to_string(broker.value) + " is suspected to have failed."};
}

}  // namespace

ClusterQueries::ClusterQueries(const PagePorts& ports, const LinkSettings& link)
    : ports_(ports),
      permissions_(ports.authorizer, link.user),
      offset_client_(ports.loop, ports.streams, ports.view, link),
      log_dir_client_(ports.loop, ports.streams, ports.view, link),
      fetch_client_(ports.loop, ports.streams, ports.view, link) {}

Error ClusterQueries::explain_error(BrokerId broker, ErrorCode code,
                                    const BrokerPermissions::Permission& permission) {
  if (code == ErrorCode::TOPIC_AUTHORIZATION_FAILED ||
      code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    return permissions_.on_denied(permission, ports_.loop.now());
  return {code, "Broker " + std::to_string(broker.value) + " responded with " +
                    std::string(name(code)) + "."};
}

Status ClusterQueries::check_readable(const std::string& topic) const {
  return permissions_.check({Operation::read, topic}, ports_.loop.now());
}

void ClusterQueries::list_offsets(const OffsetQuery& query, Gathering& gathering, TakeOffset take) {
  const BrokerPermissions::Permission needed{Operation::describe, query.topic};
  Status may_ask = permissions_.check(needed, ports_.loop.now());
  if (may_ask) may_ask = check_not_suspected(ports_.view, query.leader);
  if (!may_ask) {
    for (const PartitionIndex each : query.partitions) take(each, may_ask.error());
    return;
  }
  OffsetLookup lookup{{}, query.timestamp, BrokerId(), query.is_read_committed};
  for (const PartitionIndex each : query.partitions)
    lookup.partitions.push_back({query.topic, each});
  auto distribute = [this, query, needed,
                     take = std::move(take)](const Result<PartitionOffsets>& offsets) {
    if (!offsets) {
      const Result<Offset> failure = no_response_from(query.leader, offsets.error());
      for (const PartitionIndex each : query.partitions) take(each, failure);
      return;
    }
    for (const PartitionOffset& each : *offsets)
      take(each.partition.partition, each.error == ErrorCode::NONE
                                         ? Result<Offset>(each.offset)
                                         : explain_error(query.leader, each.error, needed));
  };
  request_offsets(offset_client_, query.leader, lookup, {kPageListOffsetsVersion, kTimeout},
                  gathering.expect<Result<PartitionOffsets>>(std::move(distribute)));
}

void ClusterQueries::send_log_dirs(BrokerId broker, const DescribeLogDirsRequest& request,
                                   int16_t version, Gathering& gathering, TakeLogDirs take) {
  const BrokerPermissions::Permission needed{Operation::describe, ""};
  if (const Status allowed = permissions_.check(needed, ports_.loop.now()); !allowed)
    return take(allowed.error());
  log_dir_client_.send<DescribeLogDirsResponse>(
      broker, request, {version, kTimeout}, gathering,
      [this, broker, needed,
       take = std::move(take)](const Result<Answer<DescribeLogDirsResponse>>& answer) {
        if (!answer) return take(no_response_from(broker, answer.error()));
        const DescribeLogDirsResponse& response = answer->message;
        if (response.error_code != ErrorCode::NONE)
          return take(explain_error(broker, response.error_code, needed));
        // Before version 3, a denial is a response without directories.
        if (response.results.empty())
          return take(permissions_.on_denied(needed, ports_.loop.now()));
        take(&response);
      });
}

void ClusterQueries::describe_replicas(BrokerId broker, const std::string& topic,
                                       const std::vector<PartitionIndex>& partitions,
                                       Gathering& gathering, TakeLogDirs take) {
  if (const Status may_ask = check_not_suspected(ports_.view, broker); !may_ask)
    return take(may_ask.error());
  DescribeLogDirsRequest::DescribableLogDirTopic named{topic, partitions};
  DescribeLogDirsRequest request;
  request.topics = Array<DescribeLogDirsRequest::DescribableLogDirTopic>(&named, 1);
  request.include_tiering = true;
  send_log_dirs(broker, request, kLogDirsVersionWithTags, gathering, std::move(take));
}

void ClusterQueries::describe_log_dirs(BrokerId broker, const std::shared_ptr<Gathering>& gathering,
                                       TakeLogDirs take) {
  if (const Status may_ask = check_not_suspected(ports_.view, broker); !may_ask)
    return take(may_ask.error());
  auto describe = [this, broker, gathering,
                   take = std::move(take)](const Result<int16_t>& version) {
    if (!version) return take(no_response_from(broker, version.error()));
    DescribeLogDirsRequest request;
    request.topics = std::nullopt;
    send_log_dirs(broker, request,
                  *version == kLogDirsVersionWithVolumes ? *version : kPageLogDirsVersion,
                  *gathering, take);
  };
  log_dir_client_.pick_version(broker, ApiKey::DESCRIBE_LOG_DIRS, kLogDirsVersionWithVolumes,
                               gathering->expect<Result<int16_t>>(std::move(describe)));
}

void ClusterQueries::fetch(BrokerId leader, const TopicPartition& partition, Offset offset,
                           int32_t bytes_max, Function<void(Result<Fetched>)> done) {
  if (!fetch_client_.has_route(leader))
    return done(no_response_from(leader, {ErrorCode::BROKER_NOT_AVAILABLE, "it is down"}));
  FetchRequest::FetchTopic::FetchPartition position;
  position.partition = partition.partition;
  position.fetch_offset = offset;
  position.partition_max_bytes = bytes_max;
  FetchRequest::FetchTopic topic;
  topic.topic = partition.topic;
  topic.partitions = Array<FetchRequest::FetchTopic::FetchPartition>(&position, 1);
  FetchRequest request;
  request.max_bytes = bytes_max;
  request.isolation_level = 1;
  // With min_bytes 0, the leader waits only for a download from remote storage.
  request.max_wait_ms = static_cast<int32_t>(kTimeout.to_millis());
  request.topics = Array<FetchRequest::FetchTopic>(&topic, 1);
  fetch_client_.send<FetchResponse>(
      leader, request, {kPageFetchVersion, kFetchTimeout},
      [this, leader, partition,
       done = std::move(done)](Result<Answer<FetchResponse>> answer) mutable {
        if (!answer) return done(no_response_from(leader, answer.error()));
        const FetchResponse& response = answer->message;
        ErrorCode code = response.error_code;
        if (code == ErrorCode::NONE)
          code = response.responses.empty() || response.responses[0].partitions.empty()
                     ? ErrorCode::UNKNOWN_SERVER_ERROR
                     : response.responses[0].partitions[0].error_code;
        if (code != ErrorCode::NONE)
          return done(explain_error(leader, code, {Operation::read, partition.topic}));
        done(Fetched{*std::move(answer)});
      });
}

void ClusterQueries::read_znode(std::string path, Gathering& gathering,
                                Function<void(std::string)> take) {
  // A disconnected session would queue the reads of every page until it reconnects.
  if (!ports_.session.is_connected()) return;
  auto deliver = gathering.expect<ZnodeData>([take = std::move(take)](ZnodeData content) mutable {
    if (content) take(*std::move(content));
  });
  ports_.session.get(
      std::move(path), Watch::no,
      [deliver = std::move(deliver)](ZkOutcome outcome, ZnodeData content,
                                     const ZnodeStat&) mutable {
        const bool is_known = outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node;
        deliver(is_known ? ZnodeData(std::move(content).value_or("")) : std::nullopt);
      });
}

}  // namespace quokka
