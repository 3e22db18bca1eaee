#include "tools/bench/load.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "protocol/records/batch_builder.h"
#include "tools/bench/batch_reader.h"
#include "tools/bench/rate_schedule.h"
#include "tools/client/produce_call.h"

namespace quokka {
namespace {

constexpr size_t kReadBackMax = 100;  // the number of partitions whose last batch is read back

// Builds the batch that every request of a load carries.
std::vector<uint8_t> load_batch(const LoadSettings& settings, WallTime now) {
  constexpr size_t kRecordHeadBytesMax = 10;  // for a record without key and headers
  BatchBuilder builder({.compression = {settings.codec}});
  const std::vector<uint8_t> value(static_cast<size_t>(settings.record_bytes), 'x');
  do builder.add(now.ms, std::nullopt, value);
  while (builder.plain_size() + value.size() + kRecordHeadBytesMax <=
         static_cast<size_t>(settings.batch_bytes));
  return builder.build();
}

// Sends one PreparedProduce repeatedly over its own connection, and checks that the offsets are
// consecutive. Any error ends the run, which outlives this object.
class ProduceReplay {
 public:
  using OnWritten = std::function<void(ProduceReplay& replay, MonoTime began)>;

  ProduceReplay(LoadRun& run, const LedPartition& partition, PreparedProduce request,
                int32_t records, std::unique_ptr<Stream> stream, OnWritten on_written)
      : run_(run),
        partition_(partition),
        request_(std::move(request)),
        records_(records),
        on_written_(std::move(on_written)),
        connection_(
            std::move(stream),
            [this](Bytes response, MonoTime began) { on_response(response, began); },
            [&run](const Error& error) { run.fail(error); }) {}

  // Call flush() next, except from within `on_written`.
  void send(MonoTime began) { connection_.send_borrowed(request_.frame(), began); }
  void flush() { connection_.flush(); }
  size_t unanswered() const { return connection_.unanswered(); }

  const LedPartition& partition() const { return partition_; }
  Offset next() const { return next_; }  // The log end offset after the last response.
  int32_t batch_records() const { return records_; }

 private:
  void on_response(Bytes response, MonoTime began) {
    run_.count_request();
    const Result<Offset> first = request_.result(response);
    if (!first)
      return run_.fail({first.code(), "partition " + std::to_string(partition_.index.value) + ": " +
                                          first.error().message});
    if (*first != next_) return run_.fail(wrong_offset(partition_, next_, *first));
    next_ = Offset(first->value + records_);
    on_written_(*this, began);
  }

