// A large cluster serves a librdkafka application through a rolling restart of one rack, the kill
// of its controller and a decommission. The test asserts numbers of messages, and only prints
// times. `make scale-test` sets QUOKKA_BROKERS and QUOKKA_PARTITIONS.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <ctime>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/shell.h"
#include "integration-tests/faults/workload.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"

namespace quokka::scale_test {
namespace {

constexpr int kLoadedPartitions = 100, kPartitionsPerTopicMax = 1000, kTimeoutMs = 600'000;
constexpr int kBrokersWithDefaultsMax = 100, kBrokersForRequestCountMin = 100;
constexpr char kFollowerFetches[] =
    R"(kafka_network_RequestMetrics_Count{name="TotalTimeMs",request="FetchFollower"})";
constexpr char kZookeeperRequests[] =
    R"(kafka_server_ZooKeeperClientMetrics_Count{name="ZooKeeperRequestLatencyMs"})";

int size_from(const char* variable, int otherwise) {
  const char* text = ::getenv(variable);
  return text != nullptr ? number_in<int32_t>(text).value_or(otherwise) : otherwise;
}

double seconds_since(int64_t begin_ns) {
  return static_cast<double>(monotonic_ns() - begin_ns) / 1e9;
}

class ScaleTest : public testing::Test {
 protected:
  ClusterOptions options() const {
    ClusterOptions options{.brokers = brokers_, .session_timeout_ms = 18'000};
    options.keys = {{"auto.leader.rebalance.enable", "false"}, {"min.insync.replicas", "2"}};
    // Hundreds of brokers share the cores and the disk that each would have for itself. At the
    // default intervals, the heartbeats of 300 take a core, and their checkpoints a quarter.
    if (brokers_ > kBrokersWithDefaultsMax) {
      options.keys["quokka.failover.silence.ms"] = "12000";
      options.keys["replica.high.watermark.checkpoint.interval.ms"] = "120000";
    }
    options.keys_of = [racks = racks_](int id, int) {
      return BrokerKeys{{"broker.rack", fmt::format("rack-{}", id % racks)}};
    };
    options.has_own_zookeeper = true;
    options.zookeeper_heap_mib = 192 + partitions_ / 100;
    return options;
  }

  // The user and system time of the running brokers, by process id.
  std::map<pid_t, double> cpu_seconds() {
    std::map<pid_t, double> seconds;
    for (const int id : cluster_.broker_ids()) {
      clockid_t clock = 0;
      timespec time{};
      const pid_t pid = cluster_.broker(id).pid();
      if (pid > 0 && clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &time) == 0)
        seconds[pid] = static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
    }
    return seconds;
  }

  void step(const std::string& title, const std::function<void()>& work) {
    const int64_t begin_ns = monotonic_ns();
    std::map<pid_t, double> before = cpu_seconds();
    work();
    double cpu = 0;
    for (const auto& [pid, seconds] : cpu_seconds()) cpu += seconds - before[pid];
    fmt::print("{}: {:.1f} s, {:.1f} CPU seconds\n", title, seconds_since(begin_ns), cpu);
    std::fflush(stdout);
  }

  void await_partitions(const std::function<bool(const RdKafka::PartitionMetadata&)>& condition) {
    KafkaAdmin admin(cluster_.address(bystander_));
    const auto all_meet_it = [&] {
      int count = 0;
      const auto metadata = admin.metadata();
      for (const RdKafka::TopicMetadata* topic : *metadata->topics())
        for (const RdKafka::PartitionMetadata* each : *topic->partitions())
          count += each->leader() > 0 && condition(*each) ? 1 : 0;
      return count == partitions_;
    };
    if (!eventually_slowly(kTimeoutMs, all_meet_it))
      throw std::runtime_error("The partitions do not settle:\n" + cluster_.explanation());
  }
  void await_in_sync() {
    await_partitions([](const auto& each) { return each.isrs()->size() == 3; });
  }

  void create_topics() {
    KafkaAdmin admin(cluster_.address(bystander_));
    for (int number = 0, left = partitions_; left > 0; ++number) {
      const int count = std::min(left, number == 0 ? kLoadedPartitions : kPartitionsPerTopicMax);
      const auto error = admin.create_topic(fmt::format("topic-{}", number), count, 3);
      // With hundreds of brokers on one machine, a creation can outlast the request.
      ASSERT_TRUE(error == RdKafka::ERR_NO_ERROR || error == RdKafka::ERR_REQUEST_TIMED_OUT)
          << RdKafka::err2str(error);
      left -= count;
    }
    await_in_sync();
  }

  double count_at_bystander(const char* series) const {
    return cluster_.metric(bystander_, series).value();
  }

