// Sends the requests of an ordinary librdkafka application, without the CPU time that librdkafka
// spends on each partition.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <random>
#include <vector>

#include "protocol/messages/init_producer_id.h"
#include "protocol/records/batch_builder.h"
#include "tools/bench/load.h"
#include "tools/bench/load_run.h"
#include "tools/bench/rate_schedule.h"
#include "tools/bench/sessionless_fetch.h"
#include "tools/client/frame_connection.h"
#include "tools/client/produce_call.h"

namespace quokka {
namespace {

constexpr Duration kEventLinger = Duration::millis(5);
// librdkafka's threads wait in whole milliseconds, so it sends requests in small bursts.
constexpr Duration kEventTick = Duration::millis(1);
constexpr int16_t kEventProduceVersion = 7;
// An idempotent producer may not have more requests in flight.
constexpr int32_t kEventsInFlightMax = 5;
// These bound the memory of a run against a broker that is too slow for the rate.
constexpr int64_t kUnreadEventsMax = 20'000'000;
constexpr size_t kEventBatchBytesMax = 1'000'000;

struct EventLeader;

struct EventPartition {
  LedPartition led;
  EventLeader* leader = nullptr;
  size_t position = 0;  // among the partitions of its leader
  Offset read;          // the consumer's position
  int64_t sent = 0;     // the number of records in produce requests so far
  // The due time of each record from offset `read` on. The last `unsent` are not sent yet.
  std::vector<MonoTime> due = {};
  size_t unsent = 0;

  MonoTime oldest_unsent() const { return due[due.size() - unsent]; }
};

// The producer's and the consumer's connection to one broker.
struct EventLeader {
  struct Request {
    const EventPartition* partition;
    Offset base_offset;  // the offset that the broker must assign
  };

  std::vector<EventPartition*> partitions;
  std::deque<EventPartition*> lingering;  // the partitions with unsent records, oldest first
  std::deque<Request> in_flight;
  SessionlessFetch fetch;
  std::unique_ptr<FrameConnection> producer, consumer;
};

// Returns a JSON object of `size` bytes that compresses about as well as a real event.
std::string event_text(size_t size, std::minstd_rand& random) {
  std::string text = "{";
  for (int field = 0; text.size() < size; ++field)
    text += "\"attribute_" + std::to_string(field) + "\":" + std::to_string(random()) + ",";
  text.resize(size);
  if (size > 0) text.back() = '}';
  return text;
}

class KeyedEvents {
 public:
  explicit KeyedEvents(const LoadSettings& settings) : run_(settings) {}

  Result<LoadResult> measure() {
    if (const Status opened = open(); !opened) return opened.error();
    if (const Status begun = run_.begin(); !begun) return begun.error();
    const LoadSettings& settings = run_.settings();
    const RateSchedule schedule(run_.began(), settings.rate);
    total_ = std::max<int64_t>(schedule.count_due(run_.began() + settings.duration) - 1, 1);
    last_read_ = run_.began();
    for (auto& [address, leader] : leaders_) {
      leader.consumer->send_borrowed(leader.fetch.next_poll(), run_.began());
      leader.consumer->flush();
    }
    int64_t queued = 0;
    for (MonoTime tick = run_.began(); read_ < total_ || acknowledgements_due_ > 0;) {
      if (const MonoTime now = run_.loop().now(); now >= tick) {
        const int64_t due = std::min({schedule.count_due(now), total_, read_ + kUnreadEventsMax});
        for (; queued < due; ++queued) queue(schedule.due(queued));
        for (auto& [address, leader] : leaders_) send_lingered(leader, now);
        if (now > std::max(last_read_, schedule.due(read_)) + settings.client.request_timeout)
          return Error{ErrorCode::REQUEST_TIMED_OUT, std::to_string(total_ - read_) +
                                                         " records of " + std::to_string(total_) +
                                                         " cannot be read"};
        tick = now + kEventTick;
      }
      if (const Status waited = run_.wait(tick); !waited) return waited.error();
    }
    return run_.finish();
  }

