#include "tools/bench/batch_reader.h"

#include <string>

#include "protocol/messages/fetch.h"
#include "protocol/records/record_batch.h"

namespace quokka {
namespace {

constexpr int32_t kFetchWaitMs = 500;

}  // namespace

Result<std::unique_ptr<BatchReader>> BatchReader::open(LoadRun& run, const LedPartition& partition,
                                                       OnRead on_read) {
  std::unique_ptr<BatchReader> reader(new BatchReader(run, partition, std::move(on_read)));
  if (const Status encoded = reader->encode_frame(); !encoded) return encoded.error();
  Result<std::unique_ptr<Stream>> stream = run.loop().connect(partition.leader);
  if (!stream) return stream.error();
  reader->connection_ = std::make_unique<FrameConnection>(
      std::move(*stream),
      [self = reader.get()](Bytes answer, MonoTime began) { self->on_answer(answer, began); },
      [&run](const Error& error) { run.fail(error); });
  return reader;
}

Status BatchReader::encode_frame() {
  const LoadSettings& settings = run_.settings();
  const auto frame_from = [&](Offset offset) {
    FetchRequest::FetchTopic::FetchPartition partition;
    partition.partition = partition_.index;
    partition.fetch_offset = offset;
    partition.partition_max_bytes = settings.fetch_bytes;
    FetchRequest::FetchTopic topic;
    topic.topic = settings.topic;
    topic.partitions = {&partition, 1};
    FetchRequest request;
    request.max_wait_ms = kFetchWaitMs;
    request.min_bytes = 1;
    request.max_bytes = settings.fetch_bytes;
    request.topics = {&topic, 1};
    return frame_of(request, partition_.fetch_version, settings.client.client_id);
  };
  Result<std::vector<uint8_t>> frame = frame_from(Offset(0));
  if (!frame) return frame.error();
  // All bits of -1 are set, so that the first byte of the field differs from that of 0.
  offset_at_ = place_of_difference(*frame, *frame_from(Offset(-1)));
  frame_ = std::move(*frame);
  return {};
}

void BatchReader::ask(MonoTime began) {
  store_be(frame_.data() + offset_at_, next_.value);
  connection_->send_borrowed(frame_, began);
}

void BatchReader::on_answer(Bytes answer, MonoTime began) {
  run_.count_request();
  Result<Piece> piece = piece_in(answer);
  if (!piece) return run_.fail(piece.error());
  piece->began = began;
  on_read_(*this, *piece);
}

Result<BatchReader::Piece> BatchReader::piece_in(Bytes answer) {
  Arena arena = Arena::for_frame(answer.size());
  const Result<FetchResponse> response =
      message_in<FetchResponse>(answer, partition_.fetch_version, arena);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused_partition(partition_, response->error_code);
  if (response->responses.empty() || response->responses.front().partitions.empty())
    return invalid_request("a broker's answer to a fetch request names no partition");
  const auto& read = response->responses.front().partitions.front();
  if (read.error_code != ErrorCode::NONE) return refused_partition(partition_, read.error_code);
  Piece piece{next_, next_, 0, read.high_watermark, {}};
  BatchCursor batches(read.records.bytes.value_or(Bytes()));
  while (const std::optional<BatchView> batch = batches.next()) {
    const bool is_first = piece.next == piece.first;
    // A partition whose first records were deleted may begin within a batch.
    const bool follows = is_first ? batch->base_offset() <= next_ && next_ < batch->next_offset()
                                  : batch->base_offset() == next_;
    if (!follows) return wrong_offset(partition_, next_, batch->base_offset());
    if (is_first && !batch->crc_is_valid())
      return Error{
          ErrorCode::CORRUPT_MESSAGE,
          "partition " + std::to_string(partition_.index.value) + ": a batch has a wrong checksum"};
    piece.next = next_ = batch->next_offset();
  }
  piece.bytes = batches.position();
  return piece;
}

}  // namespace quokka
