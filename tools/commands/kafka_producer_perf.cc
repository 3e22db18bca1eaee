// kafka-producer-perf-test: produces many records, and reports the throughput and latency.
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <random>

#include "protocol/base/text_parts.h"
#include "tools/bench/latencies.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/input_decoder.h"
#include "tools/cli/options.h"
#include "tools/cli/tool_properties.h"
#include "tools/client/producer_properties.h"
#include "tools/client/record_producer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_producer_perf_test_tool {
namespace {

constexpr double kMebibyte = 1 << 20;
// Counted for each record besides its value, so that a run of empty records is sent too.
constexpr size_t kRecordOverhead = 100;

ToolUsage usage() {
  return {
      "kafka-producer-perf-test",
      "Measures the throughput and latency of a producer.",
      {{"topic", Argument::TEXT, "REQUIRED: The topic to produce to."},
       {"num-records", Argument::LONG, "REQUIRED: The number of records to produce."},
       {"throughput", Argument::TEXT,
        "REQUIRED: The maximum number of records per second, or -1 for no limit."},
       {"record-size", Argument::INTEGER,
        "The size of a record in bytes. This option, --payload-file or --payload-monotonic is "
        "REQUIRED."},
       {"payload-file", Argument::TEXT,
        "A file of payloads. Each record gets one of them at random."},
       {"payload-monotonic", Argument::NONE, "Use the payloads 0, 1, 2 and so on."},
       {"payload-delimiter", Argument::TEXT,
        "The delimiter between the payloads in --payload-file. Default: a line break."},
       {"command-property", Argument::TEXTS,
        "Producer configs as key=value: bootstrap.servers, acks, batch.size, linger.ms, "
        "compression.type, buffer.memory and others.",
        "producer-props"},
       {"command-config", Argument::TEXT, "Properties file with producer configs.",
        "producer.config"},
       {"bootstrap-server", Argument::TEXT,
        "The brokers to connect to. It overrides the config bootstrap.servers."},
       {"reporting-interval", Argument::LONG,
        "The interval between progress lines in ms. Default: 5000."},
       {"warmup-records", Argument::LONG,
        "Print a second summary, which leaves out this many records at the start."},
       {"key-distribution", Argument::TEXT,
        "none (default) for no keys, range for the keys of --record-key-range in turn, or random."},
       {"record-key-range", Argument::INTEGER,
        "The number of distinct keys. They are numbers from 0."},
       {"random-seed", Argument::LONG, "The seed for random keys and payloads. Default: 0."},
       {"print-metrics", Argument::NONE, "Accepted for compatibility, and ignored."}},
      {},
      true};
}

std::optional<std::string> mistake_in(const Options& options) {
  for (const char* needed : {"topic", "num-records", "throughput"})
    if (!options.has(needed)) return "argument --" + std::string(needed) + " is required";
  if (options.has("record-size") + options.has("payload-file") + options.has("payload-monotonic") !=
      1)
    return "one of the arguments --record-size --payload-file --payload-monotonic is required";
  if (*options.number("num-records") < 1) return "--num-records must be at least 1";
  if (const auto size = options.number("record-size"); size && (*size < 0 || *size > (1 << 30)))
    return "--record-size must be from 0 to 1073741824";
  if (!number_in<double>(*options.text("throughput")))
    return "--throughput " + *options.text("throughput") + " is no number";
  if (options.number("warmup-records").value_or(0) >= *options.number("num-records"))
    return "--warmup-records must be less than --num-records";
  for (const char* positive : {"reporting-interval", "record-key-range"})
    if (options.number(positive).value_or(1) < 1)
      return "--" + std::string(positive) + " should be greater than zero.";
  const std::string keys = options.text_or("key-distribution", "none");
  if (keys != "none" && keys != "range" && keys != "random")
    return "--key-distribution must be none, range or random";
  if ((keys != "none") != options.has("record-key-range"))
    return "--record-key-range and --key-distribution range or random need each other";
  if (!options.has("command-property") && !options.has("command-config") &&
      !options.has("bootstrap-server"))
    return "At least one of --bootstrap-server, --command-property or --command-config must be "
           "specified.";
  return std::nullopt;
}

// --command-property takes all words up to the next option, also under its former name.
std::vector<std::string> with_repeated_option(const std::vector<std::string>& arguments) {
  std::vector<std::string> words;
  std::string option;
  for (const std::string& word : arguments) {
    if (word.starts_with("--"))
      option = word;
    else if ((option == "--command-property" || option == "--producer-props") &&
             words.back() != option)
      words.push_back(option);
    words.push_back(word);
  }
  return words;
}

Result<std::string> text_of_payloads(const std::string& path) {
  const Result<std::string> bytes = bytes_of_file("payload-file", path);
  if (!bytes) return bytes.error();
  std::string text;
  const Status decoded = InputDecoder("--payload-file " + path, warn).decode(*bytes, true, text);
  if (!decoded) return decoded.error();
  return text;
}

// Generates the keys and values of the records.
class Payloads {
 public:
  static Result<Payloads> make(const Options& options) {
    Payloads payloads;
    // This engine treats the seeds 0 and 1 alike.
    payloads.random_.seed(static_cast<uint64_t>(options.number("random-seed").value_or(0)) + 1);
    payloads.key_range_ = static_cast<uint64_t>(options.number("record-key-range").value_or(0));
    payloads.has_random_keys_ = options.text("key-distribution") == "random";
    if (const auto size = options.number("record-size")) {
      payloads.record_.resize(static_cast<size_t>(*size));
      payloads.is_random_ = true;
    }
    if (const auto path = options.text("payload-file")) {
      const Result<std::string> text = text_of_payloads(*path);
      if (!text) return text.error();
      const std::string given = options.text_or("payload-delimiter", "\\n"),
                        delimiter = given == "\\n" ? "\n" : given;
      if (text->empty() || delimiter.empty())
        return invalid_request("--payload-file " + *path +
                               ": File does not exist or empty file provided.");
      for (size_t at = 0; at < text->size();) {
        const size_t end = std::min(text->find(delimiter, at), text->size());
        payloads.lines_.push_back(text->substr(at, end - at));
        at = end + delimiter.size();
      }
      std::cout << "Number of messages read: " << payloads.lines_.size() << "\n";
    }
    return payloads;
  }

