// Causes the outage that each alert in config/prometheus-alerts.yml names, and checks what a real
// Prometheus reports. The name of each such test begins with the name of its alert.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>

#include <algorithm>
#include <atomic>
#include <boost/algorithm/string/replace.hpp>
#include <boost/json/parse.hpp>
#include <filesystem>
#include <fstream>
#include <future>
#include <random>
#include <regex>

#include "integration-tests/alerts/prometheus.h"
#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/promises/stored_cluster.h"
#include "integration-tests/situations/relay.h"

namespace quokka {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using AlertNames = std::set<std::string>;

constexpr int kAlertTimeoutMs = 90'000;
constexpr int kOpenFilesMax = 512;  // of broker 2

bool prometheus_shows(const std::function<bool()>& condition) {
  return eventually_slowly(kAlertTimeoutMs, condition);
}

// Returns the PromQL queries of the Grafana dashboard by the titles of their panels and variables.
std::multimap<std::string, std::string> grafana_queries() {
  const boost::json::value board =
      boost::json::parse(text_of_file("config/grafana-dashboard.json"));
  std::multimap<std::string, std::string> queries;
  const auto add = [&](const boost::json::value& title, std::string query) {
    boost::replace_all(query, "$job", "kafka");
    boost::replace_all(query, "$instance", ".*");
    boost::replace_all(query, "$__rate_interval", "1m");
    queries.emplace(title.as_string().c_str(), query);
  };
  for (const boost::json::value& panel : board.at("panels").as_array())
    if (panel.at("type") != "row")
      for (const boost::json::value& target : panel.at("targets").as_array())
        add(panel.at("title"), target.at("expr").as_string().c_str());
  // label_values(series, label) is a function of Grafana.
  const std::regex label_values(R"(label_values\((.*), (\w+)\))");
  for (const boost::json::value& variable : board.at_pointer("/templating/list").as_array())
    if (variable.at("type") == "query")
      add(variable.at("label"),
          std::regex_replace(variable.at_pointer("/query/query").as_string().c_str(), label_values,
                             "count by ($2) ($1)"));
  return queries;
}

bool is_about_links(const std::pair<const std::string, std::string>& query) {
  return query.second.contains("kafka_server_link_");
}

// Waits until each query has a result.
void expect_data(const Prometheus& prometheus, std::multimap<std::string, std::string> queries) {
  prometheus_shows([&] {
    std::erase_if(queries, [&](const auto& each) { return prometheus.count(each.second) > 0; });
    return queries.empty();
  });
  EXPECT_THAT(queries, IsEmpty());
}

class PrometheusTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (!Prometheus::programs_directory().empty()) return;
    const char* const missing = "Prometheus is missing. scripts/check.sh unpacks it into build/";
    if (::getenv("QUOKKA_REQUIRE_PROMETHEUS") != nullptr) FAIL() << missing;
    GTEST_SKIP() << missing;
  }
};

// Three brokers and a Prometheus. Each test begins without alerts. Afterwards the fixture starts
// all servers again, deletes the topic "outage", and waits until the alerts have resolved.
//
// A scrape that times out on a busy machine causes alerts for a moment. The tests therefore wait
// for an exact set of alerts, and do not fail on those that come and go before.
class AlertsTest : public PrometheusTest {
 protected:
  static void TearDownTestSuite() { stop_servers(); }

  void SetUp() override {
    PrometheusTest::SetUp();
    if (IsSkipped() || HasFailure()) return;
    if (!cluster) start_servers();
    if (!prometheus) prometheus = start_prometheus();
    ASSERT_TRUE(prometheus_shows([] {
      return prometheus->count(R"(up{job="kafka"} == 1)") == 3 && prometheus->alerts().empty();
    })) << prometheus->state();
  }

  void TearDown() override {
    if (!cluster) return;
    if (!HasFailure()) recover();
    const std::string test = ::testing::UnitTest::GetInstance()->current_test_info()->name();
    EXPECT_TRUE(has_seen_own_alert_ || !test.starts_with("Kafka")) << "Its alert was not checked";
    if (HasFailure()) stop_servers();
  }

