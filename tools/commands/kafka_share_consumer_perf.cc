// kafka-share-consumer-perf-test: consumes many records with share consumers, and reports the
// throughput.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <thread>

#include "tools/cli/client_settings.h"
#include "tools/cli/console_options.h"
#include "tools/cli/interruption.h"
#include "tools/cli/local_time.h"
#include "tools/client/share_consumer.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace kafka_share_consumer_perf_test_tool {
namespace {

constexpr double kMebibyte = 1 << 20;
constexpr int64_t kThreadsMax = 1000;  // the largest share group that a broker can allow
constexpr int64_t kMillisMax = INT32_MAX;

ToolUsage usage() {
  return {
      "kafka-share-consumer-perf-test",
      "Measures the throughput of share consumers.",
      {bootstrap_server_option(),
       {"topic", Argument::TEXT, "REQUIRED: The topic to consume from."},
       {"num-records", Argument::LONG,
        "REQUIRED: The minimum number of records to consume. All fetched records are accepted.",
        "messages"},
       {"group", Argument::TEXT,
        "The share group. Default: perf-share-consumer. A new group starts at the latest offset, "
        "unless its config share.auto.offset.reset is set."},
       {"threads", Argument::INTEGER, "The number of share consumers. Default: 1."},
       command_config_option("consumer.config"),
       {"command-property", Argument::TEXTS, "A consumer config, as key=value. May be repeated."},
       {"timeout", Argument::LONG, "How long to wait for the next record, in ms. Default: 10000."},
       {"fetch-size", Argument::INTEGER,
        "The maximum size of a fetch response in bytes. Default: 1048576."},
       {"show-detailed-stats", Argument::NONE,
        "Print a line for each consumer and reporting interval."},
       {"show-consumer-stats", Argument::NONE, "Print the totals of each consumer."},
       {"reporting-interval", Argument::LONG, "The reporting interval in ms. Default: 5000."},
       {"hide-header", Argument::NONE, "Do not print the column names."},
       {"print-metrics", Argument::NONE, "Accepted for compatibility, and ignored."},
       {"date-format", Argument::TEXT, "Accepted for compatibility, and ignored."},
       {"socket-buffer-size", Argument::INTEGER, "Accepted for compatibility, and ignored."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  for (const char* needed : {"topic", "bootstrap-server", "num-records"})
    if (!options.has(needed)) return "Missing required argument \"[" + std::string(needed) + "]\"";
  for (const char* positive : {"num-records", "fetch-size", "timeout"})
    if (options.number(positive).value_or(1) < 1)
      return "--" + options.spelling(positive) + " must be at least 1";
  if (const int64_t threads = options.number("threads").value_or(1);
      threads < 1 || threads > kThreadsMax)
    return "--threads must be from 1 to " + std::to_string(kThreadsMax);
  if (options.number("reporting-interval").value_or(1) < 1)
    return "Reporting interval must be greater than 0.";
  return std::nullopt;
}

struct Consumed {
  int64_t records = 0, bytes = 0;
};

// Formats the totals of `all`, and the rates of `part` between `begin` and `end`.
std::string figures(const Consumed& all, const Consumed& part, WallTime begin, WallTime end) {
  const double seconds = std::max(1e-3, static_cast<double>(end.ms - begin.ms) / 1e3);
  char text[200];
  std::snprintf(text, sizeof text, ", %.4f, %.4f, %.4f, %lld, %lld",
                static_cast<double>(all.bytes) / kMebibyte,
                static_cast<double>(part.bytes) / kMebibyte / seconds,
                static_cast<double>(part.records) / seconds, static_cast<long long>(all.records),
                static_cast<long long>(end.ms - begin.ms));
  return local_time_with_millis(begin, ':') + ", " + local_time_with_millis(end, ':') + text;
}

// Runs each consumer on its own thread, with its own connections.
class Measurement {
 public:
  Measurement(const Options& options, share_client::ConsumerConfig config)
      : options_(options),
        config_(std::move(config)),
        wanted_(*options.number("num-records")),
        patience_(millis("timeout", 10000)),
        interval_(millis("reporting-interval", 5000)) {}

  Status run(const BlockingClientSettings& cluster) {
    std::vector<Worker> workers(static_cast<size_t>(options_.number("threads").value_or(1)));
    const WallTime begin = WaitingLoop().wall_now();
    std::vector<std::thread> threads;
    for (Worker& worker : workers) {
      worker.number = threads.size() + 1;
      worker.cluster = cluster;
      if (workers.size() > 1) worker.cluster.client_id += "-" + std::to_string(worker.number);
      threads.emplace_back([this, &worker] { work(worker); });
    }
    for (std::thread& thread : threads) thread.join();
    Consumed all;
    WallTime end = begin;
    for (const Worker& worker : workers) {
      if (!worker.outcome) return worker.outcome;
      all.records += worker.consumed.records;
      all.bytes += worker.consumed.bytes;
      end.ms = std::max(end.ms, worker.ended.ms);
    }
    if (options_.has("show-consumer-stats"))
      for (const Worker& worker : workers)
        std::printf("Share consumer %zu having client id %s consumption metrics- %s\n",
                    worker.number, worker.cluster.client_id.c_str(),
                    figures(worker.consumed, worker.consumed, begin, end).c_str());
    if (all.records < wanted_ && interrupted == 0)
      std::printf(
          "WARNING: Exiting before consuming the expected number of records: timeout (%lld ms) "
          "exceeded. You can use the --timeout option to increase the timeout.\n",
          static_cast<long long>(patience_.to_millis()));
    std::puts(figures(all, all, begin, end).c_str());
    return {};
  }

 private:
  struct Worker {
    size_t number = 0;
    BlockingClientSettings cluster;
    Consumed consumed;
    WallTime ended{};
    Status outcome;
  };

  Duration millis(const std::string& option, int64_t otherwise) const {
    return Duration::millis(std::min(options_.number(option).value_or(otherwise), kMillisMax));
  }

  void work(Worker& worker) {
    BlockingClient client(worker.cluster, warn);
    share_client::Consumer consumer(client, config_, warn);
    worker.outcome = consume(worker, client, consumer);
    worker.ended = client.wall_now();
    if (!worker.outcome) has_failed_ = true;
    if (Status closed = consumer.close(); worker.outcome) worker.outcome = std::move(closed);
  }

  Status consume(Worker& worker, BlockingClient& client, share_client::Consumer& consumer) {
    Consumed& all = worker.consumed;
    Consumed reported;
    WallTime reported_at = client.wall_now();
    MonoTime deadline = client.now() + patience_;
    while (records_ < wanted_ && !has_failed_ && interrupted == 0) {
      if (client.now() > deadline) return consumer.reached();
      const int64_t before = all.records;
      Status polled = consumer.poll(
          kInterruptDelay, [&](const share_client::Delivery& delivery, const FetchedRecord& each) {
            ++all.records;
            all.bytes += static_cast<int64_t>(each.record.key.value_or(Bytes()).size() +
                                              each.record.value.value_or(Bytes()).size());
            consumer.acknowledge(delivery, share_client::Acknowledgement::accept);
            return true;
          });
      if (!polled) return polled;
      if (all.records == before) continue;
      records_ += all.records - before;
      deadline = client.now() + patience_;
      const WallTime now = client.wall_now();
      if (now.ms - reported_at.ms < interval_.to_millis()) continue;
      const Consumed part{all.records - reported.records, all.bytes - reported.bytes};
      if (options_.has("show-detailed-stats")) {
        std::printf("%s for share consumer %zu\n", figures(all, part, reported_at, now).c_str(),
                    worker.number);
        std::fflush(stdout);
      }
      reported = all;
      reported_at = now;
    }
    return {};
  }

  const Options& options_;
  const share_client::ConsumerConfig config_;
  const int64_t wanted_;
  const Duration patience_, interval_;
  std::atomic<int64_t> records_ = 0;  // of all consumers
  std::atomic<bool> has_failed_ = false;
};

Status run(const Options& options) {
  const auto properties = client_properties_of(options, "command-config", "command-property");
  if (!properties) return properties.error();
  const Result<std::string> group = group_id_of(options, *properties);
  if (!group) return group.error();
  auto config = share_client::ConsumerConfig::of(group->empty() ? "perf-share-consumer" : *group,
                                                 *options.text("topic"), *properties);
  if (!config) return config.error();
  config->check_crcs = false;
  config->limits.bytes_max = static_cast<int32_t>(options.number("fetch-size").value_or(1 << 20));
  const auto cluster =
      client_settings(*options.text("bootstrap-server"), *properties, "perf-share-consumer-client");
  if (!cluster) return cluster.error();
  if (!options.has("hide-header"))
    std::puts(
        "start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, "
        "fetch.time.ms");
  return Measurement(options, *std::move(config)).run(*cluster);
}

}  // namespace
}  // namespace kafka_share_consumer_perf_test_tool

int kafka_share_consumer_perf_test(const std::vector<std::string>& arguments) {
  namespace tool = kafka_share_consumer_perf_test_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  catch_interruptions();  // so that the consumers release their records and leave the group
  return exit_code_after(exit_code_of(tool::run(options)));
}

}  // namespace quokka
