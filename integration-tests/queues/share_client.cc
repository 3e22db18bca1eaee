#include "integration-tests/queues/share_client.h"

#include <random>
#include <stdexcept>

#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "tools/client/fetched_records.h"

namespace quokka {
namespace {

constexpr int kPatienceMs = 30'000;
constexpr Duration kPatience = Duration::millis(kPatienceMs);
constexpr int8_t kGroupResource = 32;

BlockingClientSettings settings_of(const std::string& servers, const std::string& client_id) {
  return {.servers = *parse_servers(servers), .client_id = client_id};
}

template <class Response, class Request>
Result<Answer<Response>> call(const Result<BlockingConnection*>& broker, const Request& request) {
  if (!broker) return broker.error();
  return (*broker)->call<Response>(request, kPatience);
}

bool has_group_configs(const std::string& address, const std::string& group,
                       const std::map<std::string, std::string>& configs) {
  BlockingClient client(settings_of(address, "configs"), [](const std::string&) {});
  const std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources{
      {kGroupResource, group, std::nullopt}};
  DescribeConfigsRequest request;
  request.resources = resources;
  const auto response = call<DescribeConfigsResponse>(client.any_broker(), request);
  if (!response) return false;
  size_t found = 0;
  for (const auto& config : response->message.results[0].configs) {
    const auto wanted = configs.find(std::string(config.name));
    if (wanted != configs.end() && config.value == wanted->second) ++found;
  }
  return found == configs.size();
}

}  // namespace

void set_group_configs(LocalCluster& cluster, const std::string& group,
                       const std::map<std::string, std::string>& configs) {
  using Resource = IncrementalAlterConfigsRequest::AlterConfigsResource;
  std::vector<Resource::AlterableConfig> changes;
  changes.reserve(configs.size());
  for (const auto& [key, value] : configs) changes.push_back({key, 0, value});
  const std::vector<Resource> resources{{kGroupResource, group, changes}};
  IncrementalAlterConfigsRequest request;
  request.resources = resources;
  BlockingClient client(settings_of(cluster.bootstrap(), "configs"), [](const std::string&) {});
  std::string why;
  const bool is_set = eventually(kPatienceMs, [&] {
    const auto response = call<IncrementalAlterConfigsResponse>(client.any_broker(), request);
    if (!response) return false;
    why = response->message.responses[0].error_message.value_or("");
    return response->message.responses[0].error_code == ErrorCode::NONE;
  });
  if (!is_set) throw std::runtime_error("The configs of group " + group + " are rejected: " + why);
  for (const int id : cluster.broker_ids()) {
    const std::string address = cluster.address(id);
    if (!eventually(kPatienceMs, [&] { return has_group_configs(address, group, configs); })) {
      throw std::runtime_error(address + " does not apply the configs of group " + group);
    }
  }
}

ShareClient::ShareClient(const std::string& bootstrap, std::string group, TopicPartition partition)
    : group_(std::move(group)),
      member_("member-" + std::to_string(std::random_device()())),
      partition_(std::move(partition)),
      client_(settings_of(bootstrap, group_), [](const std::string&) {}) {
  eventually(kPatienceMs, [this] { return find_leader().ok(); });
}

Status ShareClient::heartbeat() {
  const std::vector<std::string_view> topics{partition_.topic};
  ShareGroupHeartbeatRequest request;
  request.group_id = group_;
  request.member_id = member_;
  request.member_epoch = member_epoch_;
  if (member_epoch_ == 0) request.subscribed_topic_names = Array<std::string_view>(topics);
  const auto response = client_.call_coordinator<ShareGroupHeartbeatResponse>(
      group_, request, [](const ShareGroupHeartbeatResponse& got) { return got.error_code; });
  member_epoch_ = 0;
  if (!response) return response.error();
  const ShareGroupHeartbeatResponse& message = response->message;
  if (message.error_code != ErrorCode::NONE) {
    return Error{message.error_code, std::string(message.error_message.value_or(""))};
  }
  member_epoch_ = message.member_epoch;
  if (message.assignment) {
    assigned_.clear();
    for (const auto& topic : message.assignment->topic_partitions) {
      assigned_.assign(topic.partitions.begin(), topic.partitions.end());
    }
  }
  return {};
}

void ShareClient::join() {
  Status status;
  const bool is_assigned = eventually(kPatienceMs, [&] {
    status = heartbeat();
    return std::find(assigned_.begin(), assigned_.end(), partition_.partition) != assigned_.end();
  });
  if (is_assigned) return;
  throw std::runtime_error("Group " + group_ + " does not assign " + partition_.str() +
                           (status ? "" : ": " + status.error().message));
}

void ShareClient::leave() {
  member_epoch_ = -1;
  if (const Status status = heartbeat(); !status) throw std::runtime_error(status.error().message);
  member_epoch_ = 0;
}

Status ShareClient::find_leader() {
  const auto metadata = client_.metadata(std::vector{partition_.topic}, false);
  if (!metadata) return metadata.error();
  for (const auto& topic : metadata->message.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.partition_index != partition_.partition) continue;
      topic_id_ = topic.topic_id;
      leader_ = partition.leader_id;
      return {};
    }
  }
  return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, partition_.str()};
}

