#include "broker/queues/dead_letters/dead_letter_producer.h"

#include <string>
#include <utility>

#include "broker/log/append_rules.h"
#include "protocol/messages/produce.h"

namespace quokka {
namespace dead_letter_producer {
namespace {

constexpr int16_t kAcksAll = -1, kProduceVersion = 9;

std::string advice_for(ErrorCode error) {
  switch (error) {
    case ErrorCode::TOPIC_AUTHORIZATION_FAILED:
      return " If this lasts, allow the brokers' principal to write to that topic, which a leader "
             "that runs Apache Kafka or an earlier release requires.";
    case ErrorCode::INVALID_RECORD:
      return " A dead letter may have no key, so the topic must not be compacted.";
    case ErrorCode::MESSAGE_TOO_LARGE:
    case ErrorCode::RECORD_LIST_TOO_LARGE:
      return " Raise max.message.bytes of that topic.";
    default:
      return " Check that the partition has a leader and enough in-sync replicas.";
  }
}

// Keeps a batch alive until it is appended, and reports its first final result.
class LocalAppend final : public AppendQueue::Requester {
 public:
  LocalAppend(std::vector<uint8_t> batch, std::string topic, Traffic& traffic,
              Function<void(ErrorCode)> reached)
      : batch_(std::move(batch)),
        topic_(std::move(topic)),
        traffic_(traffic),
        reached_(std::move(reached)) {}

  MutableBytes batch() { return batch_; }
  void report(ErrorCode error) {
    if (reached_) std::exchange(reached_, nullptr)(error);
  }
  void on_appended(size_t, const Partition::Append& append, Duration) override {
    if (!append.result) return report(append.result.code());
    traffic_.on_produced(topic_, append.batch.bytes().size(),
                         static_cast<size_t>(append.batch.view().records_count()));
    if (!append.result->waits) report(ErrorCode::NONE);
  }

 private:
  std::vector<uint8_t> batch_;
  const std::string topic_;
  Traffic& traffic_;
  Function<void(ErrorCode)> reached_;
};

}  // namespace
}  // namespace dead_letter_producer

void DeadLetterProducer::produce(TopicId topic_id, PartitionIndex source,
                                 std::vector<uint8_t> batch, Function<void(Status)> done) {
  // The lookup is by id, because a new topic of the same name has not been checked.
  const ClusterViewPtr view = ports_.view.get();
  const TopicView* topic = view->topic(topic_id);
  if (topic == nullptr || topic->partitions.empty())
    return done(Error{ErrorCode::UNKNOWN_TOPIC_ID, "The dead-letter topic was deleted."});
  const int32_t count = topic->partitions.back().index.value + 1;
  const TopicPartition target{topic->name, PartitionIndex(source.value % count)};
  Reached reached = [target, done = std::move(done)](ErrorCode error) mutable {
    if (error == ErrorCode::NONE) return done({});
    done(Error{error, "The write to " + target.str() + " failed with " + std::string(name(error)) +
                          "." + dead_letter_producer::advice_for(error)});
  };
  const PartitionView* partition = topic->partition(target.partition);
  if (partition == nullptr) return reached(ErrorCode::LEADER_NOT_AVAILABLE);
  if (partition->leader == self_)
    return append_here(target, topic_id, std::move(batch), std::move(reached));
  send_to_leader(target, std::move(batch), std::move(reached));
}

void DeadLetterProducer::append_here(const TopicPartition& target, TopicId topic_id,
                                     std::vector<uint8_t> batch, Reached reached) {
  const PartitionPtr partition = ports_.replicas.find(target.topic, target.partition);
  if (!partition || (!partition->topic_id().is_zero() && partition->topic_id() != topic_id))
    return reached(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  AppendQueue& queue = AppendQueue::in(append_queue_, ports_.loop);
  const Result<Partition::AppendPermit> permit = partition->permit_append(
      dead_letter_producer::kAcksAll, std::nullopt, queue.is_backlogged(*partition));
  if (!permit) return reached(permit.code());
  const auto local = std::make_shared<dead_letter_producer::LocalAppend>(
      std::move(batch), target.topic, ports_.traffic, std::move(reached));
  const AppendRules rules = append_rules(*permit->config, RecordAuthor::broker);
  Validation validation = validate_append(local->batch(), target, rules, AppendOrigin::CLIENT,
                                          ports_.loop.wall_now(), {}, scratch_);
  if (const auto* rejected = std::get_if<AppendRefused>(&validation))
    return local->report(rejected->code);
  Partition::Append append{std::get<BatchToAppend>(std::move(validation)), permit->leader_epoch};
  append.on_done = [local, &loop = ports_.loop](ErrorCode error) {
    loop.post([local, error] { local->report(error); });
  };
  append.terms.give_up = ports_.loop.now() + kTimeout;
  queue.add(partition, std::move(append), local, 0);
}

void DeadLetterProducer::send_to_leader(const TopicPartition& target, std::vector<uint8_t> batch,
                                        Reached reached) {
  ProduceRequest::TopicProduceData::PartitionProduceData partition{target.partition,
                                                                   {Bytes(batch), 0}};
  ProduceRequest::TopicProduceData topic{target.topic, {&partition, 1}};
  const ProduceRequest request{std::nullopt,
                               dead_letter_producer::kAcksAll,
                               static_cast<int32_t>(kTimeout.to_millis()),
                               {&topic, 1}};
  // The request borrows the batch until the callback runs.
  auto on_response = [batch = std::move(batch), reached = std::move(reached)](
                         Result<Answer<ProduceResponse>> response) mutable {
    if (!response) return reached(response.code());
    const auto& topics = response->message.responses;
    if (topics.size() != 1 || topics.front().partition_responses.size() != 1)
      return reached(ErrorCode::UNKNOWN_SERVER_ERROR);
    reached(topics.front().partition_responses.front().error_code);
  };
  client_.send<ProduceResponse>(
      Recipient::leader_of(target), request,
      {dead_letter_producer::kProduceVersion, kTimeout + Duration::seconds(2)},
      std::move(on_response));
}

}  // namespace quokka