  static std::unique_ptr<Prometheus> start_prometheus() {
    return std::make_unique<Prometheus>(std::vector{instance(1), instance(2), instance(3)});
  }
  static std::string instance(int broker) { return cluster->admin_address(broker); }
  static std::string second_directory() { return cluster->directory() + "/second"; }
  static int not_the_controller() { return znodes->controller() % 3 + 1; }
  static int leader_of(int partition) {
    return znodes->partition_state("outage", partition).value().leader.value;
  }
  static void create_topic(int partitions, int replicas, const ClientKeys& configs = {}) {
    KafkaAdmin(cluster->bootstrap()).create_topic_and_wait("outage", partitions, replicas, configs);
  }
  // Creates the topic with a single partition, whose only replica is on `broker`.
  static void create_topic_on(int broker, const znodes::ConfigMap& config) {
    znodes->change_config("topics/outage", config);
    znodes->write("/brokers/topics/outage",
                  R"({"version":1,"partitions":{"0":[)" + std::to_string(broker) + "]}}");
    ASSERT_TRUE(eventually(client_timeout_ms,
                           [] { return znodes->partition_state("outage", 0).has_value(); }));
  }
  static void produce_order() {
    KafkaProducer producer(cluster->bootstrap());
    producer.send("orders", 0, "value");
    producer.flush_all_delivered();
  }
  // Executes a command. The exit status of a blocked command does not matter here.
  static void run_tool(std::vector<std::string> command) {
    command.insert(command.begin(), program_directory() + "/quokka-tools");
    command.insert(command.end(), {"--execute", "--bootstrap-server", cluster->bootstrap()});
    Child tool;
    tool.start(command, cluster->directory() + "/tool.log");
    tool.wait(kAlertTimeoutMs);
  }
  // Returns what a command prints, whatever its exit status is.
  static std::string report_of(std::vector<std::string> command) {
    command.insert(command.begin(), {"/bin/sh", "-c", R"("$0" "$@" || true)",
                                     program_directory() + "/quokka-tools"});
    command.insert(command.end(), {"--bootstrap-server", cluster->bootstrap()});
    return output_of(command);
  }
  static void set_reserve(int broker, double share_of_free) {
    const auto free = static_cast<double>(std::filesystem::space(cluster->directory()).available);
    output_of({program_directory() + "/quokka-tools", "kafka-configs", "--bootstrap-server",
               cluster->bootstrap(), "--alter", "--broker", std::to_string(broker), "--add-config",
               "quokka.log.dir.reserve.bytes=" +
                   std::to_string(static_cast<int64_t>(free * share_of_free))});
  }
  static void restart(int broker) {
    cluster->stop_broker(broker);
    cluster->start_all_brokers();
  }
  static void make_certificate(int days) {
    output_of({"scripts/make-certificates.sh", "--dir", cluster->directory(), "--days",
               std::to_string(days), "127.0.0.1"});
  }
  static int zookeeper_port() {
    const std::string address = cluster->zookeeper_connect();
    return std::stoi(address.substr(address.find(':') + 1));
  }

  // Waits until the alert fires with a summary that contains the regular expression, while the
  // other alerts that fire are exactly `others`.
  void expect_alert(const std::string& name, const std::string& summary, AlertNames others = {}) {
    const std::string test = ::testing::UnitTest::GetInstance()->current_test_info()->name();
    has_seen_own_alert_ |= test.starts_with(name);
    others.insert(name);
    const std::regex pattern(summary);
    EXPECT_TRUE(prometheus_shows([&] {
      AlertNames firing;
      bool has_summary = false;
      for (const PrometheusAlert& alert : prometheus->alerts()) {
        if (!alert.is_firing) continue;
        firing.insert(alert.name);
        has_summary |= alert.name == name && std::regex_search(alert.summary, pattern);
      }
      return has_summary && firing == others;
    })) << "Expected "
        << ::testing::PrintToString(others) << " and the summary '" << summary << "'. "
        << prometheus->state();
  }

  static inline std::unique_ptr<LocalCluster> cluster;
  static inline std::unique_ptr<Relay> relay;  // between broker 3 and ZooKeeper
  static inline std::unique_ptr<ClusterZnodes> znodes;
  static inline std::unique_ptr<Prometheus> prometheus;