  LoadRun& run_;
  const LedPartition partition_;
  const PreparedProduce request_;
  const int32_t records_;
  const OnWritten on_written_;
  Offset next_ = partition_.end;
  FrameConnection connection_;
};

using Writers = std::vector<std::unique_ptr<ProduceReplay>>;
using Readers = std::vector<std::unique_ptr<BatchReader>>;

template <class Connections>
bool is_any_unanswered(const Connections& connections) {
  return std::ranges::any_of(connections, [](const auto& each) { return each->unanswered() > 0; });
}

Result<Writers> open_writers(LoadRun& run, const std::vector<LedPartition>& partitions, Bytes batch,
                             const ProduceReplay::OnWritten& on_written) {
  const LoadSettings& settings = run.settings();
  Writers writers;
  for (const LedPartition& partition : partitions) {
    ProduceRequestBuilder builder(settings.topic, settings.acks, settings.client.request_timeout);
    builder.add(partition.index, batch);
    Result<PreparedProduce> request = PreparedProduce::encode_once(
        builder.build(), partition.produce_version, settings.client.client_id);
    if (!request) return request.error();
    Result<std::unique_ptr<Stream>> stream = run.loop().connect(partition.leader);
    if (!stream) return stream.error();
    writers.push_back(std::make_unique<ProduceReplay>(run, partition, std::move(*request),
                                                      BatchView(batch).records_count(),
                                                      std::move(*stream), on_written));
  }
  return writers;
}

Result<Readers> open_readers(LoadRun& run, const std::vector<LedPartition>& partitions,
                             const BatchReader::OnRead& on_read) {
  Readers readers;
  for (const LedPartition& partition : partitions) {
    Result<std::unique_ptr<BatchReader>> reader = BatchReader::open(run, partition, on_read);
    if (!reader) return reader.error();
    readers.push_back(*std::move(reader));
  }
  return readers;
}

// Checks that the last batch of each partition can be read, and that the partition ends with it.
Status read_back(LoadRun& run, const Writers& writers) {
  const MonoTime end = run.loop().now() + run.settings().client.request_timeout;
  std::vector<LedPartition> partitions;
  for (size_t i = 0; i < std::min(writers.size(), kReadBackMax); ++i)
    partitions.push_back(writers[i]->partition());
  std::map<PartitionIndex, Offset> ends;
  for (const auto& writer : writers) ends[writer->partition().index] = writer->next();
  const Result<Readers> readers =
      open_readers(run, partitions, [&](BatchReader& reader, const BatchReader::Piece& piece) {
        const Offset wanted = ends[reader.partition().index];
        if (piece.next > wanted || piece.high_watermark > wanted)
          return run.fail(wrong_offset(reader.partition(), wanted, piece.high_watermark));
        const MonoTime now = run.loop().now();
        if (piece.high_watermark == wanted && piece.next == wanted) return;
        // With acks=1 the high watermark may lag behind the acknowledged records, so retry.
        if (now > end)
          return run.fail(
              {ErrorCode::REQUEST_TIMED_OUT, "records that were acknowledged cannot be read"});
        reader.ask(now);
      });
  if (!readers) return readers.error();
  for (size_t i = 0; i < readers->size(); ++i) {
    if (writers[i]->next() == writers[i]->partition().end) continue;
    (*readers)[i]->seek(Offset(writers[i]->next().value - writers[i]->batch_records()));
    (*readers)[i]->ask(run.loop().now());
    (*readers)[i]->flush();
  }
  while (is_any_unanswered(*readers))
    if (const Status waited = run.wait(); !waited) return waited;
  return {};
}

// Sends records on schedule and consumes them.
class EndToEnd {
 public:
  explicit EndToEnd(const LoadSettings& settings)
      : run_(settings), batch_(load_batch(settings, run_.loop().wall_now())) {}

  Result<LoadResult> measure() {
    const LoadSettings& settings = run_.settings();
    const auto partitions = run_.partitions();
    if (!partitions) return partitions.error();
    Result<Writers> writers =
        open_writers(run_, *partitions, batch_, [this](ProduceReplay&, MonoTime due) {
          run_.count_acknowledgement(run_.loop().now() - due);
        });
    if (!writers) return writers.error();
    const Result<Readers> readers = open_readers(
        run_, *partitions,
        [this](BatchReader& reader, const BatchReader::Piece& piece) { on_read(reader, piece); });
    if (!readers) return readers.error();
    if (const Status begun = run_.begin(); !begun) return begun.error();
    schedule_ = RateSchedule(run_.began(), settings.rate);
    total_ = std::max<int64_t>(schedule_.count_due(run_.began() + settings.duration) - 1, 1);
    for (const auto& reader : *readers) {
      reader->seek(reader->partition().end);
      reader->ask(run_.began());
      reader->flush();
    }
    if (const Status sent = send_all(*writers); !sent) return sent.error();
    return run_.finish();
  }

 private:
  Status send_all(const Writers& writers) {
    int64_t sent = 0;
    while (read_ < total_ || is_any_unanswered(writers)) {
      for (const int64_t due = std::min(schedule_.count_due(run_.loop().now()), total_); sent < due;
           ++sent) {
        ProduceReplay& writer = *writers[static_cast<size_t>(sent) % writers.size()];
        writer.send(schedule_.due(sent));
        writer.flush();
      }
      if (const Status waited =
              run_.wait(sent < total_ ? schedule_.due(sent) : MonoTime{INT64_MAX});
          !waited)
        return waited;
      const MonoTime last = std::max(last_read_, schedule_.due(sent));
      if (run_.loop().now() > last + run_.settings().client.request_timeout)
        return Error{ErrorCode::REQUEST_TIMED_OUT, std::to_string(total_ - read_) + " records of " +
                                                       std::to_string(total_) + " cannot be read"};
    }
    return {};
  }

