#include "integration-tests/simulation/write_probe.h"

#include <algorithm>

#include "protocol/messages/metadata.h"
#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka::simulation {
namespace {

constexpr Duration kProbeTimeout = Duration::millis(100);

}  // namespace

void WriteProbe::start(int partition, int healthy_broker, Duration interval) {
  interval_ = interval;
  partition_ = partition;
  healthy_broker_ = healthy_broker;
  loop_.post([this] { find_leader(); });
}

void WriteProbe::find_leader() {
  std::vector<MetadataRequest::MetadataRequestTopic> topics(1);
  topics[0].name = shape_.topic;
  MetadataRequest request;
  request.topics = topics;
  request.allow_auto_topic_creation = false;
  auto on_metadata = [this](Result<Answer<MetadataResponse>> answer) {
    if (answer)
      for (const auto& topic : answer->message.topics)
        for (const auto& each : topic.partitions)
          if (each.partition_index.value == partition_ && each.leader_id.value > 0)
            return write(each.leader_id.value);
    loop_.call_after(interval_, [this] { find_leader(); });
  };
  send<MetadataResponse>(connection(healthy_broker_), request, 12, std::move(on_metadata));
}

void WriteProbe::write(int leader) {
  if (is_finished_) return;
  ++writes_;
  const BatchFields batch_fields;
  BatchBuilder builder(batch_fields);
  const std::vector<uint8_t> value = encode_value(record_id(), 0);
  builder.add(loop_.wall_now().ms, std::nullopt, Bytes(value));
  batch_ = builder.build();
  history_.on_first_send(name_of(partition_), record_id(), true);

  std::vector<ProduceRequest::TopicProduceData::PartitionProduceData> partitions(1);
  partitions[0].index = PartitionIndex(partition_);
  partitions[0].records.bytes = Bytes(batch_);
  std::vector<ProduceRequest::TopicProduceData> topics(1);
  topics[0].name = shape_.topic;
  topics[0].partition_data = partitions;
  ProduceRequest request;
  request.acks = acks_;
  request.timeout_ms = 5000;
  request.topic_data = topics;
  auto on_response = [this, leader](Result<Answer<ProduceResponse>> answer) {
    if (!answer) return on_written(leader, answer.code(), {});
    const auto& response = answer->message.responses[0].partition_responses[0];
    on_written(leader, response.error_code, response.base_offset);
  };
  send<ProduceResponse>(connection(leader), request, 9, kProbeTimeout, std::move(on_response));
}

void WriteProbe::on_written(int leader, ErrorCode error, Offset offset) {
  if (error == ErrorCode::NONE) {
    history_.on_acknowledged(name_of(partition_), record_id(), offset, true);
    acknowledgements_.push_back(loop_.now());
  }
  loop_.call_after(interval_, [this, leader, error] {
    if (error == ErrorCode::NONE) return write(leader);
    connection(leader).disconnect("the next attempt must not wait for a backoff");
    find_leader();
  });
}

Duration WriteProbe::longest_pause_since(MonoTime begin) const {
  Duration longest;
  MonoTime last = begin;
  for (const MonoTime time : acknowledgements_) {
    longest = std::max(longest, time - last);
    last = std::max(last, time);
  }
  return std::max(longest, loop_.now() - last);
}

}  // namespace quokka::simulation