  // The result is valid until the next call.
  Bytes next(int64_t number) {
    if (!lines_.empty()) return bytes_of(lines_[random_() % lines_.size()]);
    if (is_random_)
      for (char& c : record_) c = static_cast<char>('A' + (random_() >> 8) % 26);
    else
      record_ = std::to_string(number);
    return bytes_of(record_);
  }

  // The result is valid until the next call.
  std::optional<Bytes> next_key(int64_t number) {
    if (key_range_ == 0) return std::nullopt;
    key_ =
        std::to_string((has_random_keys_ ? random_() : static_cast<uint64_t>(number)) % key_range_);
    return bytes_of(key_);
  }

 private:
  std::vector<std::string> lines_;
  std::string record_, key_;
  uint64_t key_range_ = 0;
  bool is_random_ = false, has_random_keys_ = false;
  std::minstd_rand random_{1};
};

struct SendTotals {
  MonoTime begin;
  int64_t records = 0, bytes = 0, total_us = 0, max_us = 0;

  void add(Duration took, size_t size) {
    ++records;
    bytes += static_cast<int64_t>(size);
    total_us += took.us;
    max_us = std::max(max_us, took.us);
  }
  double seconds(MonoTime now) const {
    return std::max(1e-3, static_cast<double>((now - begin).us) / 1e6);
  }
  double average_ms() const {
    return records == 0 ? 0 : static_cast<double>(total_us) / 1e3 / static_cast<double>(records);
  }
};

// Counts acknowledged records, and prints Kafka's lines: one for each interval and one at the end.
class ThroughputReport {
 public:
  explicit ThroughputReport(const Options& options)
      : interval_(Duration::millis(
            std::min<int64_t>(options.number("reporting-interval").value_or(5000), INT32_MAX))),
        warmup_records_(options.number("warmup-records").value_or(0)) {}

  void start(MonoTime now) {
    all_.begin = window_.begin = now;
    if (warmup_records_ > 0)
      std::printf(
          "Warmup first %lld records. Steady state results will print after the complete test "
          "summary.\n",
          static_cast<long long>(warmup_records_));
  }