 private:
  // Broker 1 has a TLS listener and a second log directory. Broker 2 has few file descriptors.
  // Broker 3 has one CPU, and reaches ZooKeeper through a relay.
  static void start_servers() {
    ClusterOptions options;
    options.has_own_zookeeper = true;
    options.start_brokers = false;
    // The expected summaries assume that no session expires by accident.
    options.session_timeout_ms = 10'000;
    options.keys = {{"offsets.topic.num.partitions", "1"},
                    {"log.cleaner.backoff.ms", "500"},
                    {"socket.listen.backlog.size", std::to_string(kOpenFilesMax)},
                    {"num.network.threads", "1"},
                    {"num.io.threads", "1"}};
    options.place = [](const std::string& server) {
      ServerPlace place;
      if (server == "broker-2")
        place.enter = {"/usr/bin/prlimit", "--nofile=" + std::to_string(kOpenFilesMax)};
      if (server == "broker-3")
        place.enter = {"/usr/bin/taskset", "-c", std::to_string(::sched_getcpu())};
      return place;
    };
    cluster = std::make_unique<LocalCluster>(options);
    prometheus = start_prometheus();
    relay = std::make_unique<Relay>("127.0.0.1", free_port(), zookeeper_port());
    make_certificate(365);
    const std::string tls_address = "127.0.0.1:" + std::to_string(free_port());
    cluster->start_broker(
        1, {{"listeners", "PLAINTEXT://" + cluster->address(1) + ",SSL://" + tls_address},
            {"ssl.keystore.type", "PEM"},
            {"ssl.keystore.location", cluster->directory() + "/broker.pem"},
            {"log.dirs", cluster->data_directory(1) + "," + second_directory()}});
    cluster->start_broker(3, {{"zookeeper.connect", "127.0.0.1:" + std::to_string(relay->port())}});
    cluster->start_all_brokers();
    znodes = std::make_unique<ClusterZnodes>(cluster->zookeeper_connect());
    // A broker may be ready before the controller knows of it.
    KafkaAdmin admin(cluster->bootstrap());
    ASSERT_TRUE(
        eventually(client_timeout_ms, [&] { return admin.metadata()->brokers()->size() == 3; }));
    admin.create_topic_and_wait("orders", 3, 3);
    // Brokers look up the lag at their first scrape, and then only every 15 seconds.
    const GroupMember member(cluster->bootstrap(), "billing", "orders");
    produce_order();
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !member.committed().empty(); }));
  }

  static void stop_servers() {
    prometheus.reset();
    znodes.reset();
    relay.reset();
    cluster.reset();
  }

  static void recover() {
    cluster->start_all_brokers();
    if (znodes->stat("/brokers/topics/outage")) znodes->write("/admin/delete_topics/outage", "");
    EXPECT_TRUE(eventually(kAlertTimeoutMs, [] {
      return !znodes->stat("/brokers/topics/outage") && znodes->all_in_sync("orders");
    })) << cluster->explanation();
    if (!prometheus) return;
    EXPECT_TRUE(prometheus_shows([] { return prometheus->alerts().empty(); }))
        << "The alerts do not resolve. " << prometheus->state();
    EXPECT_NO_THROW(prometheus->alert_names());
  }

  bool has_seen_own_alert_ = false;
};

TEST_F(PrometheusTest, EveryAlertHasATestThatCausesItsOutage) {
  AlertNames untested = Prometheus({}).alert_names();
  ASSERT_FALSE(untested.empty());
  const ::testing::UnitTest& tests = *::testing::UnitTest::GetInstance();
  for (int i = 0; i < tests.total_test_suite_count(); ++i) {
    const ::testing::TestSuite& suite = *tests.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const std::string test = suite.GetTestInfo(j)->name();
      untested.erase(test.substr(0, test.find("When")));
    }
  }
  EXPECT_THAT(untested, IsEmpty()) << "Add a test AlertsTest.<alert>When<outage>";
}

TEST_F(PrometheusTest, NoControllerIsReportedIfThereAreNoTargets) {
  const Prometheus prometheus({});
  EXPECT_TRUE(prometheus_shows([&] {
    const std::vector<PrometheusAlert> alerts = prometheus.alerts();
    return alerts.size() == 1 && alerts[0].is_firing && alerts[0].name == "KafkaNoController";
  })) << prometheus.state();
}