ShareClient::Fetched ShareClient::fetch() {
  // Without new metadata the client asks the leader that it knows.
  if (session_epoch_ == 0) static_cast<void>(find_leader());
  std::vector<ShareFetchRequest::FetchTopic::FetchPartition> partitions(1);
  partitions[0].partition_index = partition_.partition;
  const std::vector<ShareFetchRequest::FetchTopic> topics{{topic_id_, partitions}};
  ShareFetchRequest request;
  request.group_id = group_;
  request.member_id = member_;
  request.share_session_epoch = session_epoch_++;
  request.max_wait_ms = 200;
  request.min_bytes = 1;
  request.max_records = request.batch_size = 500;
  request.topics = topics;
  const auto response = call<ShareFetchResponse>(client_.broker(leader_), request);
  Fetched fetched;
  fetched.error = response ? response->message.error_code : response.code();
  if (response) fetched.throttle_time_ms = response->message.throttle_time_ms;
  if (fetched.error == ErrorCode::NONE && !response->message.responses.empty()) {
    const auto& partition = response->message.responses[0].partitions[0];
    fetched.error = partition.error_code;
    std::map<int64_t, std::string> values;
    DecompressionScratch scratch;
    const auto keep = [&](const FetchedRecord& each) {
      const Bytes value = each.record.value.value_or(Bytes());
      values[each.record.offset.value].assign(value.begin(), value.end());
      return true;
    };
    const Bytes records = partition.records.bytes.value_or(Bytes());
    const auto next = visit_records(records, Offset(0), false, {}, true, scratch, keep);
    if (!next) throw std::runtime_error(next.error().message);
    for (const auto& range : partition.acquired_records) {
      for (int64_t at = range.first_offset.value; at <= range.last_offset.value; ++at) {
        if (values.contains(at)) {
          fetched.records.push_back({at, values[at], range.delivery_count});
        } else {
          acknowledge(at, QueueAck::gap);
        }
      }
    }
  }
  // A denied topic is the only error of these tests after which the session is of any use.
  const bool is_denied = fetched.error == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  if (fetched.error != ErrorCode::NONE && !is_denied) session_epoch_ = 0;
  return fetched;
}

std::vector<ShareClient::Record> ShareClient::take(size_t count) {
  std::vector<Record> records;
  eventually(kPatienceMs, [&] {
    for (Record& record : fetch().records) records.push_back(std::move(record));
    return records.size() >= count;
  });
  return records;
}

ErrorCode ShareClient::acknowledge(int64_t offset, QueueAck ack) {
  using Topic = ShareAcknowledgeRequest::AcknowledgeTopic;
  const std::vector<int8_t> types{static_cast<int8_t>(ack)};
  const std::vector<Topic::AcknowledgePartition::AcknowledgementBatch> batches{
      {Offset(offset), Offset(offset), types}};
  const std::vector<Topic::AcknowledgePartition> partitions{{partition_.partition, batches}};
  const std::vector<Topic> topics{{topic_id_, partitions}};
  ShareAcknowledgeRequest request;
  request.group_id = group_;
  request.member_id = member_;
  request.share_session_epoch = session_epoch_++;
  request.is_renew_ack = ack == QueueAck::renew;
  request.topics = topics;
  const auto response = call<ShareAcknowledgeResponse>(client_.broker(leader_), request);
  const ErrorCode error = response ? response->message.error_code : response.code();
  if (error != ErrorCode::NONE) return error;
  return response->message.responses[0].partitions[0].error_code;
}

}  // namespace quokka
