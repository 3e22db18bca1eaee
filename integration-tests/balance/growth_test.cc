// Under load with acks=all, a cluster grows from one broker to five, loses one for good, and
// shrinks to three, while its controllers are killed. The test prints the producers' latency but
// does not assert it, because a shared machine decides it. QUOKKA_BALANCE_MIB sets the size of the
// data, for measurements.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "integration-tests/balance/balanced_cluster.h"
#include "integration-tests/faults/reassignment.h"
#include "integration-tests/faults/workload.h"
#include "protocol/base/text_parts.h"

namespace quokka::growth_test {
namespace {

constexpr int kLoadPartitions = 8, kBulkPartitions = 40;
constexpr int kTimeoutMs = BalancedCluster::kTimeoutMs;
const std::array<std::string, 3> kTopics{"history", "bulk", "__consumer_offsets"};

std::optional<int64_t> requested_mib() {
  const char* text = ::getenv("QUOKKA_BALANCE_MIB");
  return text ? number_in(text) : std::nullopt;
}

// The test saves round trips, which are slow on a busy machine. A measurement uses the defaults.
BrokerKeys broker_keys() {
  if (!requested_mib())
    return {{"quokka.balance.moves.per.broker", "20"}, {"replica.fetch.max.bytes", "65536"}};
  return {{"replica.fetch.max.bytes", "1048576"},
          {"replica.fetch.backoff.ms", "1000"},
          {"replication.quota.window.num", "11"}};
}

class BalanceUnderLoad : public testing::Test {
 protected:
  struct Phase {
    std::string title;
    int64_t begin_ns = 0, end_ns = 0;
  };

  void start_load() {
    const std::string bootstrap = cluster_.servers().bootstrap();
    KafkaAdmin(bootstrap).create_topic_and_wait("history", kLoadPartitions, 1);
    KafkaAdmin(bootstrap).create_topic_and_wait("bulk", kBulkPartitions, 1);
    cluster_.fill("bulk", kBulkPartitions, mib_ * 1024 * 1024 / kBulkPartitions);
    // The search for a group's coordinator creates __consumer_offsets.
    cluster_.tool("kafka-consumer-groups --describe --group billing");
    cluster_.run(
        "kafka-topics --create --topic __share_group_state --partitions 1 --replication-factor 1 "
        "--config min.insync.replicas=1");
    WorkloadOptions options;
    options.bootstrap = bootstrap;
    options.topic = "history";
    options.partitions = kLoadPartitions;
    options.producers = 2;
    if (!requested_mib()) options.records_per_s = 50;
    load_ = std::make_unique<Workload>(options);
  }

  void execute(const std::string& words) { cluster_.run(words + " --execute --wait", timeout_s_); }

  void settle() {
    for (const std::string& topic : kTopics) cluster_.await_in_sync(topic);
    ASSERT_TRUE(load_->wait_for_every_partition(kTimeoutMs));
  }

  void measure(const std::string& title, const std::function<void()>& work) {
    settle();
    const int64_t begin_ns = monotonic_ns();
    work();
    phases_.push_back({title, begin_ns, monotonic_ns()});
  }

  void measure_quiet(const std::string& title) {
    measure(title, [&] {
      const int64_t count = load_->acknowledgements().count() + (requested_mib() ? 5000 : 100);
      EXPECT_TRUE(load_->wait_for_acknowledged(count, kTimeoutMs));
    });
  }

  // The same command must follow the work across the failover.
  void execute_across_failover(const std::string& words) {
    auto command = cluster_.start_tool(words + " --throttle 50000 --execute --wait", timeout_s_);
    cluster_.await_copying();
    cluster_.crash_controller();
    cluster_.run("balance --throttle 52428800 --resume --execute");
    const ShellResult result = command.get();
    ASSERT_EQ(result.status, 0) << result.output;
    settle();
  }

  // The size of each replica of "bulk" on disk, by broker and partition.
  std::map<std::pair<int, int>, int64_t> replica_sizes() {
    std::map<std::pair<int, int>, int64_t> sizes;
    for (const auto& [partition, brokers] : replicas_of(cluster_.znodes(), "bulk"))
      for (const int id : brokers)
        for (const auto& file : std::filesystem::directory_iterator(
                 fmt::format("{}/bulk-{}", cluster_.servers().data_directory(id), partition)))
          if (file.path().extension() == ".log")
            sizes[{id, partition}] += static_cast<int64_t>(file.file_size());
    return sizes;
  }