// The shared cluster's sessions would expire too soon.
TEST_F(PrometheusTest, KafkaBrokerSuspectedWhenABrokerFreezes) {
  ClusterOptions options;
  options.session_timeout_ms = 60'000;
  options.keys = {{"quokka.failover.silence.ms", "1500"}};
  LocalCluster cluster(options);
  const Prometheus prometheus(
      {cluster.admin_address(1), cluster.admin_address(2), cluster.admin_address(3)});
  ASSERT_TRUE(prometheus_shows([&] {
    return prometheus.count("kafka_server_failover_watchedbrokercount == 2") == 3;
  })) << prometheus.state();
  cluster.broker(3).pause();
  EXPECT_TRUE(prometheus_shows([&] {
    return std::ranges::any_of(prometheus.alerts(), [](const PrometheusAlert& alert) {
      return alert.is_firing && alert.name == "KafkaBrokerSuspected" &&
             alert.summary.starts_with(
                 "Broker 3 is registered, but reported as failed. Evidence: silence. Witnesses: "
                 "2.");
    });
  })) << prometheus.state();
  cluster.broker(3).resume();
  EXPECT_TRUE(prometheus_shows([&] { return prometheus.alerts().empty(); })) << prometheus.state();
}

TEST_F(AlertsTest, AHealthyClusterFillsTheGrafanaDashboardAndFiresNothing) {
  produce_order();
  std::multimap<std::string, std::string> queries = grafana_queries();
  std::erase_if(queries, is_about_links);
  ASSERT_GE(queries.size(), 20U);
  expect_data(*prometheus, queries);
  // ALERTS includes pending alerts, so the result does not depend on the `for` durations.
  EXPECT_TRUE(prometheus_shows([] { return prometheus->count("max_over_time(ALERTS[2s])") == 0; }))
      << prometheus->state();
}

TEST_F(AlertsTest, PrometheusAcceptsEverySampleInBothSpellings) {
  // Prometheus drops a sample silently if another one has the same name and labels.
  const std::string complete_scrapes =
      R"(count by (job, instance) ({__name__!~"up|scrape_.*|ALERTS.*", instance!=""}))"
      " == on (job, instance) scrape_samples_scraped";
  EXPECT_TRUE(prometheus_shows([&] { return prometheus->count(complete_scrapes) == 6; }))
      << prometheus->state();
  // promtool's parser is stricter. Its exit status 3 reports matters of style, such as camel case.
  const std::string file = cluster->directory() + "/scrape";
  for (const char* path : {"/metrics", "/metrics?names=jmx"}) {
    std::ofstream(file) << page_body(cluster->page(1, path));
    Child promtool;
    promtool.start({"/bin/sh", "-c", R"(exec "$0" check metrics < "$1")",
                    Prometheus::programs_directory() + "/promtool", file},
                   file + ".log");
    EXPECT_THAT(promtool.wait(client_timeout_ms), ::testing::AnyOf(0, 3))
        << path << ": " << promtool.last_lines();
  }
}

TEST_F(AlertsTest, KafkaBrokerDownWhenABrokerIsKilled) {
  const int killed = not_the_controller();
  cluster->kill_broker(killed);
  expect_alert("KafkaBrokerDown", "The broker at " + instance(killed) + " is down",
               {"KafkaUnderReplicatedPartitions"});
}

TEST_F(AlertsTest, KafkaUnderReplicatedPartitionsWhenAFollowerStops) {
  cluster->stop_broker(not_the_controller());
  expect_alert("KafkaUnderReplicatedPartitions", R"(leader on 127.0.0.1:\d+: [1-4]\.)",
               {"KafkaBrokerDown"});
}

TEST_F(AlertsTest, KafkaUnderMinIsrWhenARequiredFollowerStops) {
  create_topic(1, 3, {{"min.insync.replicas", "3"}});
  const int leader = leader_of(0);
  cluster->stop_broker(leader % 3 + 1);
  expect_alert("KafkaUnderMinIsr", "leader on " + instance(leader) + R"(: 1\. They reject)",
               {"KafkaBrokerDown", "KafkaUnderReplicatedPartitions"});
}

