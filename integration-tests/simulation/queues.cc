#include "integration-tests/simulation/queues.h"

#include <algorithm>

#include "integration-tests/simulation/broker_server.h"
#include "integration-tests/simulation/queue/queue_member.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/share_fetch.h"

namespace quokka::simulation {
namespace {

constexpr Duration kQueueLock = Duration::seconds(3);
constexpr std::string_view kQueueGroup = "workers", kOffsetReset = "share.auto.offset.reset";
constexpr int8_t kGroupResource = 32;

}  // namespace

// Learns the ids of the topics, sets the group's configs, and waits until every broker has them.
class Queue::Administrator final : public Client {
 public:
  Administrator(Queue& queue, Task done)
      : Client(queue.agenda_, queue.network_, queue.shape_, 70),
        topics_(queue.topics_),
        done_(std::move(done)) {
    loop_.post([this] { find_topics(); });
  }
  ~Administrator() override { loop_.stop(); }

  const std::string& topic_of(Uuid id) const { return names_.at(id); }

 private:
  void retry(Task task) { loop_.call_after(Duration::millis(200), std::move(task)); }

  void find_topics() {
    if (names_.size() == topics_.size()) return configure();
    MetadataRequest request;
    request.topics = std::nullopt;
    send<MetadataResponse>(connection(any_broker()), request, 12, [this](auto response) {
      retry([this] { find_topics(); });
      if (!response) return;
      for (const auto& topic : response->message.topics) {
        const auto found = std::find(topics_.begin(), topics_.end(), topic.name);
        if (found != topics_.end() && !topic.topic_id.is_zero()) names_[topic.topic_id] = *found;
      }
    });
  }

  void configure() {
    using Resource = IncrementalAlterConfigsRequest::AlterConfigsResource;
    const std::vector<Resource::AlterableConfig> configs{
        {kOffsetReset, 0, "earliest"},
        {"share.isolation.level", 0, topics_.size() > 1 ? "read_committed" : "read_uncommitted"}};
    const std::vector<Resource> resources{{kGroupResource, kQueueGroup, configs}};
    IncrementalAlterConfigsRequest request;
    request.resources = resources;
    send<IncrementalAlterConfigsResponse>(connection(any_broker()), request, 1, [this](auto got) {
      if (got && got->message.responses[0].error_code == ErrorCode::NONE) return await_configs(1);
      retry([this] { configure(); });
    });
  }

  void await_configs(int broker) {
    if (broker > shape_.brokers) return done_();
    const std::vector<std::string_view> keys{kOffsetReset};
    const std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources{
        {kGroupResource, kQueueGroup, Array<std::string_view>(keys)}};
    DescribeConfigsRequest request;
    request.resources = resources;
    send<DescribeConfigsResponse>(connection(broker), request, 4, [this, broker](auto got) {
      const bool has_them = got && !got->message.results[0].configs.empty() &&
                            got->message.results[0].configs[0].value == "earliest";
      if (has_them) return await_configs(broker + 1);
      retry([this, broker] { await_configs(broker); });
    });
  }

  const std::vector<std::string>& topics_;
  Task done_;
  std::map<Uuid, std::string> names_;
};

// The machine of one consumer.
class Queue::Consumer final : public Client {
 public:
  Consumer(Queue& queue, int id)
      : Client(queue.agenda_, queue.network_, queue.shape_, id),
        client_{loop_,
                *streams_,
                draw(),
                queue.checker_,
                std::string(kQueueGroup),
                queue.topics_,
                {},
                draw().span(Duration::millis(100), Duration::millis(900)),
                true} {
    for (int broker = 1; broker <= shape_.brokers; ++broker) {
      client_.brokers[broker] = connection(broker).settings();
    }
    loop_.post([this] { consumer_.emplace(client_, host()); });
  }
  ~Consumer() override { loop_.stop(); }

  QueueClient& client() { return client_; }

 private:
  QueueClient client_;
  std::optional<QueueMember> consumer_;
};

Queue::Queue(Agenda& agenda, Network& network, const ClusterShape& shape,
             std::vector<std::string> topics)
    : agenda_(agenda),
      network_(network),
      shape_(shape),
      topics_(std::move(topics)),
      delivery_limit_(static_cast<int16_t>(agenda.draw.between(2, 6))),
      locks_max_(agenda.draw.one_in(2) ? 100 : 2000),
      checker_(kQueueLock, delivery_limit_) {}

Queue::~Queue() = default;

Properties Queue::broker_properties() const {
  return {
      {"group.share.min.record.lock.duration.ms", "1000"},
      {"group.share.record.lock.duration.ms", std::to_string(kQueueLock.to_millis())},
      {"group.share.delivery.count.limit", std::to_string(delivery_limit_)},
      {"group.share.partition.max.record.locks", std::to_string(locks_max_)},
      {"group.share.min.heartbeat.interval.ms", "500"},
      {"group.share.heartbeat.interval.ms", "800"},
      {"group.share.min.session.timeout.ms", "6000"},
      {"group.share.session.timeout.ms", "6000"},
      {"offsets.topic.num.partitions", "1"},
      {"share.coordinator.state.topic.num.partitions", "1"},
      // Snapshots and the deletion of old state happen several times in a run.
      {"share.coordinator.snapshot.update.records.per.snapshot", "20"},
      {"share.coordinator.cold.partition.snapshot.interval.ms", "10000"},
      {"share.coordinator.state.topic.prune.interval.ms", "10000"},
      {"share.coordinator.state.topic.segment.bytes", "20000"},
  };
}

void Queue::start() {
  administrator_ = std::make_unique<Administrator>(*this, [this] {
    const int64_t count = agenda_.draw.between(2, 3);
    for (int id = 71; id <= 70 + count; ++id) {
      consumers_.push_back(std::make_unique<Consumer>(*this, id));
    }
  });
}

void Queue::drain() {
  for (const auto& each : consumers_) each->client().is_draining = true;
}

void Queue::on_share_fetch_answered(const Response& response, int16_t version) {
  ClientResponse copy;
  for (const Encoded::Chunk& chunk : response.body.chunks()) {
    copy.frame.insert(copy.frame.end(), chunk.bytes.begin(), chunk.bytes.end());
    copy.frame.resize(copy.frame.size() + chunk.hole_bytes);
  }
  const auto decoded = decode_response<ShareFetchResponse>(std::move(copy), version);
  QUOKKA_CHECK(decoded.ok(), "a ShareFetch response cannot be decoded");
  for (const auto& topic : decoded->message.responses) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition name{administrator_->topic_of(topic.topic_id),
                                partition.partition_index};
      for (const auto& range : partition.acquired_records) {
        for (Offset at = range.first_offset; at <= range.last_offset; at = at + 1) {
          checker_.on_handed_out({name, at}, range.delivery_count);
        }
      }
    }
  }
}

std::string Queue::any_host() { return agenda_.draw.one_of(consumers_)->host(); }

std::string Queue::last_errors() const {
  std::string text;
  for (const auto& each : consumers_) {
    if (!each->client().last_error.empty()) text += "; " + each->client().last_error;
  }
  return text;
}

}  // namespace quokka::simulation
