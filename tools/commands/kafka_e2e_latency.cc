// kafka-e2e-latency: measures the latency from a producer through a broker to a consumer, one
// record at a time.
#include <algorithm>
#include <array>
#include <cstdio>
#include <iostream>
#include <random>

#include "protocol/base/java_real.h"
#include "protocol/messages/create_topics.h"
#include "tools/bench/latencies.h"
#include "tools/cli/client_tool.h"
#include "tools/client/record_consumer.h"
#include "tools/client/record_producer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_e2e_latency_tool {
namespace {

constexpr Duration kPatience = Duration::seconds(60);  // the timeout for one record
constexpr int64_t kProgressInterval = 1000;            // records
constexpr int64_t kRecordBytesMax = 1 << 30;
constexpr int64_t kPartMax = 1 << 24;  // for the number of headers, and the size of a key or header

ToolUsage usage() {
  return {"kafka-e2e-latency",
          "Measures the end-to-end latency from a producer to a consumer. As in Kafka 3.9, the "
          "values may also be given without option names, in this order: broker_list topic "
          "num_messages producer_acks message_size_bytes [properties_file]",
          {bootstrap_server_option(),
           {"topic", Argument::TEXT,
            "REQUIRED: The topic to produce to and consume from. It is created if it does not "
            "exist. No other producer may write to it."},
           {"num-records", Argument::LONG, "REQUIRED: The number of records."},
           {"producer-acks", Argument::TEXT, "REQUIRED: The producer's acks: 1 or all."},
           {"record-size", Argument::INTEGER, "REQUIRED: The size of a record in bytes."},
           {"record-key-size", Argument::INTEGER,
            "The size of a record's key in bytes. Default: no key."},
           {"num-headers", Argument::INTEGER, "The number of headers of a record. Default: 0."},
           {"record-header-key-size", Argument::INTEGER,
            "The size of a header's key in bytes. Default: 0."},
           {"record-header-size", Argument::INTEGER,
            "The size of a header's value in bytes, or -1 for null. Default: 0."},
           command_config_option()}};
}

std::vector<std::string> with_names(const std::vector<std::string>& arguments) {
  constexpr std::array kNames = {"--bootstrap-server", "--topic",       "--num-records",
                                 "--producer-acks",    "--record-size", "--command-config"};
  if (arguments.empty() || arguments.front().starts_with("-")) return arguments;
  std::vector<std::string> named;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (i < kNames.size()) named.emplace_back(kNames[i]);
    named.push_back(arguments[i]);
  }
  return named;
}

std::optional<std::string> mistake_in(const Options& options) {
  for (const char* needed : {"topic", "num-records", "producer-acks", "record-size"})
    if (!options.has(needed)) return "Missing required argument \"[" + std::string(needed) + "]\"";
  if (*options.number("num-records") < 1) return "--num-records must be at least 1";
  if (const int64_t size = *options.number("record-size"); size < 1 || size > kRecordBytesMax)
    return "--record-size must be from 1 to 1073741824";
  for (const std::string part :
       {"record-key-size", "num-headers", "record-header-key-size", "record-header-size"}) {
    const int64_t least = part == "record-header-size" ? -1 : 0,
                  number = options.number(part).value_or(0);
    if (number < least || number > kPartMax)
      return "--" + part + " must be from " + std::to_string(least) + " to " +
             std::to_string(kPartMax);
  }
  if (const std::string acks = *options.text("producer-acks"); acks != "1" && acks != "all")
    return "Latency testing requires synchronous acknowledgement. Please use 1 or all";
  return std::nullopt;
}