 private:
  Status open() {
    const Result<std::vector<LedPartition>> found = run_.partitions();
    if (!found) return found.error();
    if (const Status identified = request_producer_id(); !identified) return identified;
    for (const LedPartition& led : *found) {
      EventLeader& leader = leaders_[led.leader.str()];
      leader.partitions.push_back(&partitions_.emplace_back(
          EventPartition{led, &leader, leader.partitions.size(), led.end}));
    }
    for (auto& [address, leader] : leaders_)
      if (const Status connected = connect(leader); !connected) return connected;
    return {};
  }

  Status request_producer_id() {
    BlockingClient client(run_.settings().client, [](const std::string&) {});
    return client.persist([&]() -> Status {
      InitProducerIdRequest request;
      request.transactional_id.reset();
      const auto response = client.call<InitProducerIdResponse>(client.any_broker(), request);
      if (!response) return response.error();
      if (const ErrorCode code = response->message.error_code; code != ErrorCode::NONE)
        return Error{code, "the broker grants no producer id: " + std::string(name(code))};
      batch_fields_.producer_id = response->message.producer_id;
      batch_fields_.producer_epoch = response->message.producer_epoch;
      return {};
    });
  }

  Status connect(EventLeader& leader) {
    const LedPartition& first = leader.partitions.front()->led;
    if (first.fetch_version < SessionlessFetch::kVersion)
      return Error{ErrorCode::UNSUPPORTED_VERSION,
                   first.leader.str() + " lacks Fetch version 11, which needs Kafka 2.3 or later"};
    std::vector<PartitionIndex> indexes;
    for (const EventPartition* each : leader.partitions) indexes.push_back(each->led.index);
    Result<SessionlessFetch> fetch = SessionlessFetch::encode_once(
        run_.settings().topic, indexes, run_.settings().client.client_id);
    if (!fetch) return fetch.error();
    leader.fetch = std::move(*fetch);
    for (const EventPartition* each : leader.partitions)
      leader.fetch.seek(each->position, each->read);

    Result<std::unique_ptr<Stream>> producer = run_.loop().connect(first.leader);
    if (!producer) return producer.error();
    Result<std::unique_ptr<Stream>> consumer = run_.loop().connect(first.leader);
    if (!consumer) return consumer.error();
    const auto on_lost = [this](const Error& error) { run_.fail(error); };
    leader.producer = std::make_unique<FrameConnection>(
        std::move(*producer),
        [this, &leader](Bytes response, MonoTime due) { on_produced(leader, response, due); },
        on_lost);
    leader.consumer = std::make_unique<FrameConnection>(
        std::move(*consumer),
        [this, &leader](Bytes response, MonoTime) { on_polled(leader, response); }, on_lost);
    return {};
  }

  // Adds a record to a random partition, as the hash of a random key would.
  void queue(MonoTime due) {
    EventPartition& partition = partitions_[partition_random_() % partitions_.size()];
    partition.due.push_back(due);
    if (partition.unsent++ == 0) partition.leader->lingering.push_back(&partition);
  }

  // Sends one request for each partition whose oldest record has lingered, while there is room.
  void send_lingered(EventLeader& leader, MonoTime now) {
    const auto room = static_cast<size_t>(std::min(run_.settings().in_flight, kEventsInFlightMax));
    while (leader.in_flight.size() < room && !leader.lingering.empty()) {
      EventPartition& partition = *leader.lingering.front();
      const MonoTime oldest = partition.oldest_unsent();
      if (now < oldest + kEventLinger) return;
      leader.lingering.pop_front();
      const Offset base_offset(partition.led.end.value + partition.sent);
      Result<std::vector<uint8_t>> frame = take_request(partition);
      if (!frame) return run_.fail(frame.error());
      if (partition.unsent > 0) leader.lingering.push_back(&partition);
      leader.in_flight.push_back({&partition, base_offset});
      ++acknowledgements_due_;
      leader.producer->send(*std::move(frame), oldest);
      leader.producer->flush();
    }
  }