TEST_F(AlertsTest, KafkaOfflinePartitionsWhenTheOnlyReplicaStops) {
  create_topic(3, 1);
  cluster->stop_broker(not_the_controller());
  const std::string summary = R"(without a leader: 1\.)";
  expect_alert("KafkaOfflinePartitions", summary,
               {"KafkaBrokerDown", "KafkaUnderReplicatedPartitions"});

  // Without ZooKeeper, the controller resigns and every broker reports 0 offline partitions.
  cluster->zookeeper(1).pause();
  expect_alert("KafkaNoController", "sees 0 active controllers",
               {"KafkaOfflinePartitions", "KafkaBrokerDown", "KafkaUnderReplicatedPartitions"});
  EXPECT_EQ(prometheus->count("job:offline_partitions:last_known == 1"), 1U);
  const std::multimap<std::string, std::string> panels = grafana_queries();
  EXPECT_TRUE(prometheus_shows([&] {
    return prometheus->count(panels.find("Offline partitions")->second) == 0;
  })) << "Grafana must show that the number is unknown";
  cluster->zookeeper(1).resume();
}

TEST_F(AlertsTest, KafkaBalancerBlockedWhenADecommissionLacksBrokers) {
  run_tool({"decommission", "--broker", "3"});
  expect_alert("KafkaBalancerBlocked", "cannot move partitions that must move");
  run_tool({"decommission", "--broker", "3", "--undo"});
}

