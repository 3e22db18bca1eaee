// Offers records at a fixed rate, in the way of the OpenMessaging benchmark's Kafka driver.
#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "protocol/records/batch_builder.h"
#include "tools/bench/load.h"
#include "tools/bench/load_run.h"
#include "tools/bench/rate_schedule.h"
#include "tools/bench/sessionless_fetch.h"
#include "tools/client/frame_connection.h"
#include "tools/client/produce_call.h"

namespace quokka {
namespace {

constexpr size_t kOfferingProducers = 4;
constexpr Duration kOfferLinger = Duration::millis(1);
constexpr int16_t kOfferProduceVersion = 7;
// The load ends early at this backlog, because its latency has become meaningless.
constexpr Duration kOfferBacklogMax = Duration::seconds(1);
// It holds the largest fetch response. A growing inbox would stall the load generator.
constexpr size_t kOfferInboxBytes = 52 << 20;

struct OfferLeader;

struct OfferPartition {
  LedPartition led;
  OfferLeader* leader = nullptr;
  size_t position = 0;  // among the partitions of its leader
  Offset sent, read;
  std::deque<int64_t> unread{};  // the number of the first record of each batch
};

struct OfferLeader {
  struct Producer {
    std::unique_ptr<FrameConnection> connection;
    std::deque<std::pair<const OfferPartition*, Offset>> in_flight;  // with the expected offset
  };

  std::vector<OfferPartition*> partitions;
  std::array<Producer, kOfferingProducers> producers;
  SessionlessFetch fetch;
  std::unique_ptr<FrameConnection> consumer;
};

class OfferedLoad {
 public:
  explicit OfferedLoad(const LoadSettings& settings) : run_(settings) {}

  Result<LoadResult> measure() {
    if (const Status opened = open(); !opened) return opened.error();
    if (const Status begun = run_.begin(); !begun) return begun.error();
    const LoadSettings& settings = run_.settings();
    schedule_ = RateSchedule(run_.began(), settings.rate);
    total_ = std::max<int64_t>(schedule_.count_due(run_.began() + settings.duration) - 1, 1);
    last_read_ = run_.began();
    for (auto& [address, leader] : leaders_) {
      leader.consumer->send_borrowed(leader.fetch.next_poll(), run_.began());
      leader.consumer->flush();
    }
    for (MonoTime tick = run_.began(); read_ < total_ || in_flight_ > 0;) {
      if (const MonoTime now = run_.loop().now(); now >= tick) {
        if (now > schedule_.due(read_) + kOfferBacklogMax && sent_ > read_) total_ = sent_;
        if (now > std::max(last_read_, schedule_.due(read_)) + settings.client.request_timeout)
          return Error{ErrorCode::REQUEST_TIMED_OUT,
                       std::to_string(total_ - read_) + " records cannot be read"};
        send_due(std::min(schedule_.count_due(now), total_));
        tick = now + kOfferLinger;
      }
      if (const Status waited = run_.wait(tick); !waited) return waited.error();
    }
    return run_.finish();
  }

 private:
  Status open() {
    const Result<std::vector<LedPartition>> found = run_.partitions();
    if (!found) return found.error();
    for (const LedPartition& led : *found) {
      OfferLeader& leader = leaders_[led.leader.str()];
      leader.partitions.push_back(&partitions_.emplace_back(
          OfferPartition{led, &leader, leader.partitions.size(), led.end, led.end}));
    }
    for (auto& [address, leader] : leaders_)
      if (Status connected = connect(leader); !connected) return connected;
    return {};
  }

  Status connect(OfferLeader& leader) {
    const HostPort& address = leader.partitions.front()->led.leader;
    std::vector<PartitionIndex> indexes;
    indexes.reserve(leader.partitions.size());
    for (const OfferPartition* each : leader.partitions) indexes.push_back(each->led.index);
    Result<SessionlessFetch> fetch = SessionlessFetch::encode_once(
        run_.settings().topic, indexes, run_.settings().client.client_id);
    if (!fetch) return fetch.error();
    leader.fetch = *std::move(fetch);
    for (const OfferPartition* each : leader.partitions)
      leader.fetch.seek(each->position, each->read);

    const auto open = [&](std::unique_ptr<FrameConnection>& connection,
                          FrameConnection::OnAnswer on_response, size_t inbox_bytes) -> Status {
      Result<std::unique_ptr<Stream>> stream = run_.loop().connect(address);
      if (!stream) return stream.error();
      connection = std::make_unique<FrameConnection>(
          *std::move(stream), std::move(on_response),
          [this](const Error& error) { run_.fail(error); }, inbox_bytes);
      return {};
    };
    for (OfferLeader::Producer& each : leader.producers) {
      const auto on_response = [this, &each](Bytes got, MonoTime due) { on_acked(each, got, due); };
      if (Status opened = open(each.connection, on_response, 0); !opened) return opened;
    }
    return open(
        leader.consumer, [this, &leader](Bytes got, MonoTime) { on_polled(leader, got); },
        kOfferInboxBytes);
  }

