#include "tools/bench/batch_writer.h"

#include <string>

#include "protocol/messages/produce.h"
#include "protocol/records/batch_builder.h"

namespace quokka {
namespace {

constexpr size_t kRecordHeadBytesMax =
    10;  // of a record without key and headers, besides its value

// A broker's answer with one partition, as it arrives.
Result<std::vector<uint8_t>> produce_answer(const std::string& topic, const LedPartition& of,
                                            ErrorCode error, Offset offset) {
  ProduceResponse::TopicProduceResponse::PartitionProduceResponse partition;
  partition.index = of.index;
  partition.error_code = error;
  partition.base_offset = offset;
  ProduceResponse::TopicProduceResponse written;
  written.name = topic;
  written.partition_responses = {&partition, 1};
  ProduceResponse response;
  response.responses = {&written, 1};
  const Result<Encoded> body = encode(response, of.produce_version);
  if (!body) return body.error();
  const ApiEntry* api = api_entry(static_cast<int16_t>(ApiKey::PRODUCE));
  std::vector<uint8_t> answer =
      encode_response_header({}, api->response_header_version(of.produce_version));
  append(answer, *body);
  return answer;
}

}  // namespace

PreparedBatch::PreparedBatch(const LoadSettings& settings, WallTime now) {
  BatchBuilder builder{BatchFields{}};
  const std::vector<uint8_t> value(static_cast<size_t>(settings.record_bytes), 'x');
  do builder.add(now.ms, std::nullopt, value);
  while (builder.plain_size() + value.size() + kRecordHeadBytesMax <=
         static_cast<size_t>(settings.batch_bytes));
  records = builder.records_count();
  bytes = builder.build();
}

Result<std::unique_ptr<BatchWriter>> BatchWriter::open(LoadRun& run, const LedPartition& partition,
                                                       const PreparedBatch& batch,
                                                       OnWritten on_written) {
  std::unique_ptr<BatchWriter> writer(
      new BatchWriter(run, partition, batch, std::move(on_written)));
  if (const Status encoded = writer->encode_frame(batch); !encoded) return encoded.error();
  if (const Status found = writer->find_layout(); !found) return found.error();
  Result<std::unique_ptr<Stream>> stream = run.loop().connect(partition.leader);
  if (!stream) return stream.error();
  writer->connection_ = std::make_unique<FrameConnection>(
      std::move(*stream),
      [self = writer.get()](Bytes answer, MonoTime began) { self->on_answer(answer, began); },
      [&run](const Error& error) { run.fail(error); });
  return writer;
}

Status BatchWriter::encode_frame(const PreparedBatch& batch) {
  using Topic = ProduceRequest::TopicProduceData;
  const LoadSettings& settings = run_.settings();
  Topic::PartitionProduceData partition{partition_.index, {Bytes(batch.bytes)}};
  Topic topic{settings.topic, {&partition, 1}};
  ProduceRequest request;
  request.acks = settings.acks;
  request.timeout_ms = static_cast<int32_t>(settings.client.request_timeout.to_millis());
  request.topic_data = {&topic, 1};
  Result<std::vector<uint8_t>> frame =
      frame_of(request, partition_.produce_version, settings.client.client_id);
  if (!frame) return frame.error();
  frame_ = std::move(*frame);
  return {};
}

Status BatchWriter::find_layout() {
  // All bits of -1 are set, so that the first byte of its field differs from that of 0.
  const std::string& topic = run_.settings().topic;
  const auto plain = produce_answer(topic, partition_, ErrorCode::NONE, Offset(0));
  const auto refused =
      produce_answer(topic, partition_, ErrorCode::UNKNOWN_SERVER_ERROR, Offset(0));
  const auto elsewhere = produce_answer(topic, partition_, ErrorCode::NONE, Offset(-1));
  for (const auto* answer : {&plain, &refused, &elsewhere})
    if (!*answer) return answer->error();
  layout_ = {plain->size(), place_of_difference(*plain, *refused),
             place_of_difference(*plain, *elsewhere)};
  return {};
}

void BatchWriter::on_answer(Bytes answer, MonoTime began) {
  run_.count_request();
  const Result<Offset> first = offset_in(answer);
  if (!first) return run_.fail(first.error());
  if (*first != next_) return run_.fail(wrong_offset(partition_, next_, *first));
  next_ = Offset(first->value + records_);
  on_written_(*this, began);
}

Result<Offset> BatchWriter::offset_in(Bytes answer) const {
  if (answer.size() == layout_.bytes && load_be<int16_t>(answer.data() + layout_.error_at) == 0)
    return Offset(load_be<int64_t>(answer.data() + layout_.offset_at));
  Arena arena = Arena::for_frame(answer.size());
  const Result<ProduceResponse> response =
      message_in<ProduceResponse>(answer, partition_.produce_version, arena);
  if (!response) return response.error();
  if (response->responses.empty() || response->responses.front().partition_responses.empty())
    return invalid_request("a broker's answer to a produce request names no partition");
  const auto& written = response->responses.front().partition_responses.front();
  if (written.error_code == ErrorCode::NONE) return written.base_offset;
  return refused_partition(partition_, written.error_code);
}

}  // namespace quokka