  // Encodes the partition's unsent records, and counts them as sent.
  Result<std::vector<uint8_t>> take_request(EventPartition& partition) {
    const LoadSettings& settings = run_.settings();
    batch_fields_.base_sequence = static_cast<int32_t>(partition.sent & INT32_MAX);
    // librdkafka sends a batch uncompressed if lz4 does not shrink it, as with one small record.
    batch_fields_.compression.codec =
        partition.unsent > 1 ? CompressionCodec::LZ4 : CompressionCodec::NONE;
    BatchBuilder builder(batch_fields_);
    const int64_t timestamp_ms = run_.loop().wall_now().ms;
    for (; partition.unsent > 0 && builder.plain_size() < kEventBatchBytesMax; --partition.unsent) {
      const std::string key = std::to_string(text_random_());
      const std::string value =
          event_text(static_cast<size_t>(settings.record_bytes), text_random_);
      builder.add(timestamp_ms, bytes_of(key), bytes_of(value));
    }
    partition.sent += builder.records_count();
    const std::vector<uint8_t> batch = builder.build();
    ProduceRequestBuilder request(settings.topic, settings.acks, settings.client.request_timeout);
    request.add(partition.led.index, batch);
    return frame_of(request.build(), kEventProduceVersion, settings.client.client_id);
  }

  void on_produced(EventLeader& leader, Bytes response, MonoTime due) {
    run_.count_request();
    const LedPartition& led = leader.in_flight.front().partition->led;
    const Offset expected = leader.in_flight.front().base_offset;
    leader.in_flight.pop_front();
    --acknowledgements_due_;
    Arena arena = Arena::for_frame(response.size());
    const auto decoded = message_in<ProduceResponse>(response, kEventProduceVersion, arena);
    if (!decoded) return run_.fail(decoded.error());
    const Result<Offset> assigned = produce_result(*decoded, led.index);
    if (!assigned) return run_.fail(refused_partition(led, assigned.code()));
    if (*assigned != expected) return run_.fail(wrong_offset(led, expected, *assigned));
    const MonoTime now = run_.loop().now();
    run_.count_acknowledgement(now - due);
    send_lingered(leader, now);
  }

  void on_polled(EventLeader& leader, Bytes response) {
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

  Status consume(EventPartition& partition, Bytes records, MonoTime now) {
    const Offset first = partition.read, end(partition.led.end.value + partition.sent);
    BatchCursor batches(records);
    while (const std::optional<BatchView> batch = batches.next()) {
      if (!batch->crc_is_valid())
        return refused_partition(partition.led, ErrorCode::CORRUPT_MESSAGE);
      if (batch->base_offset() != partition.read)
        return wrong_offset(partition.led, partition.read, batch->base_offset());
      if (batch->next_offset() > end || batch->next_offset() <= partition.read)
        return wrong_offset(partition.led, end, batch->next_offset());
      partition.read = batch->next_offset();
      last_read_ = now;
    }
    const int64_t count = partition.read.value - first.value;
    for (size_t i = 0; i < static_cast<size_t>(count); ++i)
      run_.count_latency(now - partition.due[i]);
    partition.due.erase(partition.due.begin(), partition.due.begin() + count);
    partition.leader->fetch.seek(partition.position, partition.read);
    run_.count_records(count, batches.position());
    read_ += count;
    return {};
  }

  LoadRun run_;
  std::deque<EventPartition> partitions_;       // by index; the leaders point to them
  std::map<std::string, EventLeader> leaders_;  // by address
  BatchFields batch_fields_;
  // The seeds are fixed, so that every broker gets the same records in the same partitions.
  std::mt19937 partition_random_{1};
  std::minstd_rand text_random_{1};
  int64_t total_ = 0, read_ = 0, acknowledgements_due_ = 0;
  MonoTime last_read_{};
};

}  // namespace

Result<LoadResult> keyed_events_load(const LoadSettings& settings) {
  return KeyedEvents(settings).measure();
}

}  // namespace quokka