  // Each producer sends its share of the due records to its next partition, as the sticky
  // partitioner does. A partition belongs to one producer, so that its offsets can be checked.
  void send_due(int64_t due) {
    const LoadSettings& settings = run_.settings();
    const int64_t count_max =
        std::max(1, settings.batch_bytes / (settings.record_bytes + kRecordOverheadBytes));
    const auto producers = static_cast<int64_t>(kOfferingProducers);
    const int64_t share = std::min((due - sent_ + producers - 1) / producers, count_max);
    for (size_t tries = 0; sent_ < due && tries < partitions_.size(); ++tries) {
      const size_t index = std::exchange(next_, (next_ + 1) % partitions_.size());
      OfferPartition& partition = partitions_[index];
      OfferLeader::Producer& producer = partition.leader->producers[index % kOfferingProducers];
      if (std::ssize(producer.in_flight) >= settings.in_flight) continue;
      const int64_t count = std::min(share, due - sent_);
      const Bytes batch = batch_of(count);
      Result<std::vector<uint8_t>> frame = frame_before(partition.led.index, batch.size());
      if (!frame) return run_.fail(frame.error());
      producer.in_flight.emplace_back(&partition, partition.sent);
      partition.sent = partition.sent + count;
      partition.unread.push_back(sent_);
      ++in_flight_;
      producer.connection->send(*std::move(frame), schedule_.due(sent_), batch);
      producer.connection->flush();
      sent_ += count;
    }
  }

  // The batch is the last field of the request, so the load generator need not copy it.
  Result<std::vector<uint8_t>> frame_before(PartitionIndex partition, size_t batch_bytes) {
    const LoadSettings& settings = run_.settings();
    ProduceRequestBuilder request(settings.topic, settings.acks, settings.client.request_timeout);
    request.add(partition, {});
    Result<std::vector<uint8_t>> frame =
        frame_of(request.build(), kOfferProduceVersion, settings.client.client_id);
    if (!frame) return frame;
    store_be(frame->data(), static_cast<int32_t>(frame->size() - 4 + batch_bytes));
    store_be(frame->data() + frame->size() - 4, static_cast<int32_t>(batch_bytes));
    return frame;
  }

  Bytes batch_of(int64_t count) {
    std::vector<uint8_t>& batch = batches_[count];
    if (!batch.empty()) return batch;
    BatchBuilder builder{BatchFields{}};
    const std::vector<uint8_t> value(static_cast<size_t>(run_.settings().record_bytes), 'x');
    const int64_t timestamp_ms = run_.loop().wall_now().ms;
    for (int64_t i = 0; i < count; ++i) builder.add(timestamp_ms, std::nullopt, value);
    return batch = builder.build();
  }

  void on_acked(OfferLeader::Producer& producer, Bytes response, MonoTime due) {
    run_.count_request();
    const auto [partition, expected] = producer.in_flight.front();
    producer.in_flight.pop_front();
    --in_flight_;
    Arena arena = Arena::for_frame(response.size());
    const auto decoded = message_in<ProduceResponse>(response, kOfferProduceVersion, arena);
    if (!decoded) return run_.fail(decoded.error());
    const Result<Offset> assigned = produce_result(*decoded, partition->led.index);
    if (!assigned) return run_.fail(refused_partition(partition->led, assigned.code()));
    if (*assigned != expected) return run_.fail(wrong_offset(partition->led, expected, *assigned));
    run_.count_acknowledgement(run_.loop().now() - due);
  }

  void on_polled(OfferLeader& leader, Bytes response) {
    run_.count_poll();
    const MonoTime now = run_.loop().now();
    const auto news = leader.fetch.news_in(response);
    if (!news) return run_.fail(news.error());
    for (const auto& [index, records] : *news) {
      const auto number = static_cast<size_t>(index.value);
      if (number >= partitions_.size() || partitions_[number].leader != &leader)
        return run_.fail(invalid_request("a fetch response has partition " +
                                         std::to_string(index.value) + ", unlike its request"));
      if (const Status read = consume(partitions_[number], records, now); !read)
        return run_.fail(read.error());
    }
    if (read_ < total_) leader.consumer->send_borrowed(leader.fetch.next_poll(), now);
  }

  Status consume(OfferPartition& partition, Bytes records, MonoTime now) {
    constexpr int64_t kChecksumEvery = 16;
    BatchCursor batches(records);
    while (const std::optional<BatchView> batch = batches.next()) {
      if (batch->base_offset() != partition.read || partition.unread.empty())
        return wrong_offset(partition.led, partition.read, batch->base_offset());
      if (batches_read_++ % kChecksumEvery == 0 && !batch->crc_is_valid())
        return refused_partition(partition.led, ErrorCode::CORRUPT_MESSAGE);
      const int64_t count = batch->next_offset() - partition.read;
      for (int64_t i = 0; i < count; ++i)
        run_.count_latency(now - schedule_.due(partition.unread.front() + i));
      partition.unread.pop_front();
      partition.read = batch->next_offset();
      run_.count_records(count, batch->size());
      read_ += count;
      last_read_ = now;
    }
    partition.leader->fetch.seek(partition.position, partition.read);
    return {};
  }

  static constexpr int32_t kRecordOverheadBytes = 16;

  LoadRun run_;
  std::deque<OfferPartition> partitions_;            // by index; the leaders point to them
  std::map<int64_t, std::vector<uint8_t>> batches_;  // by record count; connections borrow them
  std::map<std::string, OfferLeader> leaders_;       // by address
  RateSchedule schedule_{{}, 1};
  size_t next_ = 0;  // the partition of the next batch
  int64_t total_ = 0, sent_ = 0, read_ = 0, in_flight_ = 0, batches_read_ = 0;
  MonoTime last_read_{};
};

}  // namespace

Result<LoadResult> offered_load(const LoadSettings& settings) {
  return OfferedLoad(settings).measure();
}

}  // namespace quokka
