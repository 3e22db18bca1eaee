#include "integration-tests/simulation/link/site_client.h"

#include "protocol/base/topic_name.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka::simulation {

SiteClient::SiteClient(const SitePorts& ports, const Site& site)
    : Client(ports.agenda, ports.network, site.shape(), site.shape().host_offset), site_(site) {
  loop_.post([this] { go_on(); });
}

template <class Reply, class Request>
void SiteClient::send_to_all(const Request& request, int16_t version) {
  for (int broker = 1; broker <= shape_.brokers; ++broker)
    send<Reply>(connection(broker), request, version, [](const auto&) {});
}

void SiteClient::go_on() {
  loop_.call_after(draw().span({}, Duration::millis(400)), [this] { go_on(); });
  const auto& logs = site_.state().logs;
  if (!is_active_ || logs.empty()) return;
  const auto& [partition, log] = *std::next(logs.begin(), draw().between(0, std::ssize(logs) - 1));
  if (is_internal_topic(partition.topic)) return;
  if (draw().one_in(4)) return commit(partition, Offset(draw().between(0, log.end.value)));
  if (!site_.state().feeds.contains(partition.topic) || draw().one_in(4))
    write(partition, [](ErrorCode) {});
}

void SiteClient::write(const TopicPartition& partition, std::function<void(ErrorCode)> done) {
  const int leader = site_.state().logs.at(partition).leader;
  loop_.post([this, partition, leader, done = std::move(done)] {
    BatchBuilder builder({});
    for (int64_t left = draw().between(1, 3); left > 0; --left) {
      // The sites take turns in the milliseconds, so that no two records have the same timestamp.
      last_tick_ = std::max(last_tick_ + 1, loop_.wall_now().ms / 3);
      const std::string text = std::to_string(draw().between(0, 4));
      const std::optional<Bytes> bytes = bytes_of(text);
      builder.add(3 * last_tick_ + site_.name()[0] % 3,
                  partition.topic.ends_with("table") ? bytes : std::nullopt,
                  draw().one_in(5) ? std::nullopt : bytes);
    }
    // The connection borrows the batch until the response.
    const auto batch = std::make_shared<const std::vector<uint8_t>>(builder.build());
    using Topic = ProduceRequest::TopicProduceData;
    std::vector<Topic::PartitionProduceData> partitions(1);
    partitions[0].index = partition.partition;
    partitions[0].records.bytes = Bytes(*batch);
    const std::vector<Topic> topics{{partition.topic, partitions}};
    ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 1000;
    request.topic_data = topics;
    send<ProduceResponse>(connection(leader), request, 9, [done, batch](const auto& response) {
      done(response ? response->message.responses[0].partition_responses[0].error_code
                    : response.code());
    });
  });
}

void SiteClient::commit(const TopicPartition& partition, Offset offset) {
  // One group runs only where the topic takes writes, and the other one everywhere.
  const bool roams = site_.state().feeds.contains(partition.topic) || draw().one_in(2);
  const std::string group = roams ? "roaming" : "settled";
  if (!site_.state().logs.contains({std::string(kGroupMetadataTopic), PartitionIndex(0)})) {
    FindCoordinatorRequest search;
    search.key = group;
    return send_to_all<FindCoordinatorResponse>(search, 3);
  }
  using Topic = OffsetCommitRequest::OffsetCommitRequestTopic;
  const std::string metadata = site_.name() + std::to_string(++commits_);
  std::vector<Topic::OffsetCommitRequestPartition> partitions(1);
  partitions[0].partition_index = partition.partition;
  partitions[0].committed_offset = offset;
  partitions[0].committed_metadata = metadata;
  const std::vector<Topic> topics{{partition.topic, partitions}};
  OffsetCommitRequest request;
  request.group_id = group;
  request.topics = topics;
  const int coordinator =
      site_.state().logs.at({std::string(kGroupMetadataTopic), PartitionIndex(0)}).leader;
  send<OffsetCommitResponse>(connection(coordinator), request, 7, [](const auto&) {});
}

void SiteClient::create_topic(const std::string& topic) {
  loop_.post([this, topic] {
    using Topic = CreateTopicsRequest::CreatableTopic;
    const std::vector<Topic::CreatableTopicConfig> compaction{{"cleanup.policy", "compact"},
                                                              {"min.cleanable.dirty.ratio", "0.01"},
                                                              {"segment.ms", "1500"}};
    std::vector<Topic> topics(1);
    topics[0].name = topic;
    topics[0].num_partitions = 1;
    topics[0].replication_factor = -1;
    if (topic.ends_with("table")) topics[0].configs = compaction;
    send_to_all<CreateTopicsResponse>(CreateTopicsRequest{topics, 1000}, 7);
  });
}

void SiteClient::delete_topic(const std::string& topic) {
  loop_.post([this, topic] {
    const std::vector<std::string_view> names{topic};
    DeleteTopicsRequest request;
    request.topic_names = names;
    send_to_all<DeleteTopicsResponse>(request, 5);
  });
}

void SiteClient::add_partition(const std::string& topic) {
  loop_.post([this, topic] {
    const std::vector<CreatePartitionsRequest::CreatePartitionsTopic> topics{
        {topic, 2, std::nullopt}};
    send_to_all<CreatePartitionsResponse>(CreatePartitionsRequest{topics}, 3);
  });
}

void SiteClient::purge(const TopicPartition& partition, Offset end) {
  loop_.post([this, partition, end] {
    using Topic = DeleteRecordsRequest::DeleteRecordsTopic;
    const std::vector<Topic::DeleteRecordsPartition> partitions{{partition.partition, end}};
    const std::vector<Topic> topics{{partition.topic, partitions}};
    send_to_all<DeleteRecordsResponse>(DeleteRecordsRequest{topics, 1000}, 2);
  });
}

void SiteClient::set_quota(int64_t bytes_per_second) {
  loop_.post([this, bytes_per_second] {
    using Entry = AlterClientQuotasRequest::EntryData;
    const std::vector<Entry::EntityData> all_clients{{"client-id", std::nullopt}};
    const std::vector<Entry::OpData> changes{
        {"consumer_byte_rate", static_cast<double>(bytes_per_second), bytes_per_second == 0}};
    const std::vector<Entry> entries{{all_clients, changes}};
    send_to_all<AlterClientQuotasResponse>(AlterClientQuotasRequest{entries}, 1);
  });
}

}  // namespace quokka::simulation
