// kafka-consumer-perf-test: consumes many records, and reports the throughput.
#include <cstdio>

#include "tools/cli/client_tool.h"
#include "tools/cli/local_time.h"
#include "tools/cli/tool_properties.h"
#include "tools/cli/topic_filter.h"
#include "tools/client/consumer_properties.h"
#include "tools/client/record_consumer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_consumer_perf_test_tool {
namespace {

constexpr double kMebibyte = 1 << 20;
constexpr Duration kPoll = Duration::millis(100);

ToolUsage usage() {
  return {
      "kafka-consumer-perf-test",
      "Measures the throughput of a consumer.",
      {bootstrap_server_option(),
       {"topic", Argument::TEXT,
        "The topic to consume from. This option or --include is REQUIRED."},
       {"include", Argument::TEXT, "A regular expression that selects the topics to consume from."},
       {"num-records", Argument::LONG, "REQUIRED: The number of records to consume.", "messages"},
       command_config_option("consumer.config"),
       {"command-property", Argument::TEXTS, "A consumer config, as key=value. May be repeated."},
       {"from-latest", Argument::NONE, "Start at the latest offset instead of the earliest."},
       {"timeout", Argument::LONG, "How long to wait for the next record, in ms. Default: 10000."},
       {"fetch-size", Argument::INTEGER,
        "The maximum bytes per partition in a fetch response. Default: 1048576."},
       {"show-detailed-stats", Argument::NONE, "Print a line for each reporting interval."},
       {"reporting-interval", Argument::LONG, "The reporting interval in ms. Default: 5000."},
       {"hide-header", Argument::NONE, "Do not print the column names."},
       {"group", Argument::TEXT,
        "Accepted for compatibility: the tool reads all partitions and commits no offsets."},
       {"broker-list", Argument::TEXT, "DEPRECATED: use --bootstrap-server."},
       {"print-metrics", Argument::NONE, "Accepted for compatibility, and ignored."},
       {"date-format", Argument::TEXT, "Accepted for compatibility, and ignored."},
       {"socket-buffer-size", Argument::INTEGER, "Accepted for compatibility, and ignored."},
       {"threads", Argument::INTEGER, "Accepted for compatibility, and ignored."},
       {"num-fetch-threads", Argument::INTEGER, "Accepted for compatibility, and ignored."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (options.has("topic") == options.has("include"))
    return "Exactly one of the following arguments is required: [topic], [include]";
  if (!options.has("num-records")) return "Missing required argument \"[num-records]\"";
  if (const auto size = options.number("fetch-size"); size && *size < 1)
    return "--fetch-size must be at least 1";
  if (const auto interval = options.number("reporting-interval"); interval && *interval < 1)
    return "Reporting interval must be greater than 0.";
  return std::nullopt;
}

struct Read {
  int64_t messages = 0, bytes = 0;
};

// Prints one line with the totals of `all`, and the rates of `part` over the time `took`.
void print(const std::string& begin, const Read& all, const Read& part, Duration took) {
  const double seconds = std::max(1e-3, static_cast<double>(took.us) / 1e6);
  const double rate = static_cast<double>(part.bytes) / kMebibyte / seconds,
               messages = static_cast<double>(part.messages) / seconds;
  std::printf("%s, %.4f, %.4f, %lld, %.4f, 0, %lld, %.4f, %.4f\n", begin.c_str(),
              static_cast<double>(all.bytes) / kMebibyte, rate,
              static_cast<long long>(all.messages), messages,
              static_cast<long long>(took.to_millis()), rate, messages);
  std::fflush(stdout);
}

// --include selects among the topics that exist at the start.
Status subscribe(const Options& options, BlockingClient& client, RecordConsumer& consumer) {
  if (const auto topic = options.text("topic")) {
    consumer.subscribe(*topic);
    return {};
  }
  const Result<TopicFilter> filter = TopicFilter::of_regex(*options.text("include"));
  if (!filter) return filter.error();
  const auto metadata = client.await_metadata(std::nullopt);
  if (!metadata) return metadata.error();
  const Result<std::set<std::string>> topics = filter->topics_in(metadata->message, true);
  if (!topics) return topics.error();
  if (topics->empty())
    return invalid_request("--include " + *options.text("include") + " matches no topic");
  for (const std::string& topic : *topics) consumer.subscribe(topic);
  return {};
}

Status run(const Options& options, BlockingClient& client) {
  const bool is_detailed = options.has("show-detailed-stats");
  if (!options.has("hide-header"))
    std::puts(is_detailed ? "time, threadId, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, "
                            "nMsg.sec, rebalance.time.ms, fetch.time.ms, "
                            "fetch.MB.sec, fetch.nMsg.sec"
                          : "start.time, end.time, data.consumed.in.MB, MB.sec, "
                            "data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, "
                            "fetch.MB.sec, fetch.nMsg.sec");
  const Result<Properties> properties =
      client_properties_of(options, "command-config", "command-property");
  if (!properties) return properties.error();
  Result<ConsumerSettings> given = consumer_settings(*properties);
  if (!given) return given.error();
  ConsumerSettings& settings = *given;
  settings.check_crcs = false;
  settings.reset = options.has("from-latest") ? StartAt::LATEST : StartAt::EARLIEST;
  settings.partition_bytes_max =
      static_cast<int32_t>(options.number("fetch-size").value_or(1 << 20));
  RecordConsumer consumer(client, settings, warn);
  if (Status subscribed = subscribe(options, client, consumer); !subscribed) return subscribed;
  const int64_t wanted = *options.number("num-records");
  const Duration patience = Duration::millis(options.number("timeout").value_or(10000)),
                 interval = Duration::millis(options.number("reporting-interval").value_or(5000));
  const WallTime begin = client.wall_now();
  const MonoTime started = client.now();
  MonoTime last = started, reported = started;
  Read all, part;
  while (all.messages < wanted && client.now() < last + patience) {
    const int64_t before = all.messages;
    const Status polled =
        consumer.poll(kPoll, [&](const TopicPartition&, const FetchedRecord& fetched) {
          const auto bytes =
              static_cast<int64_t>((fetched.record.key ? fetched.record.key->size() : 0) +
                                   (fetched.record.value ? fetched.record.value->size() : 0));
          all.bytes += bytes, part.bytes += bytes;
          ++all.messages, ++part.messages;
          return all.messages < wanted;
        });
    if (!polled) return polled;
    const MonoTime now = client.now();
    if (all.messages > before) last = now;
    if (now < reported + interval) continue;
    if (is_detailed)
      print(local_time_with_millis(client.wall_now(), ':') + ", 0", all, part, now - reported);
    reported = now;
    part = {};
  }
  if (all.messages < wanted)
    std::printf(
        "WARNING: Exiting before consuming the expected number of messages: timeout (%lld ms) "
        "exceeded. You can use the --timeout option to increase "
        "the timeout.\n",
        static_cast<long long>(patience.to_millis()));
  if (!is_detailed)
    print(
        local_time_with_millis(begin, ':') + ", " + local_time_with_millis(client.wall_now(), ':'),
        all, all, client.now() - started);
  return {};
}

}  // namespace
}  // namespace kafka_consumer_perf_test_tool

int kafka_consumer_perf_test(const std::vector<std::string>& arguments) {
  namespace tool = kafka_consumer_perf_test_tool;
  return run_client_tool({tool::usage(), tool::mistake_in, tool::run}, arguments);
}

}  // namespace quokka
