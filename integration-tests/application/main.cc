// usage: application BOOTSTRAP TOPIC PARTITIONS RECORDS_PER_SECOND SECONDS
//
// An ordinary librdkafka application, for scripts/bench.py. An idempotent producer sends keyed JSON
// events at a fixed rate, with lz4 and linger.ms=5, and one consumer reads all partitions.
//
// The first second is not measured, because the producer needs it to connect and to get its id.
// The program then prints the line "measuring", and at the end one line of JSON. Latency counts
// from the time at which an event was due. The exit status is 1 unless each event arrives once.
#include <librdkafka/rdkafkacpp.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "tools/bench/latencies.h"
#include "tools/bench/rate_schedule.h"

namespace quokka {
namespace {

constexpr int kTimeoutMs = 30'000;
constexpr int64_t kLeadInSeconds = 1;
constexpr std::string_view kEventBegin = R"({"sequence":)";

struct Job {
  std::string bootstrap, topic;
  int32_t partitions, rate, seconds;

  int64_t lead_in_events() const { return rate * kLeadInSeconds; }
  int64_t events() const { return rate * (kLeadInSeconds + seconds); }
};

MonoTime now() {
  const auto since = std::chrono::steady_clock::now().time_since_epoch();
  return {std::chrono::duration_cast<std::chrono::microseconds>(since).count()};
}

// Ends the program from any thread, without waiting for librdkafka's threads.
[[noreturn]] void fail(const std::string& message) {
  std::fprintf(stderr, "application: %s\n", message.c_str());
  std::_Exit(1);
}

void require(RdKafka::ErrorCode code, const char* action) {
  if (code != RdKafka::ERR_NO_ERROR) fail(std::string(action) + ": " + RdKafka::err2str(code));
}

int32_t number_argument(std::string_view text, const std::string& name, int32_t most) {
  int32_t number = 0;
  const char* const end = text.data() + text.size();
  if (std::from_chars(text.data(), end, number).ptr != end || number < 1 || number > most)
    fail(name + " is '" + std::string(text) + "', but must be from 1 to " + std::to_string(most));
  return number;
}

// The client lives until the program ends.
template <class Client>
Client& new_client(const Job& job, std::map<std::string, std::string> configs) {
  configs.insert({{"bootstrap.servers", job.bootstrap}, {"socket.nagle.disable", "true"}});
  const std::unique_ptr<RdKafka::Conf> conf(RdKafka::Conf::create(RdKafka::Conf::CONF_GLOBAL));
  std::string error;
  for (const auto& [key, value] : configs)
    if (conf->set(key, value, error) != RdKafka::Conf::CONF_OK) fail(error);
  Client* const client = Client::create(conf.get(), error);
  if (client == nullptr) fail(error);
  return *client;
}

RdKafka::Topic* topic_of(RdKafka::Handle& client, const Job& job) {
  std::string error;
  RdKafka::Topic* const topic = RdKafka::Topic::create(&client, job.topic, nullptr, error);
  if (topic == nullptr) fail(error);
  return topic;
}

// Starts to consume each partition at its current end, and returns the queue of all records.
RdKafka::Queue* start_at_the_end(RdKafka::Consumer& consumer, const Job& job) {
  RdKafka::Topic* const topic = topic_of(consumer, job);
  std::vector<RdKafka::TopicPartition*> ends;
  for (int32_t i = 0; i < job.partitions; ++i)
    ends.push_back(RdKafka::TopicPartition::create(job.topic, i, RdKafka::Topic::OFFSET_END));
  require(consumer.offsetsForTimes(ends, kTimeoutMs), "cannot list the end offsets");
  RdKafka::Queue* const queue = RdKafka::Queue::create(&consumer);
  for (const RdKafka::TopicPartition* end : ends) {
    require(end->err(), "cannot list an end offset");
    require(consumer.start(topic, end->partition(), end->offset(), queue), "cannot consume");
  }
  RdKafka::TopicPartition::destroy(ends);
  return queue;
}

// Returns an event of about 200 bytes that begins with its sequence number.
std::string event(int64_t sequence, const std::string& device, std::mt19937& random) {
  const auto reading = [&random](const std::string& sensor) {
    return R"({"sensor":")" + sensor + R"(","value":)" + std::to_string(random() % 100000) + "}";
  };
  return std::string(kEventBegin) + std::to_string(sequence) + R"(,"device":")" + device +
         R"(","firmware":"4.2.1","trace":)" + std::to_string(random()) + R"(,"readings":[)" +
         reading("temperature") + "," + reading("pressure") + "," + reading("load") + "]}";
}

void produce_all(RdKafka::Producer& producer, const Job& job, const RateSchedule& schedule) {
  RdKafka::Topic* const topic = topic_of(producer, job);
  std::mt19937 random(1);
  for (int64_t sent = 0; sent < job.events(); producer.poll(1)) {
    const int64_t due = std::min(schedule.count_due(now()), job.events());
    for (; sent < due; ++sent) {
      const std::string device = std::to_string(random());
      std::string value = event(sent, device, random);
      const RdKafka::ErrorCode code =
          producer.produce(topic, RdKafka::Topic::PARTITION_UA, RdKafka::Producer::RK_MSG_COPY,
                           value.data(), value.size(), &device, nullptr);
      if (code == RdKafka::ERR__QUEUE_FULL) break;
      require(code, "cannot produce");
      if (sent == job.lead_in_events()) {
        std::puts("measuring");
        std::fflush(stdout);
      }
    }
  }
}

// Returns -1 if the record is not an event.
int64_t sequence_of(const RdKafka::Message& record) {
  const std::string_view text(static_cast<const char*>(record.payload()), record.len());
  int64_t sequence = -1;
  if (text.starts_with(kEventBegin))
    std::from_chars(text.data() + kEventBegin.size(), text.data() + text.size(), sequence);
  return sequence;
}

Latencies consume_all(RdKafka::Consumer& consumer, RdKafka::Queue* queue, const Job& job,
                      const RateSchedule& schedule) {
  Latencies latencies;
  std::vector<bool> has_arrived(static_cast<size_t>(job.events()));
  for (int64_t missing = job.events(); missing > 0; --missing) {
    const std::unique_ptr<RdKafka::Message> record(consumer.consume(queue, kTimeoutMs));
    if (record->err() != RdKafka::ERR_NO_ERROR)
      fail(std::to_string(missing) + " events have not arrived: " + record->errstr());
    const int64_t sequence = sequence_of(*record);
    if (sequence < 0 || sequence >= job.events() || has_arrived[static_cast<size_t>(sequence)])
      fail("offset " + std::to_string(record->offset()) + " of partition " +
           std::to_string(record->partition()) + " is a duplicate or from another producer");
    has_arrived[static_cast<size_t>(sequence)] = true;
    if (sequence >= job.lead_in_events()) latencies.add(now() - schedule.due(sequence));
  }
  return latencies;
}

void run(const Job& job) {
  auto& producer = new_client<RdKafka::Producer>(
      job, {{"enable.idempotence", "true"}, {"compression.type", "lz4"}, {"linger.ms", "5"}});
  auto& consumer = new_client<RdKafka::Consumer>(job, {});
  RdKafka::Metadata* metadata = nullptr;
  require(producer.metadata(false, topic_of(producer, job), &metadata, kTimeoutMs),
          "cannot get the topic's metadata");
  delete metadata;
  RdKafka::Queue* const queue = start_at_the_end(consumer, job);

  const RateSchedule schedule(now(), job.rate);
  const auto producing =
      std::async(std::launch::async, [&] { produce_all(producer, job, schedule); });
  const Latencies latencies = consume_all(consumer, queue, job, schedule);
  const double seconds = static_cast<double>((now() - schedule.due(job.lead_in_events())).us) / 1e6;
  const auto millis = [&latencies](double share) {
    return static_cast<double>(latencies.percentile(share).us) / 1e3;
  };
  std::printf(R"({"records":%lld,"records_per_second":%.1f,"seconds":%.3f,)"
              R"("p50_ms":%.3f,"p99_ms":%.3f,"max_ms":%.3f})"
              "\n",
              static_cast<long long>(latencies.count()),
              static_cast<double>(latencies.count()) / seconds, seconds, millis(0.5), millis(0.99),
              millis(1));
  std::fflush(stdout);
}

}  // namespace
}  // namespace quokka

int main(int argc, char** argv) {
  if (argc != 6)
    quokka::fail("usage: application BOOTSTRAP TOPIC PARTITIONS RECORDS_PER_SECOND SECONDS");
  quokka::run({argv[1], argv[2], quokka::number_argument(argv[3], "PARTITIONS", 100'000),
               quokka::number_argument(argv[4], "RECORDS_PER_SECOND", 1'000'000),
               quokka::number_argument(argv[5], "SECONDS", 3600)});
  // An orderly shutdown of librdkafka waits for the pending fetch and stops each partition in turn.
  std::_Exit(0);
}
