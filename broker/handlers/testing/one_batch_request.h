// A produce request for tests of handlers.
#pragma once

#include <string_view>
#include <vector>

#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka {

// Owns a request with one batch for partition 0 of a topic, and the data that the request refers
// to. The topic's name must outlive it.
class OneBatchRequest {
 public:
  static std::vector<uint8_t> one_record(const BatchFields& fields = {}) {
    BatchBuilder builder(fields);
    builder.add(1, bytes_of("key"), bytes_of("value"));
    return builder.build();
  }

  OneBatchRequest(std::string_view topic, int16_t acks, std::vector<uint8_t> batch = one_record())
      : batch_(std::move(batch)), topics_{{topic, partitions_}} {
    partitions_[0].records.bytes = Bytes(batch_);
    request.acks = acks;
    request.timeout_ms = 30'000;
    request.topic_data = topics_;
  }
  OneBatchRequest(const OneBatchRequest&) = delete;
  OneBatchRequest& operator=(const OneBatchRequest&) = delete;

  ProduceRequest request;

 private:
  using Partitions = std::vector<ProduceRequest::TopicProduceData::PartitionProduceData>;

  const std::vector<uint8_t> batch_;
  Partitions partitions_ = Partitions(1);
  const std::vector<ProduceRequest::TopicProduceData> topics_;
};

}  // namespace quokka
