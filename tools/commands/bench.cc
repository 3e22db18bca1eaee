// bench: measures the throughput and latency of a cluster.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/text_parts.h"
#include "tools/bench/bench_topic.h"
#include "tools/bench/leaders.h"
#include "tools/bench/load.h"
#include "tools/bench/page_cache.h"
#include "tools/bench/report.h"
#include "tools/bench/workloads.h"
#include "tools/cli/client_settings.h"
#include "tools/cli/interruption.h"
#include "tools/cli/options.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace bench_tool {
namespace {

constexpr int64_t kFillBytes = 512 << 20;  // the data for read workloads; exceeds the CPU caches
constexpr Duration kLeadersPatience = Duration::seconds(600);

ToolUsage usage() {
  return {
      "bench",
      "Measures the throughput and latency of a cluster, on topics that it creates and deletes.",
      {bootstrap_server_option(),
       command_config_option(),
       {"workloads", Argument::TEXT, workloads_text()},
       {"seconds", Argument::INTEGER, "The duration of each workload. Default: 5."},
       {"connections", Argument::INTEGER,
        "The number of connections, each with its own partition. Default: 4 for produce and "
        "fetch. In the queue workloads: the number of consumers."},
       {"in-flight", Argument::INTEGER,
        "The number of produce requests in flight on each connection. Default: 5."},
       {"record-size", Argument::INTEGER,
        "The size of a record's value in bytes. Default: 100 for produce and fetch."},
       {"batch-size", Argument::INTEGER,
        "The size of a batch in bytes. Each request has one batch. Default: 16384 for produce and "
        "fetch."},
       {"acks", Argument::TEXT, "1 or all. Default: 1 for produce and fetch."},
       {"replication-factor", Argument::INTEGER,
        "The number of replicas of each partition. Default: 1 for produce and fetch."},
       {"rate", Argument::INTEGER,
        "Records per second in offered, keyed-events and the end-to-end workloads, over all "
        "connections."},
       {"groups", Argument::INTEGER,
        "The number of groups in the workloads group and groups. Each has --connections members."},
       {"fetch-size", Argument::INTEGER,
        "The maximum size of a fetch response in bytes. Default: 1048576."},
       {"megabytes", Argument::INTEGER,
        "End a workload early when it has written or read this many megabytes."},
       {"topic", Argument::TEXT,
        "Use this existing topic, and do not delete it. No other producer may write to it."},
       {"partitions", Argument::INTEGER,
        "The number of partitions in keyed-events and offered. Default: 1000 and 100. For the "
        "workload leaders: the number that --topic must have. Default: its current number."},
       {"log-dirs", Argument::TEXT,
        "Comma-separated log directories of brokers on this machine. cold-read evicts the topic's "
        "files from the page cache."},
       {"broker-pids", Argument::TEXT,
        "Comma-separated process ids of brokers on this machine. Their CPU time is reported too."},
       {"json", Argument::NONE, "Print one line of JSON for each workload."},
       {"output", Argument::TEXT,
        "The directory for results.json, which has the same lines, and for the plot "
        "latencies.svg."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  struct Bounds {
    const char* name;
    int64_t least, most;
  };
  for (const Bounds& each :
       {Bounds{"seconds", 1, 86400}, Bounds{"connections", 1, 10000}, Bounds{"in-flight", 1, 100},
        Bounds{"record-size", 0, 64 << 20}, Bounds{"batch-size", 1, 64 << 20},
        Bounds{"replication-factor", 1, 1000}, Bounds{"rate", 1, 1000000},
        Bounds{"megabytes", 1, INT32_MAX}, Bounds{"partitions", 1, 1000000},
        Bounds{"fetch-size", 1, 1 << 30}}) {
    const auto number = options.number(each.name);
    if (number && (*number < each.least || *number > each.most))
      return "--" + std::string(each.name) + " " + std::to_string(*number) + ": it must be from " +
             std::to_string(each.least) + " to " + std::to_string(each.most);
  }
  const std::string acks = options.text_or("acks", "1");
  if (acks != "1" && acks != "all" && acks != "-1")
    return "--acks " + acks + ": it must be 1 or all";
  const std::string workloads = options.text_or("workloads", kDefaultWorkloads);
  for (const std::string_view each : between_commas(workloads)) {
    const BenchWorkload* workload = workload_named(each);
    if (workload != nullptr && workload->kind == BenchWorkload::Kind::LEADERS &&
        !options.has("topic"))
      return "--workloads leaders: --topic is needed";
    if (workload != nullptr && workload->kind == BenchWorkload::Kind::COLD_READ &&
        !options.has("log-dirs"))
      return "--workloads cold-read: --log-dirs is needed";
    if (workload != nullptr) continue;
    return "--workloads: '" + std::string(each) + "' is unknown; there are " +
           joined(workload_names(), ", ");
  }
  return std::nullopt;
}

class Bench {
 public:
  explicit Bench(const Options& options) : options_(options) {}

  Status run() {
    const Result<Properties> properties = client_properties_of(options_, "command-config", "");
    if (!properties) return properties.error();
    Result<BlockingClientSettings> client =
        client_settings(*options_.text("bootstrap-server"), *properties, "quokka-bench");
    if (!client) return client.error();
    client_ = *std::move(client);
    const std::string pids = options_.text_or("broker-pids", "");
    for (const std::string_view each : between_commas(pids)) {
      const std::optional<int64_t> pid = number_in(each);
      if (!pid || *pid < 1 || *pid > INT32_MAX)
        return invalid_request("--broker-pids: '" + std::string(each) + "' is not a process id");
      brokers_.push_back(static_cast<int32_t>(*pid));
    }
    const auto output = options_.text("output");
    if (output)
      if (const Status made = BenchReport::make_directory(*output); !made) return made;
    using Kind = BenchWorkload::Kind;
    warn_if_unused("rate", {Kind::END_TO_END, Kind::KEYED_EVENTS, Kind::OFFERED});
    warn_if_unused("groups", {Kind::GROUPS});
    warn_if_unused("partitions", {Kind::KEYED_EVENTS, Kind::OFFERED, Kind::LEADERS});
    BenchReport report(options_.has("json"), !brokers_.empty());
    const std::string workloads = options_.text_or("workloads", kDefaultWorkloads);
    for (const std::string_view name : between_commas(workloads)) {
      const BenchWorkload& workload = *workload_named(name);
      const Result<LoadResult> result = measure(workload);
      if (!result) return result.error();
      report.add(workload, *result);
    }
    return output ? report.write_files(*output) : Status();
  }

 private:
  void warn_if_unused(const std::string& option,
                      std::initializer_list<BenchWorkload::Kind> users) const {
    if (!options_.has(option)) return;
    const std::string workloads = options_.text_or("workloads", kDefaultWorkloads);
    for (const std::string_view name : between_commas(workloads))
      if (std::ranges::contains(users, workload_named(name)->kind)) return;
    warn("--" + option + " has no effect on " + workloads + "; --help names its workloads");
  }

  int32_t number(const std::string& name, int32_t otherwise) const {
    return static_cast<int32_t>(options_.number(name).value_or(otherwise));
  }

  LoadSettings settings_of(const BenchWorkload& workload) const {
    LoadSettings load;
    load.client = client_;
    load.connections = number("connections", workload.connections);
    if (workload.kind == BenchWorkload::Kind::KEYED_EVENTS ||
        workload.kind == BenchWorkload::Kind::OFFERED)
      load.connections = number("partitions", workload.connections);
    load.in_flight = number("in-flight", workload.in_flight);
    load.duration = Duration::seconds(number("seconds", 5));
    load.record_bytes = number("record-size", workload.record_bytes);
    load.batch_bytes = number("batch-size", workload.batch_bytes);
    load.fetch_bytes = number("fetch-size", load.fetch_bytes);
    load.acks = workload.acks;
    load.codec = workload.codec;
    if (options_.has("acks")) load.acks = *options_.text("acks") == "1" ? int16_t{1} : int16_t{-1};
    load.rate = number("rate", workload.rate);
    load.groups = number("groups", workload.groups);
    if (const auto megabytes = options_.number("megabytes")) load.bytes_max = *megabytes * 1000000;
    load.broker_pids = brokers_;
    return load;
  }

  Result<LoadResult> measure(const BenchWorkload& workload) const {
    LoadSettings load = settings_of(workload);
    const ProgressLine line;
    load.on_progress = line.of(workload.name);
    if (workload.kind == BenchWorkload::Kind::LEADERS) return time_until_led();
    if (workload.kind == BenchWorkload::Kind::CONNECTIONS) return connection_load(load);
    if (workload.kind == BenchWorkload::Kind::METADATA_STORM) return metadata_storm(load);
    if (workload.kind == BenchWorkload::Kind::LISTING_STORM) return listing_storm(load);
    if (workload.kind == BenchWorkload::Kind::RECONNECT_STORM) return reconnect_storm(load);
    if (const auto topic = options_.text("topic")) {
      load.topic = *topic;
      return measure(workload, load);
    }
    BlockingClient admin(client_, warn);
    const auto replicas = static_cast<int16_t>(number("replication-factor", workload.replicas));
    const bool is_queue = workload.kind == BenchWorkload::Kind::QUEUE;
    const int32_t partitions = is_queue ? 1 : load.connections;
    const Result<std::unique_ptr<BenchTopic>> topic =
        BenchTopic::create(admin, partitions, replicas);
    if (!topic) return topic.error();
    load.topic = (*topic)->name();
    if (is_queue || workload.kind == BenchWorkload::Kind::READ ||
        workload.kind == BenchWorkload::Kind::COLD_READ) {
      LoadSettings filling = load;
      filling.connections = partitions;
      filling.bytes_max = is_queue ? std::min(kFillBytes, load.bytes_max) : kFillBytes;
      filling.on_progress = line.of("filling the topic");
      if (const Result<LoadResult> filled = write_load(filling); !filled) return filled;
    } else if (replicas > 1 && (workload.kind == BenchWorkload::Kind::WRITE ||
                                workload.kind == BenchWorkload::Kind::OFFERED ||
                                workload.kind == BenchWorkload::Kind::END_TO_END)) {
      if (const Status replicated = await_followers(load); !replicated) return replicated.error();
    }
    return measure(workload, load);
  }

  Result<LoadResult> measure(const BenchWorkload& workload, LoadSettings& load) const {
    if (workload.kind == BenchWorkload::Kind::WRITE) return write_load(load);
    if (workload.kind == BenchWorkload::Kind::END_TO_END) return end_to_end_load(load);
    if (workload.kind == BenchWorkload::Kind::KEYED_EVENTS) return keyed_events_load(load);
    if (workload.kind == BenchWorkload::Kind::OFFERED) return offered_load(load);
    if (workload.kind == BenchWorkload::Kind::GROUPS) return group_load(load);
    if (workload.kind == BenchWorkload::Kind::QUEUE) return queue_load(load);
    if (workload.kind == BenchWorkload::Kind::COLD_READ) {
      const std::string directories = options_.text_or("log-dirs", "");
      const auto names = between_commas(directories);
      if (const Status dropped = drop_from_page_cache({names.begin(), names.end()}, load.topic);
          !dropped)
        return dropped.error();
      load.reads_once = true;
    }
    return read_load(load);
  }

  Result<LoadResult> time_until_led() const {
    const WaitingLoop clock;
    const MonoTime begin = clock.now();
    const auto partitions = static_cast<size_t>(options_.number("partitions").value_or(0));
    const Result<TopicLeaders> leaders =
        wait_for_leaders(client_, *options_.text("topic"), partitions, kLeadersPatience);
    if (!leaders) return leaders.error();
    LoadResult result;
    result.requests = static_cast<int64_t>(leaders->partitions.size());
    result.took = clock.now() - begin;
    return result;
  }

  const Options& options_;
  BlockingClientSettings client_;
  std::vector<int32_t> brokers_;
};

}  // namespace
}  // namespace bench_tool

int bench(const std::vector<std::string>& arguments) {
  namespace tool = bench_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  catch_interruptions();  // so that the topic is deleted after an interruption too
  return exit_code_after(exit_code_of(tool::Bench(options).run()));
}

}  // namespace quokka