TEST_F(AlertsTest, KafkaBalancerMoveStalledWhenItsTargetStops) {
  create_topic(1, 1);
  // The move takes hours at this throttle. The broker that stops is neither leader nor controller.
  int target = not_the_controller();
  if (target == leader_of(0)) target = target % 3 + 1;
  KafkaProducer producer(cluster->bootstrap());
  for (int i = 0; i < 20; ++i) producer.send("outage", 0, std::string(500'000, 'x'));
  producer.flush_all_delivered();
  run_tool({"replication-factor", "--topic", "outage", "--to", "3", "--throttle", "1024"});
  ASSERT_TRUE(prometheus_shows([] {
    return prometheus->count("kafka_server_replicamanager_reassigningpartitions > 0") > 0 &&
           prometheus->count("kafka_controller_balancer_movesrunning == 1") == 1 &&
           prometheus->count("kafka_server_replicamanager_underreplicatedpartitions > 0") == 0 &&
           prometheus->alerts().empty();
  })) << "An ordinary move must fire nothing. "
      << prometheus->state();
  cluster->stop_broker(target);
  expect_alert("KafkaBalancerMoveStalled", R"(no progress: 1\.)",
               {"KafkaBrokerDown", "KafkaUnderReplicatedPartitions"});
  cluster->start_all_brokers();
  run_tool({"balance", "--cancel"});
}

// This is the only test here with a source cluster, so it also checks the other views of a link.
TEST_F(AlertsTest, KafkaMirrorStoppedWhenTheSourceTopicIsDeleted) {
  const LocalCluster source({.brokers = 1, .session_timeout_ms = 10'000});
  KafkaAdmin source_admin(source.bootstrap());
  source_admin.create_topic_and_wait("outage", 1, 1);
  KafkaProducer producer(source.bootstrap());
  producer.send("outage", 0, "value");
  producer.flush_all_delivered();
  run_tool({"link", "create", "--name", "east", "--source-bootstrap-server", source.bootstrap(),
            "--topic", "outage", "--sync-interval-ms", "1000", "--wait"});
  std::multimap<std::string, std::string> queries = grafana_queries();
  std::erase_if(queries, std::not_fn(is_about_links));
  ASSERT_GE(queries.size(), 4U);
  queries.emplace("KafkaMirrorBehind", "kafka_server_link_lagseconds and kafka_server_link_paused");
  expect_data(*prometheus, queries);
  EXPECT_THAT(report_of({"explain", "--topic", "outage"}), HasSubstr("read-only mirror"));
  EXPECT_THAT(report_of({"preflight", "--back", "--json"}), HasSubstr("link-mirrors"));

  source_admin.delete_topic("outage");
  expect_alert("KafkaMirrorStopped", R"(link east that have stopped mirroring: 1\.)",
               {"KafkaLinkUnprotected"});
  // This page makes the controller poll the leaders, which `explain` does not.
  EXPECT_TRUE(prometheus_shows([] {
    return cluster->page(not_the_controller(), "/api/links").contains(R"("states":{"stopped":1})");
  }));
  const auto has_stopped = HasSubstr("has stopped");
  EXPECT_THAT(report_of({"explain"}), has_stopped);
  EXPECT_THAT(report_of({"explain", "--topic", "outage"}), has_stopped);
  EXPECT_THAT(report_of({"doctor"}), has_stopped);

  run_tool({"link", "failover", "--name", "east"});
  EXPECT_THAT(report_of({"preflight", "--back", "--json"}),
              ::testing::AllOf(HasSubstr("verdict"), ::testing::Not(HasSubstr("link-"))));
  run_tool({"link", "delete", "--name", "east"});
  EXPECT_TRUE(
      prometheus_shows([] { return prometheus->count(R"({job="kafka",link="east"})") == 0; }));
}

TEST_F(AlertsTest, KafkaNoControllerWhenAllBrokersHang) {
  for (const int broker : cluster->broker_ids()) cluster->broker(broker).pause();
  expect_alert("KafkaNoController", "sees 0 active controllers", {"KafkaBrokerDown"});
  EXPECT_TRUE(prometheus_shows([] {
    return prometheus->count(R"(ALERTS{alertname="KafkaNoController",job="kafka"})") > 0;
  })) << "The alert must name its cluster";
  for (const int broker : cluster->broker_ids()) cluster->broker(broker).resume();
}

TEST_F(AlertsTest, KafkaBrokerNotRegisteredWhenABrokerIsCutOffFromZookeeper) {
  const uint16_t port = relay->port();
  relay.reset();
  expect_alert("KafkaBrokerNotRegistered", R"(not registered in ZooKeeper: 1\.)",
               {"KafkaUnderReplicatedPartitions"});
  relay = std::make_unique<Relay>("127.0.0.1", port, zookeeper_port());
}

TEST_F(AlertsTest, KafkaLogDirectoryOfflineWhenADiskFails) {
  // With a file in place of the directory, even root cannot create a log there.
  std::filesystem::rename(second_directory(), second_directory() + "-away");
  std::ofstream(second_directory()).close();
  KafkaAdmin(cluster->bootstrap()).create_topic("outage", 6, 3);
  expect_alert("KafkaLogDirectoryOffline", "directories of " + instance(1) + ": 1$",
               {"KafkaUnderReplicatedPartitions"});
  cluster->stop_broker(1);
  std::filesystem::remove(second_directory());
  std::filesystem::rename(second_directory() + "-away", second_directory());
}

TEST_F(AlertsTest, KafkaLogDirectoryFullWhenTheReserveIsReached) {
  set_reserve(2, 1.5);
  expect_alert("KafkaLogDirectoryFull", " of " + instance(2) + " is full and rejects records");
  set_reserve(2, 0);
}

TEST_F(AlertsTest, KafkaLogDirectoryFillingWhenATopicGrowsNearTheReserve) {
  set_reserve(2, 0.7);
  KafkaProducer producer(cluster->bootstrap());
  producer.send("orders", 0, std::string(100'000, 'x'));
  producer.flush_all_delivered();
  expect_alert("KafkaLogDirectoryFilling",
               " of " + instance(2) + " (is nearly full|will be full in .*)\\..* orders grows by ");
  set_reserve(2, 0);
}

TEST_F(AlertsTest, KafkaUncleanablePartitionsWhenASegmentIsDamaged) {
  create_topic_on(2, {{"segment.bytes", "1000"}});
  KafkaProducer producer(cluster->bootstrap());
  for (int i = 0; i < 3; ++i) {
    producer.send("outage", {0, -1, 0, "key", std::string(900, 'x'), {}});
    producer.flush_all_delivered();
  }
  const std::string log = cluster->data_directory(2) + "/outage-0";
  ASSERT_TRUE(std::fstream(log + "/00000000000000000000.log").seekp(500).put('y'));
  znodes->change_config("topics/outage",
                        {{"cleanup.policy", "compact"}, {"min.cleanable.dirty.ratio", "0.01"}});
  expect_alert("KafkaUncleanablePartitions",
               "in " + cluster->data_directory(2) + " of " + instance(2) + " that .*: 1$");
}

TEST_F(AlertsTest, KafkaCertificateExpiringWhenAWeekIsLeft) {
  // Without the restarts, the broker would take up to ten seconds to load each certificate.
  make_certificate(7);
  restart(1);
  expect_alert("KafkaCertificateExpiring", "listener SSL on " + instance(1) + " has 6d 23h");
  make_certificate(365);
  restart(1);
}

TEST_F(AlertsTest, KafkaTooManyOpenFilesWhenConnectionsLeak) {
  const std::string address = cluster->address(2);
  const sockaddr_in broker = loopback(std::stoi(address.substr(address.find(':') + 1)));
  // The broker rejects the last of these connections, and never comes near its limit.
  std::vector<int> sockets(kOpenFilesMax);
  for (int& fd : sockets) {
    fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&broker), sizeof broker), 0);
  }
  expect_alert("KafkaTooManyOpenFiles", instance(2) + R"( uses 7[\d.]+% of its open file limit)");
  for (const int fd : sockets) ::close(fd);
}

// Produces text that takes the broker far longer to compress than the client to send.
void produce_until(const std::atomic<bool>& stop, const std::string& bootstrap) {
  std::minstd_rand random;
  std::string value(100'000, ' ');
  for (char& c : value) c = static_cast<char>('a' + random() % 16);
  KafkaProducer producer(bootstrap, {{"acks", "1"}, {"batch.num.messages", "1"}});
  while (!stop) {
    for (int i = 0; i < 3; ++i) producer.send("outage", 0, value);
    producer.flush(kAlertTimeoutMs);
  }
}

TEST_F(AlertsTest, KafkaBrokerBusyWhenItsCpuIsSaturated) {
  // The compression counts for the event loop that has the producer's connection, and the metric is
  // the mean of two loops. With this many connections, each loop gets its share of them.
  constexpr int kProducers = 16;
  create_topic_on(3, {{"compression.type", "zstd"}, {"compression.zstd.level", "19"}});
  // The idle share is a mean over a minute. A restart clears it, so that it falls within seconds.
  restart(3);
  std::atomic<bool> stop = false;
  std::vector<std::future<void>> producers;
  for (int i = 0; i < kProducers; ++i)
    producers.push_back(
        std::async(std::launch::async, produce_until, std::cref(stop), cluster->address(1)));
  EXPECT_NO_THROW(expect_alert("KafkaBrokerBusy",
                               instance(3) + R"( is near its capacity: .* idle for [\d.e-]+%)"));
  const std::string idle =
      R"(kafka_network_SocketServer_Value{name="NetworkProcessorAvgIdlePercent"})";
  if (HasFailure())
    ADD_FAILURE() << idle << " is " << testing::PrintToString(cluster->metric(3, idle));
  stop = true;
  for (std::future<void>& producer : producers) producer.get();
  restart(3);
}

TEST_F(AlertsTest, KafkaUncleanLeaderElectionWhenAStaleReplicaStartsAlone) {
  create_topic(1, 3, {{"unclean.leader.election.enable", "true"}});
  cluster->stop_broker(1);
  ASSERT_TRUE(eventually(client_timeout_ms, [] { return !znodes->all_in_sync("outage"); }));
  for (const int broker : {2, 3}) cluster->stop_broker(broker);
  cluster->start_broker(1);
  const std::string counter =
      R"(kafka_controller_ControllerStats_Count{name="UncleanLeaderElectionsPerSec"})";
  ASSERT_TRUE(eventually(kAlertTimeoutMs, [&] { return cluster->metric(1, counter) == 1; }));

  // This Prometheus never sees the counter at 0, as after a long outage.
  std::unique_ptr<Prometheus> other = start_prometheus();
  cluster->start_all_brokers();
  const std::string summary = "controller at " + instance(1) + " elected a leader that was not";
  expect_alert("KafkaUncleanLeaderElection", summary);
  prometheus.swap(other);
  expect_alert("KafkaUncleanLeaderElection", summary);

  // The alert outlasts a restart of the controller, which resets the counter.
  prometheus.swap(other);
  restart(1);
  ASSERT_TRUE(prometheus_shows([] {
    return prometheus->count(
               "kafka_controller_controllerstats_uncleanleaderelections_total == 0") == 3;
  }));
  expect_alert("KafkaUncleanLeaderElection", summary);
  prometheus.reset();  // The alert takes ten minutes to resolve.
}

}  // namespace
}  // namespace quokka
