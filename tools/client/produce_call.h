// The Produce requests of all tools, and the results in their responses.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/messages/produce.h"

namespace quokka {

// Builds a request with batches of one topic. It borrows the topic's name and the batches.
class ProduceRequestBuilder {
 public:
  ProduceRequestBuilder(std::string_view topic, int16_t acks, Duration timeout);

  // At most one batch for each partition.
  void add(PartitionIndex partition, Bytes batch);
  // The request borrows from this builder.
  ProduceRequest build();

 private:
  ProduceRequest request_;
  ProduceRequest::TopicProduceData topic_;
  std::vector<ProduceRequest::TopicProduceData::PartitionProduceData> partitions_;
};

// The base offset that the leader gave the partition's batch, or the leader's error.
Result<Offset> produce_result(const ProduceResponse& response, PartitionIndex partition);

// A request with one batch that is encoded once and sent many times over a FrameConnection. A
// benchmark uses it to keep the client's CPU time out of the measurement. Immutable.
class PreparedProduce {
 public:
  // `request` must have one batch. Fails if encode() does.
  static Result<PreparedProduce> encode_once(const ProduceRequest& request, int16_t version,
                                             const std::string& client_id);

  Bytes frame() const { return frame_; }
  // As produce_result(), but a successful response is not decoded: all of them have the same
  // layout, so it is enough to read two fields.
  Result<Offset> result(Bytes response) const;

 private:
  std::vector<uint8_t> frame_;
  PartitionIndex partition_;
  int16_t version_ = 0;
  size_t response_bytes_ = 0, error_at_ = 0, offset_at_ = 0;
};

}  // namespace quokka
