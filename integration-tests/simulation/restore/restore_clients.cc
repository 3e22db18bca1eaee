#include "integration-tests/simulation/restore/restore_clients.h"

#include "coord/znodes/config.h"
#include "coord/znodes/controller.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka::simulation {
namespace {

constexpr int32_t kBrokerWaitMs = 500;
constexpr Duration kClientWait = Duration::millis(700);
constexpr int64_t kOldRecordAgeMs = 7'200'000;

}  // namespace

ShortLivedProducers::ShortLivedProducers(RestoredCluster& cluster, RestoreChecker& checker, int id,
                                         int64_t old_percent)
    : Client(cluster.agenda, cluster.network, cluster.shape, id),
      cluster_(cluster),
      checker_(checker),
      old_percent_(old_percent) {
  after_pause(&ShortLivedProducers::begin_producer);
}

void ShortLivedProducers::after_pause(void (ShortLivedProducers::*step)()) {
  loop_.call_after(Duration::millis(30) + draw().span({}, pause_max_), [this, step] {
    pause_max_ == Duration() ? after_pause(step) : (this->*step)();
  });
}

void ShortLivedProducers::begin_producer() {
  tp_.reset();
  batch_.clear();
  sequence_ = 0;
  retries_left_ = draw().one_in(4) ? 8 : 1;
  InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  auto on_response = [this](Result<Answer<InitProducerIdResponse>> answer) {
    if (!answer || answer->message.error_code != ErrorCode::NONE)
      return after_pause(&ShortLivedProducers::begin_producer);
    producer_id_ = answer->message.producer_id;
    find_leader();
  };
  send<InitProducerIdResponse>(connection(cluster_.any_broker().value), request, 4, kClientWait,
                               std::move(on_response));
}

void ShortLivedProducers::find_leader() {
  MetadataRequest request;
  request.topics = std::nullopt;
  auto on_response = [this](Result<Answer<MetadataResponse>> answer) {
    if (!answer) return retry();
    std::vector<std::pair<TopicPartition, BrokerId>> choices;
    for (const auto& topic : answer->message.topics)
      for (const auto& each : topic.partitions) {
        const TopicPartition tp{std::string(topic.name.value_or("")), each.partition_index};
        if (each.leader_id.value > 0 && tp == tp_.value_or(tp))
          choices.emplace_back(tp, each.leader_id);
      }
    if (choices.empty()) return retry();
    std::tie(tp_, leader_) = draw().one_of(choices);
    write();
  };
  send<MetadataResponse>(connection(cluster_.any_broker().value), request, 12, kClientWait,
                         std::move(on_response));
}

void ShortLivedProducers::write() {
  if (batch_.empty()) {
    const bool is_old = draw().between(1, 100) <= old_percent_;
    number_ = checker_.on_first_send(*tp_, is_old);
    BatchFields header;
    header.producer_id = producer_id_;
    header.producer_epoch = ProducerEpoch(0);
    header.base_sequence = sequence_++;
    BatchBuilder builder(header);
    const std::vector<uint8_t> value = encode_value({0, number_}, 100);
    builder.add(loop_.wall_now().ms - (is_old ? kOldRecordAgeMs : 0), std::nullopt, Bytes(value));
    batch_ = builder.build();
  }
  std::vector<ProduceRequest::TopicProduceData::PartitionProduceData> partitions(1);
  partitions[0].index = tp_->partition;
  partitions[0].records.bytes = Bytes(batch_);
  std::vector<ProduceRequest::TopicProduceData> topics(1);
  topics[0].name = tp_->topic;
  topics[0].partition_data = partitions;
  ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kBrokerWaitMs;
  request.topic_data = topics;
  auto on_response = [this](Result<Answer<ProduceResponse>> answer) {
    if (!answer) return retry();
    const auto& response = answer->message.responses[0].partition_responses[0];
    if (response.error_code != ErrorCode::NONE &&
        response.error_code != ErrorCode::DUPLICATE_SEQUENCE_NUMBER)
      return retry();
    checker_.on_acknowledged(number_, leader_, response.base_offset);
    batch_.clear();
    after_pause(draw().one_in(2) ? &ShortLivedProducers::begin_producer
                                 : &ShortLivedProducers::write);
  };
  send<ProduceResponse>(connection(leader_.value), request, 9, kClientWait, std::move(on_response));
}

void ShortLivedProducers::retry() {
  after_pause(retries_left_-- > 0 ? &ShortLivedProducers::find_leader
                                  : &ShortLivedProducers::begin_producer);
}