  void add(const ProducedBatch& batch, MonoTime now) {
    if (!batch.base_offset) {
      if (failed_ == 0) warn("a message was not delivered: " + batch.base_offset.error().message);
      failed_ += batch.records.size();
      return;
    }
    for (const ProducedRecord& record : batch.records) {
      all_.add(now - record.added, record.value_bytes);
      window_.add(now - record.added, record.value_bytes);
      latencies_.add(now - record.added);
      if (warmup_records_ <= 0 || record.number < warmup_records_) continue;
      if (record.number == warmup_records_) steady_.begin = record.added;
      steady_.add(now - record.added, record.value_bytes);
      steady_latencies_.add(now - record.added);
    }
    if (now < window_.begin + interval_) return;
    if (steady_.records > 0 && !std::exchange(has_announced_steady_state_, true))
      std::puts("In steady state.");
    const double seconds = window_.seconds(now);
    std::printf(
        "%lld records sent, %.1f records/sec (%.2f MB/sec), %.1f ms avg latency, %.1f ms max "
        "latency.\n",
        static_cast<long long>(window_.records), static_cast<double>(window_.records) / seconds,
        static_cast<double>(window_.bytes) / kMebibyte / seconds, window_.average_ms(),
        static_cast<double>(window_.max_us) / 1e3);
    std::fflush(stdout);
    window_ = SendTotals{now};
  }

  // Fails if any record was not delivered.
  Status finish(MonoTime now) const {
    print_summary("", all_, latencies_, now);
    if (steady_.records > 0) print_summary(" steady state", steady_, steady_latencies_, now);
    if (failed_ == 0) return {};
    return invalid_request(std::to_string(failed_) + " messages were not delivered");
  }

 private:
  static void print_summary(const char* kind, const SendTotals& totals, const Latencies& latencies,
                            MonoTime now) {
    const double seconds = totals.seconds(now);
    const auto millis = [&latencies](double share) {
      return static_cast<long long>(latencies.percentile(share).to_millis());
    };
    std::printf(
        "%lld%s records sent, %f records/sec (%.2f MB/sec), %.2f ms avg latency, %.2f ms max "
        "latency, %lld ms 50th, %lld ms 95th, %lld ms 99th, %lld ms 99.9th.\n",
        static_cast<long long>(totals.records), kind, static_cast<double>(totals.records) / seconds,
        static_cast<double>(totals.bytes) / kMebibyte / seconds, totals.average_ms(),
        static_cast<double>(totals.max_us) / 1e3, millis(0.5), millis(0.95), millis(0.99),
        millis(0.999));
  }

  const Duration interval_;
  const int64_t warmup_records_;
  SendTotals all_, window_, steady_;
  Latencies latencies_, steady_latencies_;
  bool has_announced_steady_state_ = false;
  size_t failed_ = 0;
};

Status run(const Options& options) {
  Result<Properties> properties =
      client_properties_of(options, "command-config", "command-property");
  if (!properties) return properties.error();
  if (const auto servers = options.text("bootstrap-server"))
    (*properties)["bootstrap.servers"] = *servers;
  if (!properties->contains("bootstrap.servers"))
    return invalid_request("--bootstrap-server or the config bootstrap.servers is missing");
  const Result<ProducerSettings> settings = pipelined_producer_settings(*properties);
  if (!settings) return settings.error();
  Result<BlockingClientSettings> cluster =
      client_settings(properties->at("bootstrap.servers"), *properties, "perf-producer-client");
  if (!cluster) return cluster.error();
  Result<Payloads> payloads = Payloads::make(options);
  if (!payloads) return payloads.error();

  BlockingClient client(*std::move(cluster), warn);
  ThroughputReport report(options);
  RecordProducer producer(
      client, *options.text("topic"), *settings,
      [&](const ProducedBatch& batch) { report.add(batch, client.now()); }, warn);
  if (const Status opened = producer.open(client.settings().api_timeout); !opened) return opened;
  const double throughput = *number_in<double>(*options.text("throughput"));
  const MonoTime begin = client.now();
  report.start(begin);
  const int64_t count = *options.number("num-records");
  size_t added_bytes = 0;
  for (int64_t i = 0; i < count; ++i) {
    const Bytes payload = payloads->next(i);
    if (Status added = producer.add(client.wall_now().ms, payloads->next_key(i), payload); !added)
      return added;
    added_bytes += payload.size() + kRecordOverhead;
    const MonoTime due = throughput > 0
                             ? begin + Duration::micros(static_cast<int64_t>(
                                           static_cast<double>(i + 1) / throughput * 1e6))
                             : MonoTime();
    if (const MonoTime now = client.now(); due > now)
      producer.work(due - now);
    else if (added_bytes >= settings->batch_bytes)
      added_bytes = 0, producer.work({});
  }
  producer.flush();
  return report.finish(client.now());
}

}  // namespace
}  // namespace kafka_producer_perf_test_tool

int kafka_producer_perf_test(const std::vector<std::string>& arguments) {
  namespace tool = kafka_producer_perf_test_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), tool::with_repeated_option(arguments),
                                     tool::mistake_in, options))
    return *code;
  return exit_code_of(tool::run(options));
}

}  // namespace quokka