Status create_if_missing(BlockingClient& client, const std::string& topic) {
  const auto metadata = client.await_metadata(std::vector{topic});
  if (!metadata) return metadata.error();
  if (metadata->message.topics.front().error_code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    return {};
  std::cout
      << "Topic \"" << topic
      << "\" does not exist. Will create topic with 1 partition(s) and replication factor = 1\n";
  CreateTopicsRequest::CreatableTopic wanted;
  wanted.name = topic;
  wanted.num_partitions = 1;
  wanted.replication_factor = 1;
  CreateTopicsRequest request;
  request.topics = {&wanted, 1};
  request.timeout_ms = client.settings().request_timeout_ms();
  const auto created = client.call_controller<CreateTopicsResponse>(
      request, [](const CreateTopicsResponse& response) {
        return response.topics.front().error_code == ErrorCode::NOT_CONTROLLER;
      });
  if (!created) return created.error();
  const auto& result = created->message.topics.front();
  return outcome_of(result.error_code, result.error_message,
                    "Creation of topic " + topic + " failed");
}

class Measurement {
 public:
  // The consumer has its own client, because a broker serves the requests of one connection in
  // order.
  Measurement(const Options& options, BlockingClient& producing, BlockingClient& consuming)
      : topic_(*options.text("topic")),
        record_(static_cast<size_t>(*options.number("record-size")), 'A'),
        key_(filler(options, "record-key-size")),
        header_key_(filler(options, "record-header-key-size")),
        header_value_(filler(options, "record-header-size")),
        headers_(static_cast<size_t>(options.number("num-headers").value_or(0)),
                 HeaderView{header_key_, options.number("record-header-size") == -1
                                             ? std::nullopt
                                             : std::optional(bytes_of(header_value_))}),
        client_(consuming),
        producer_(
            producing, topic_, producer_settings(options, producing),
            [this](const ProducedBatch& batch) { on_done(batch); }, warn),
        consumer_(consuming, ConsumerSettings{}, warn) {}

  // Finds the end of the topic, where the first record will be.
  Status open() {
    if (const Status opened = producer_.open(kPatience); !opened) return opened;
    consumer_.subscribe(topic_);
    const MonoTime end = client_.now() + kPatience;
    while (consumer_.positions().empty()) {
      if (const Status polled = consumer_.poll({}, ignore); !polled) return polled;
      if (client_.now() >= end)
        return invalid_request("the end of topic " + topic_ + " could not be found in time");
    }
    return {};
  }

  Result<Duration> next() {
    std::fill(record_.begin(), record_.end(), static_cast<char>('A' + random_() % 26));
    for (char& c : key_) c = static_cast<char>('A' + random_() % 26);
    const std::optional<Bytes> key = key_.empty() ? std::nullopt : std::optional(bytes_of(key_));
    const MonoTime begin = client_.now();
    if (const Status added = producer_.add(client_.wall_now().ms, key, bytes_of(record_), headers_);
        !added)
      return added.error();
    producer_.flush();
    if (!sent_) return sent_.error();
    int64_t found = 0;
    bool is_equal = false;
    while (found == 0) {
      const Status polled =
          consumer_.poll(kPatience, [&](const TopicPartition&, const FetchedRecord& fetched) {
            is_equal = fetched.record.value &&
                       std::ranges::equal(*fetched.record.value, bytes_of(record_)) &&
                       std::ranges::equal(fetched.record.key.value_or(Bytes()), bytes_of(key_)) &&
                       static_cast<size_t>(fetched.record.headers_count) == headers_.size();
            ++found;
            return true;
          });
      if (!polled) return polled.error();
      if (found == 0 && client_.now() >= begin + kPatience)
        return invalid_request("the record was not read within 60 seconds");
    }
    const Duration took = client_.now() - begin;
    if (!is_equal || found > 1)
      return invalid_request(
          "another record was read than the one sent: somebody else writes to topic " + topic_);
    return took;
  }

 private:
  void on_done(const ProducedBatch& batch) {
    if (batch.base_offset) return;
    const Error& error = batch.base_offset.error();
    sent_ = Error{error.code, TopicPartition{topic_, batch.partition}.str() + ": " + error.message};
  }
  static std::string filler(const Options& options, const std::string& size_option) {
    return std::string(
        static_cast<size_t>(std::max<int64_t>(options.number(size_option).value_or(0), 0)), 'A');
  }
  static bool ignore(const TopicPartition&, const FetchedRecord&) { return true; }
  static ProducerSettings producer_settings(const Options& options, const BlockingClient& client) {
    ProducerSettings settings;
    settings.acks = *options.text("producer-acks") == "all" ? int16_t{-1} : int16_t{1};
    settings.idempotent = settings.acks == -1;
    settings.request_bytes_max = 2 * kRecordBytesMax;  // the broker enforces its own limit
    settings.request_timeout = client.settings().request_timeout;
    return settings;
  }

  const std::string topic_;
  std::string record_, key_;
  const std::string header_key_, header_value_;
  const std::vector<HeaderView> headers_;
  BlockingClient& client_;
  Status sent_;
  RecordProducer producer_;
  RecordConsumer consumer_;
  std::minstd_rand random_{1};
};

Status run(const Options& options, BlockingClient& client) {
  if (const Status exists = create_if_missing(client, *options.text("topic")); !exists)
    return exists;
  BlockingClient consuming(client.settings(), warn);
  Measurement measurement(options, client, consuming);
  if (const Status opened = measurement.open(); !opened) return opened;
  Latencies latencies;
  int64_t total_us = 0;
  const int64_t count = *options.number("num-records");
  for (int64_t i = 0; i < count; ++i) {
    const Result<Duration> took = measurement.next();
    if (!took) return took.error();
    if (i % kProgressInterval == 0)
      std::cout << i << "\t" << java_real(static_cast<double>(took->us) / 1e3) << "\n"
                << std::flush;
    total_us += took->us;
    latencies.add(*took);
  }
  const auto millis = [&](double share) {
    return static_cast<long long>(latencies.percentile(share).to_millis());
  };
  std::printf("Avg latency: %.4f ms\nPercentiles: 50th = %lld, 99th = %lld, 99.9th = %lld\n",
              static_cast<double>(total_us) / 1e3 / static_cast<double>(count), millis(0.5),
              millis(0.99), millis(0.999));
  return {};
}

}  // namespace
}  // namespace kafka_e2e_latency_tool

int kafka_e2e_latency(const std::vector<std::string>& arguments) {
  namespace tool = kafka_e2e_latency_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, tool::with_names(arguments));
}

}  // namespace quokka
