#include "tools/client/produce_call.h"

#include <utility>

#include "tools/client/frame_connection.h"

namespace quokka {
namespace {

// A response to `request` as it arrives, with its header.
Result<std::vector<uint8_t>> sample_response(const ProduceRequest& request, int16_t version,
                                             ErrorCode error, Offset offset) {
  ProduceResponse::TopicProduceResponse::PartitionProduceResponse partition;
  partition.index = request.topic_data.front().partition_data.front().index;
  partition.error_code = error;
  partition.base_offset = offset;
  ProduceResponse::TopicProduceResponse topic;
  topic.name = request.topic_data.front().name;
  topic.partition_responses = {&partition, 1};
  ProduceResponse response;
  response.responses = {&topic, 1};
  const Result<Encoded> body = encode(response, version);
  if (!body) return body.error();
  const ApiEntry* api = api_entry(static_cast<int16_t>(ApiKey::PRODUCE));
  std::vector<uint8_t> bytes = encode_response_header({}, api->response_header_version(version));
  append(bytes, *body);
  return bytes;
}

}  // namespace

ProduceRequestBuilder::ProduceRequestBuilder(std::string_view topic, int16_t acks,
                                             Duration timeout) {
  topic_.name = topic;
  request_.acks = acks;
  request_.timeout_ms = static_cast<int32_t>(timeout.to_millis());
}

void ProduceRequestBuilder::add(PartitionIndex partition, Bytes batch) {
  partitions_.push_back({partition, {batch}});
}

ProduceRequest ProduceRequestBuilder::build() {
  topic_.partition_data = partitions_;
  request_.topic_data = {&topic_, 1};
  return request_;
}

Result<Offset> produce_result(const ProduceResponse& response, PartitionIndex partition) {
  for (const auto& topic : response.responses) {
    for (const auto& result : topic.partition_responses) {
      if (result.index != partition) continue;
      if (result.error_code == ErrorCode::NONE) return result.base_offset;
      std::string message(name(result.error_code));
      if (result.error_message) message.append(": ").append(*result.error_message);
      return Error{result.error_code, std::move(message)};
    }
  }
  return Error{ErrorCode::UNKNOWN_SERVER_ERROR, "the broker's response omits the partition"};
}

Result<PreparedProduce> PreparedProduce::encode_once(const ProduceRequest& request, int16_t version,
                                                     const std::string& client_id) {
  Result<std::vector<uint8_t>> frame = frame_of(request, version, client_id);
  // All bits of -1 are set, so the first byte of its field differs from that of 0.
  auto plain = sample_response(request, version, ErrorCode::NONE, Offset(0));
  auto failed = sample_response(request, version, ErrorCode::UNKNOWN_SERVER_ERROR, Offset(0));
  auto shifted = sample_response(request, version, ErrorCode::NONE, Offset(-1));
  for (const auto* bytes : {&frame, &plain, &failed, &shifted})
    if (!*bytes) return bytes->error();
  PreparedProduce prepared;
  prepared.frame_ = std::move(*frame);
  prepared.partition_ = request.topic_data.front().partition_data.front().index;
  prepared.version_ = version;
  prepared.response_bytes_ = plain->size();
  prepared.error_at_ = place_of_difference(*plain, *failed);
  prepared.offset_at_ = place_of_difference(*plain, *shifted);
  return prepared;
}

Result<Offset> PreparedProduce::result(Bytes response) const {
  if (response.size() == response_bytes_ && load_be<int16_t>(response.data() + error_at_) == 0)
    return Offset(load_be<int64_t>(response.data() + offset_at_));
  Arena arena = Arena::for_frame(response.size());
  const auto decoded = message_in<ProduceResponse>(response, version_, arena);
  return decoded ? produce_result(*decoded, partition_) : decoded.error();
}

}  // namespace quokka