  void add_fourth_broker() {
    const auto before = replica_sizes();
    cluster_.add_broker(4);
    measure("moves to the fourth broker", [&] { execute("balance"); });
    double total = 0, copied = 0;
    std::map<int, double> held{{4, 0}};
    for (const auto& [replica, size] : replica_sizes()) {
      const auto bytes = static_cast<double>(size);
      total += bytes;
      held[replica.first] += bytes;
      if (!before.contains(replica)) copied += bytes;
    }
    const double mean = total / 4;
    fmt::print("The fourth broker: {:.0f} bytes copied, {:.2f} times its even share\n", copied,
               copied / mean);
    EXPECT_LE(copied, 1.2 * mean);
    for (const auto& [id, bytes] : held) EXPECT_NEAR(bytes, mean, mean / 10) << "broker " << id;
  }

  void raise_min_isr_of_internal_topics() {
    const std::string command = "replication-factor --internal --to 3 --execute --wait";
    const std::string remedy =
        "--alter --entity-type topics --entity-name __share_group_state --add-config "
        "min.insync.replicas=2";
    EXPECT_NE(cluster_.run(command).find(remedy), std::string::npos);
    cluster_.run("kafka-configs " + remedy);
    EXPECT_TRUE(eventually_slowly(BalancedCluster::kTimeoutMs, [&] {
      return !cluster_.run(command).contains("min.insync.replicas");
    }));
  }

  void print_latencies(const History& history) const {
    for (const Phase& phase : phases_) {
      std::vector<int64_t> latencies_ns;
      for (const Send& send : history.sends)
        if (send.invoked_ns >= phase.begin_ns && send.invoked_ns < phase.end_ns)
          latencies_ns.push_back(send.completed_ns - send.invoked_ns);
      if (latencies_ns.empty()) continue;
      std::ranges::sort(latencies_ns);
      fmt::print("p99 {:7.1f} ms of {:6} records: {}\n",
                 static_cast<double>(latencies_ns[latencies_ns.size() * 99 / 100]) / 1e6,
                 latencies_ns.size(), phase.title);
    }
  }

  const int64_t mib_ = requested_mib().value_or(8);
  const int timeout_s_ = 90 + static_cast<int>(mib_ / 4);
  BalancedCluster cluster_{1, broker_keys()};
  std::unique_ptr<Workload> load_;
  std::vector<Phase> phases_;
};

TEST_F(BalanceUnderLoad, AClusterGrowsLosesABrokerAndShrinks) {
  start_load();
  measure_quiet("quiet, one broker");
  for (const int id : {2, 3}) cluster_.add_broker(id);
  measure("moves to three replicas",
          [&] { execute("replication-factor --topic history --topic 'b.*' --internal --to 3"); });
  cluster_.run(
      "kafka-configs --alter --entity-type brokers --entity-default --add-config "
      "min.insync.replicas=2");
  raise_min_isr_of_internal_topics();
  cluster_.crash_controller();
  settle();
  execute("balance");
  measure_quiet("quiet, three brokers");

  add_fourth_broker();
  cluster_.add_broker(5);
  ASSERT_NO_FATAL_FAILURE(execute_across_failover("balance"));
  EXPECT_GT(broker_in(cluster_.status(), 5).now.replicas, 20);
  measure_quiet("quiet, five brokers");

  // Broker 1 stays, because it is the workload's only bootstrap server.
  const int lost = std::max(2, cluster_.status().controller.value);
  cluster_.servers().remove_broker(lost);
  execute(fmt::format("decommission --broker {}", lost));
  settle();

  const int leaving = cluster_.servers().broker_ids().back();
  ASSERT_NO_FATAL_FAILURE(
      execute_across_failover(fmt::format("decommission --broker {}", leaving)));
  EXPECT_EQ(cluster_.servers().stop_broker(leaving), 0);
  cluster_.servers().remove_broker(leaving);
  measure_quiet("quiet, three brokers again");

  for (const std::string& topic : kTopics)
    for (const auto& [partition, brokers] : replicas_of(cluster_.znodes(), topic))
      EXPECT_EQ(std::set(brokers.begin(), brokers.end()).size(), 3U) << topic << "-" << partition;
  const History history = load_->stop();
  const Findings findings = check_history(history);
  EXPECT_TRUE(findings.empty()) << findings.str();
  EXPECT_EQ(std::ranges::count(history.sends, Outcome::acknowledged, &Send::outcome),
            std::ssize(history.sends));
  print_latencies(history);
}

}  // namespace
}  // namespace quokka::growth_test