// The tasks may borrow from this frame, because no task runs after a violation.
template <class Reply, class Request>
void RestoreAdmin::call(const std::string& what, const Request& request, int16_t version) {
  cluster_.note("the operator " + what);
  const auto controller = znodes::parse_controller(cluster_.znode(znodes::kController));
  const BrokerId target = controller ? controller->broker : cluster_.any_broker();
  bool is_done = false;
  loop_.post([&] {
    connection(target.value).disconnect("each command has its own connection");
    send<Reply>(connection(target.value), request, version, kClientWait,
                [&](auto) { is_done = true; });
  });
  if (!cluster_.run_until(Duration::seconds(30), [&] { return is_done; }))
    cluster_.violated("liveness: a request does not time out");
}

void RestoreAdmin::create_topic(const std::string& topic, const Properties& configs,
                                bool is_replicated) {
  std::string what = "creates " + topic;
  std::vector<CreateTopicsRequest::CreatableTopic::CreatableTopicConfig> entries;
  for (const auto& [key, value] : configs) {
    entries.push_back({key, value});
    what += " " + key + "=" + value;
  }
  std::vector<CreateTopicsRequest::CreatableTopic> topics(1);
  topics[0].name = topic;
  topics[0].num_partitions = 1;
  topics[0].replication_factor =
      static_cast<int16_t>(draw().one_in(8) && !is_replicated ? 1 : draw().between(2, 3));
  topics[0].configs = entries;
  CreateTopicsRequest request;
  request.topics = topics;
  request.timeout_ms = kBrokerWaitMs;
  call<CreateTopicsResponse>(what, request, 7);
}

void RestoreAdmin::delete_topic(const std::string& topic) {
  const std::vector<std::string_view> names{topic};
  DeleteTopicsRequest request;
  request.topic_names = names;
  request.timeout_ms = kBrokerWaitMs;
  call<DeleteTopicsResponse>("deletes " + topic + " with id " + cluster_.topic(topic).id.str(),
                             request, 5);
}

void RestoreAdmin::add_partition(const std::string& topic) {
  const auto count = static_cast<int32_t>(cluster_.topic(topic).partitions.size());
  const std::vector<CreatePartitionsRequest::CreatePartitionsTopic> topics{
      {topic, count + 1, std::nullopt}};
  CreatePartitionsRequest request;
  request.topics = topics;
  request.timeout_ms = kBrokerWaitMs;
  call<CreatePartitionsResponse>("adds a partition to " + topic, request, 3);
}

void RestoreAdmin::reassign(const TopicPartition& tp) {
  std::vector<BrokerId> replicas = cluster_.shuffled_brokers();
  replicas.resize(draw().one_in(3) ? 3 : 2);
  std::string what = "reassigns " + tp.str() + " to";
  for (const BrokerId id : replicas) what += " " + cluster_.broker(id).host();
  using Topic = AlterPartitionReassignmentsRequest::ReassignableTopic;
  const std::vector<Topic::ReassignablePartition> partitions{{tp.partition, replicas}};
  const std::vector<Topic> topics{{tp.topic, partitions}};
  AlterPartitionReassignmentsRequest request;
  request.topics = topics;
  call<AlterPartitionReassignmentsResponse>(what, request, 0);
}

void RestoreAdmin::elect_unclean(const TopicPartition& tp) {
  const std::vector<PartitionIndex> partitions{tp.partition};
  const std::vector<ElectLeadersRequest::TopicPartitions> topics{{tp.topic, partitions}};
  ElectLeadersRequest request;
  request.election_type = 1;
  request.topic_partitions = topics;
  request.timeout_ms = kBrokerWaitMs;
  call<ElectLeadersResponse>("requests an unclean election for " + tp.str(), request, 2);
}

bool RestoreAdmin::set_config(const std::string& topic, const std::string& key,
                              const std::string& value) {
  const auto is_stored = [&] {
    const std::string path = znodes::config_path(znodes::ConfigType::topics, topic);
    Result<znodes::ConfigMap> stored = znodes::parse_config(path, cluster_.znode(path));
    return stored && (*stored)[key] == value;
  };
  if (is_stored()) return true;
  constexpr int8_t kSetOperation = 0, kTopicResourceType = 2;
  using Altered = IncrementalAlterConfigsRequest::AlterConfigsResource;
  const std::vector<Altered::AlterableConfig> configs{{key, kSetOperation, value}};
  const std::vector<Altered> resources{{kTopicResourceType, topic, configs}};
  IncrementalAlterConfigsRequest request;
  request.resources = resources;
  call<IncrementalAlterConfigsResponse>("sets " + key + "=" + value + " for " + topic, request, 1);
  cluster_.run_for(Duration::millis(50));
  return is_stored();
}

}  // namespace quokka::simulation