  // Records go to the partitions round-robin, so a record's offset determines its number, and thus
  // the time at which it was due.
  void on_read(BatchReader& reader, const BatchReader::Piece& piece) {
    const MonoTime now = run_.loop().now();
    const LedPartition& partition = reader.partition();
    for (int64_t offset = piece.first.value; offset < piece.next.value; ++offset)
      run_.count_latency(
          now - schedule_.due((offset - partition.end.value) * run_.settings().connections +
                              partition.index.value));
    run_.count_records(piece.next.value - piece.first.value, piece.bytes);
    if (piece.next != piece.first) last_read_ = now;
    read_ += piece.next.value - piece.first.value;
    if (read_ < total_) reader.ask(now);
  }

  LoadRun run_;
  const std::vector<uint8_t> batch_;
  RateSchedule schedule_{{}, 1};
  int64_t total_ = 0, read_ = 0;
  MonoTime last_read_{};
};

}  // namespace

Result<LoadResult> write_load(const LoadSettings& settings) {
  LoadRun run(settings);
  const auto partitions = run.partitions();
  if (!partitions) return partitions.error();
  const std::vector<uint8_t> batch = load_batch(settings, run.loop().wall_now());
  const Result<Writers> writers =
      open_writers(run, *partitions, batch, [&run, &batch](ProduceReplay& writer, MonoTime began) {
        const MonoTime now = run.loop().now();
        run.count_records(writer.batch_records(), batch.size());
        run.count_latency(now - began);
        if (!run.is_over(now)) writer.send(now);
      });
  if (!writers) return writers.error();
  if (const Status begun = run.begin(); !begun) return begun.error();
  for (const auto& writer : *writers) {
    for (int32_t i = 0; i < settings.in_flight; ++i) writer->send(run.began());
    writer->flush();
  }
  while (is_any_unanswered(*writers))
    if (const Status waited = run.wait(); !waited) return waited.error();
  Result<LoadResult> result = run.finish();
  if (!result) return result;
  if (const Status read = read_back(run, *writers); !read) return read.error();
  return result;
}

Status await_followers(LoadSettings settings) {
  settings.in_flight = 1;
  settings.batch_bytes = 1;
  settings.bytes_max = 1;
  settings.on_progress = {};
  const Result<LoadResult> written = write_load(settings);
  return written ? Status() : written.error();
}

Result<LoadResult> read_load(const LoadSettings& settings) {
  LoadRun run(settings);
  const auto partitions = run.partitions();
  if (!partitions) return partitions.error();
  const Result<Readers> readers =
      open_readers(run, *partitions, [&run](BatchReader& reader, const BatchReader::Piece& piece) {
        const MonoTime now = run.loop().now();
        if (piece.high_watermark == reader.partition().first)
          return run.fail(
              invalid_request("topic " + run.settings().topic + " has an empty partition"));
        run.count_records(piece.next.value - piece.first.value, piece.bytes);
        run.count_latency(now - piece.began);
        const bool is_at_end = piece.next >= piece.high_watermark;
        if (is_at_end) reader.seek(reader.partition().first);
        if (is_at_end && run.settings().reads_once) return;
        if (!run.is_over(now)) reader.ask(now);
      });
  if (!readers) return readers.error();
  if (const Status begun = run.begin(); !begun) return begun.error();
  for (const auto& reader : *readers) {
    reader->ask(run.began());
    reader->flush();
  }
  while (is_any_unanswered(*readers))
    if (const Status waited = run.wait(); !waited) return waited.error();
  return run.finish();
}

Result<LoadResult> end_to_end_load(const LoadSettings& settings) {
  return EndToEnd(settings).measure();
}

}  // namespace quokka
