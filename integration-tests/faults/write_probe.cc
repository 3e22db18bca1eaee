#include "integration-tests/faults/write_probe.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "protocol/client/host_port.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/client/typed_call.h"
#include "protocol/client/waiting_loop.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka {

// The state of the probe's thread.
class WriteProbe::Client {
 public:
  Client(WriteProbe& probe, const std::map<int, HostPort>& addresses)
      : probe_(probe), partitions_(probe.acknowledged_.size()) {
    BatchBuilder builder({});
    builder.add(loop_.wall_now().ms, std::nullopt, Bytes());
    batch_ = builder.build();
    for (const auto& [id, address] : addresses)
      brokers_.try_emplace(id, loop_, streams_,
                           ClientSettings{.host = address.host,
                                          .port = address.port,
                                          .client_id = "probe",
                                          .connect_timeout = Duration::seconds(1),
                                          .request_timeout = Duration::seconds(3),
                                          .reconnect_backoff_max = kInterval});
  }

  void run() {
    do {
      for (const auto& [id, connection] : brokers_)
        if (connection.unanswered() == 0) request_metadata(id);
      for (size_t index = 0; index < partitions_.size(); ++index) produce(index);
    } while (!loop_.run_until([this] { return probe_.is_stopping_.load(); }, kInterval));
  }

 private:
  static constexpr Duration kInterval = Duration::millis(100);
  static constexpr int16_t kMetadataVersion = 7, kProduceVersion = 3;

  using Metadata = MetadataResponse::MetadataResponseTopic::MetadataResponsePartition;
  struct Partition {
    int leader = -1;
    int32_t leader_epoch = -1;
    int leader_changes = -1;  // The first leader is not a change.
    MonoTime changed_at{};
    // A connection for each partition keeps a blocked write from delaying the others.
    std::optional<ClientConnection> connection;
  };

  void request_metadata(int broker) {
    std::vector<MetadataRequest::MetadataRequestTopic> topics(1);
    topics[0].name = probe_.topic_;
    MetadataRequest request;
    request.topics = topics;
    request.allow_auto_topic_creation = false;
    const auto on_response = [this, broker](Result<Answer<MetadataResponse>> response) {
      if (!response) return;
      for (const auto& topic : response->message.topics)
        for (const Metadata& metadata : topic.partitions) on_metadata(broker, metadata);
    };
    send<MetadataResponse>(brokers_.at(broker), request, kMetadataVersion, on_response);
  }

  void on_metadata(int broker, const Metadata& metadata) {
    const auto index = static_cast<size_t>(metadata.partition_index.value);
    Partition& partition = partitions_.at(index);
    const int leader = metadata.leader_id.value;
    if (leader < 0) return;
    if (metadata.leader_epoch.value <= partition.leader_epoch) {
      if (leader == broker && leader != partition.leader)
        probe_.stale_leader_ms_ =
            std::max(probe_.stale_leader_ms(), (loop_.now() - partition.changed_at).to_millis());
      return;
    }
    partition.leader_epoch = metadata.leader_epoch.value;
    if (std::exchange(partition.leader, leader) == leader) return;
    partition.changed_at = loop_.now();
    probe_.leader_changes_ = std::max(probe_.leader_changes(), ++partition.leader_changes);
    partition.connection.emplace(loop_, streams_, brokers_.at(leader).settings());
    produce(index);
  }

  void produce(size_t index) {
    std::optional<ClientConnection>& connection = partitions_[index].connection;
    if (!connection || connection->unanswered() > 0) return;
    std::vector<ProduceRequest::TopicProduceData::PartitionProduceData> records(1);
    records[0].index = PartitionIndex(static_cast<int32_t>(index));
    records[0].records.bytes = Bytes(batch_);
    std::vector<ProduceRequest::TopicProduceData> topics = {{probe_.topic_, records}};
    ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 2500;
    request.topic_data = topics;
    const auto on_response = [this, index](Result<Answer<ProduceResponse>> response) {
      if (!response) return;
      if (response->message.responses[0].partition_responses[0].error_code == ErrorCode::NONE)
        ++probe_.acknowledged_[index];
    };
    send<ProduceResponse>(*connection, request, kProduceVersion, on_response);
  }

  WriteProbe& probe_;
  std::vector<uint8_t> batch_;
  WaitingLoop loop_;
  TcpStreams streams_{loop_.io_context(), loop_};
  std::map<int, ClientConnection> brokers_;
  std::vector<Partition> partitions_;
};

WriteProbe::WriteProbe(const LocalCluster& cluster, std::string topic, size_t partitions)
    : topic_(std::move(topic)), acknowledged_(partitions) {
  std::map<int, HostPort> addresses;
  for (int id : cluster.broker_ids()) addresses[id] = parse_servers(cluster.address(id))->front();
  thread_ = std::thread([this, addresses] { Client(*this, addresses).run(); });
}

WriteProbe::~WriteProbe() {
  is_stopping_ = true;
  thread_.join();
}

}  // namespace quokka