  // With a wait of 500 ms, each follower would send four fetches in the two seconds.
  void expect_quiet_replication() {
    int64_t since_ns = monotonic_ns();
    double before = count_at_bystander(kFollowerFetches), fetches = 0;
    const double followers =
        cluster_
            .metric(bystander_,
                    R"(kafka_server_FetchSessionCache_Value{name="NumIncrementalFetchSessions"})")
            .value();
    const auto has_been_quiet = [&] {
      if (seconds_since(since_ns) < 2) return false;
      fetches = count_at_bystander(kFollowerFetches) - before;
      before += fetches;
      since_ns = monotonic_ns();
      return fetches <= followers;
    };
    EXPECT_TRUE(eventually(60'000, has_been_quiet)) << fetches << " fetches of " << followers;
  }

  // The brokers that have read the registrations before do not read them all again.
  void restart_rack() {
    const double before = count_at_bystander(kZookeeperRequests);
    const int64_t begin_ns = monotonic_ns();
    int restarts = 0;
    for (int id = racks_; id <= brokers_; id += racks_, ++restarts) {
      EXPECT_EQ(cluster_.stop_broker(id), 0);
      cluster_.start_broker(id);
      ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] { return cluster_.is_ready(id); }));
      await_in_sync();
    }
    const double requests = count_at_bystander(kZookeeperRequests) - before;
    fmt::print("Another broker sent {} ZooKeeper requests for {} restarts\n", requests, restarts);
    // A stall of the machine costs dozens of requests, which is as much as all registrations of a
    // small cluster. RegistrationWatchTest counts the reads exactly.
    if (brokers_ < kBrokersForRequestCountMin) return;
    const double stamps_per_second = std::min(10.0, 100.0 / brokers_);
    EXPECT_LE(requests, brokers_ * restarts + (1 + stamps_per_second) * seconds_since(begin_ns));
  }

  void kill_controller() {
    const int controller = znodes_.controller();
    if (controller == bystander_) bystander_ = racks_ + 1;
    cluster_.kill_broker(controller);
    await_partitions([&](const auto& each) { return each.leader() != controller; });
    cluster_.start_broker(controller);
    await_in_sync();
  }

  std::string run_tool(const std::string& words) {
    return shell_or_throw(fmt::format("timeout {} {} {} --bootstrap-server {}", kTimeoutMs / 1000,
                                      shell_quoted(built_programs_directory() + "/quokka-tools"),
                                      words, cluster_.address(bystander_)));
  }

  void decommission(int id) {
    run_tool(fmt::format("decommission --broker {} --execute --wait", id));
    EXPECT_EQ(cluster_.stop_broker(id), 0);
    await_partitions([&](const auto& each) {
      return each.isrs()->size() == 3 && !std::ranges::contains(*each.replicas(), id);
    });
  }

  void expect_pages() {
    for (const char* path : {"/api/cluster", "/api/topics", "/api/history", "/explain", "/metrics",
                             "/metrics?partitions=false"}) {
      const int64_t begin_ns = monotonic_ns();
      const std::string page = cluster_.page(bystander_, path);
      EXPECT_TRUE(page.substr(0, 20).contains(" 200 ")) << path << ": " << page;
      fmt::print("{}: {} bytes in {:.2f} s\n", path, page.size(), seconds_since(begin_ns));
    }
    EXPECT_NE(cluster_.page(bystander_, "/metrics").find("partition=\""), std::string::npos);
    EXPECT_EQ(cluster_.page(bystander_, "/metrics?partitions=false").find("partition=\""),
              std::string::npos);
    for (const char* tool : {"explain", "doctor"}) step(tool, [&] { run_tool(tool); });
  }

  const int brokers_ = size_from("QUOKKA_BROKERS", 16);
  const int partitions_ = size_from("QUOKKA_PARTITIONS", 200);
  const int racks_ = std::max(8, brokers_ / 10);
  LocalCluster cluster_{options()};
  ClusterZnodes znodes_{cluster_.zookeeper_connect()};
  // It is neither in the rack that restarts nor the first controller.
  int bystander_ = znodes_.controller() == 1 ? 2 : 1;
};

TEST_F(ScaleTest, AnApplicationOutlastsRestartsAControllerKillAndADecommission) {
  ASSERT_NO_FATAL_FAILURE(step("Create the topics", [&] { create_topics(); }));
  step("Wait until replication is quiet", [&] { expect_quiet_replication(); });
  WorkloadOptions options;
  options.bootstrap = cluster_.address(bystander_);
  options.topic = "topic-0";
  options.partitions = kLoadedPartitions;
  options.producers = 1;
  options.records_per_s = brokers_ > kBrokersWithDefaultsMax ? 20 : 200;
  Workload load(options);
  const auto serve = [&](const std::string& title, const std::function<void()>& work) {
    step(title, work);
    EXPECT_TRUE(load.wait_for_every_partition(kTimeoutMs)) << title;
    fmt::print("The longest pause of a partition so far: {} ms\n",
               load.acknowledgements().longest_gap_ms());
    std::fflush(stdout);
  };
  serve("Request the pages", [&] { expect_pages(); });
  serve("Restart one rack", [&] { restart_rack(); });
  serve("Kill and start the controller", [&] { kill_controller(); });
  serve("Decommission a broker", [&] { decommission(brokers_ - 1); });
  const History history = load.stop();
  const Findings findings = check_history(history);
  EXPECT_TRUE(findings.empty()) << findings.str();
  EXPECT_EQ(std::ranges::count(history.sends, Outcome::acknowledged, &Send::outcome),
            std::ssize(history.sends));
}

}  // namespace
}  // namespace quokka::scale_test
