// Tests that a broker serves the series that common Grafana boards and alerts for Kafka select,
// under each set of exporter rules, and that the series follow an outage.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

// The samples of one scrape. The constructor checks what Prometheus requires of a page.
class BoardScrape {
 public:
  BoardScrape(const LocalCluster& cluster, int broker, const std::string& names) {
    std::istringstream page(page_body(cluster.page(broker, "/metrics?names=" + names)));
    std::set<std::string> typed;
    std::string current;
    for (std::string line; std::getline(page, line);) {
      if (line.starts_with("# TYPE ")) {
        current = line.substr(7, line.find(' ', 7) - 7);
        EXPECT_TRUE(typed.insert(current).second) << "a second " << line;
      }
      if (line.empty() || line.starts_with('#')) continue;
      const size_t value = line.rfind(' ');
      EXPECT_EQ(line.substr(0, line.find_first_of("{ ")), current) << "below another TYPE";
      EXPECT_TRUE(samples_.emplace(line.substr(0, value), std::stod(line.substr(value))).second)
          << "a second " << line;
    }
  }

  // `selector` is a metric name, followed by texts that the labels must contain, with blanks
  // between them.
  std::vector<double> values(const std::string& selector) const {
    std::istringstream words(selector);
    std::string metric;
    words >> metric;
    std::vector<std::string> labels;
    for (std::string word; words >> word;) labels.push_back(word);
    std::vector<double> found;
    for (const auto& [series, value] : samples_) {
      bool matches = series.substr(0, series.find('{')) == metric;
      for (const std::string& label : labels) matches = matches && series.contains(label);
      if (matches) found.push_back(value);
    }
    return found;
  }

  // Returns -1 if no series matches.
  double sum(const std::string& selector) const {
    const std::vector<double> found = values(selector);
    double total = found.empty() ? -1 : 0;
    for (const double value : found) total += value;
    return total;
  }

 private:
  std::map<std::string, double> samples_;
};

const char* const kSeriesOfAllBoards[] = {
    "kafka_cluster_partition_atminisr topic= partition=",
    "kafka_cluster_partition_insyncreplicascount topic= partition=",
    "kafka_cluster_partition_laststableoffsetlag topic= partition=",
    "kafka_cluster_partition_replicascount topic= partition=",
    "kafka_cluster_partition_underminisr topic= partition=",
    "kafka_cluster_partition_underreplicated topic= partition=",
    "kafka_controller_kafkacontroller_activecontrollercount",
    "kafka_controller_kafkacontroller_globalpartitioncount",
    "kafka_controller_kafkacontroller_offlinepartitionscount",
    "kafka_coordinator_group_groupmetadatamanager_numgroupsstable",
    "kafka_coordinator_transaction_transactionmarkerchannelmanager_unknowndestinationqueuesize",
    "kafka_log_log_size topic= partition=",
    "kafka_log_logflushstats_logflushrateandtimems quantile=",
    "kafka_network_requestchannel_requestqueuesize",
    R"(kafka_network_requestmetrics_responsequeuetimems quantile= request="FetchFollower")",
    R"(kafka_network_requestmetrics_totaltimems quantile= request="Metadata")",
    "kafka_server_coldreadpool_pendingreads",
    "kafka_server_fetchsessioncache_numincrementalfetchsessions",
    "kafka_server_group_coordinator_metrics_partition_load_time_max",
    "kafka_server_kafkaserver_brokerstate",
    "kafka_server_replicamanager_leadercount",
    "kafka_server_sessionexpirelistener_sessionstate state=",
    "kafka_server_transaction_coordinator_metrics_partition_load_time_avg",
    "kafka_server_zookeeperclientmetrics_zookeeperrequestlatencyms quantile=",
};
const char* const kSeriesOfStrimziBoards[] = {
    "kafka_controller_controllerstats_uncleanleaderelections_total",
    "kafka_network_requestmetrics_errors_total request= error=",
    "kafka_network_socketserver_networkprocessoravgidle_percent",
    "kafka_server_brokertopicmetrics_failedfetchrequests_total topic=",
    "kafka_server_brokertopicmetrics_failedproducerequests_total topic=",
    "kafka_server_brokertopicmetrics_replicationbytesin_total",
    "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
    "kafka_server_quota_byte_rate resource= user= client_id=",
    "kafka_server_replicafetchermanager_minfetchrate clientId=",
    "kafka_server_sessionexpirelistener_zookeeperexpires_total",
    "kafka_server_socket_server_metrics_connection_count",
    "kafka_server_socket_server_metrics_connections_software clientSoftwareName= listener=",
};
const char* const kSeriesOfConfluentBoards[] = {
    "kafka_controller_controllerstats_uncleanleaderelectionspersec",
    "kafka_network_acceptor_acceptorblockedpercent listener=",
    "kafka_network_requestmetrics_errorspersec request= error=",
    R"(kafka_network_requestmetrics_requestspersec request="FetchConsumer")",
    "kafka_network_socketserver_networkprocessoravgidlepercent",
    "kafka_server_brokertopicmetrics_bytesinpersec topic=",
    "kafka_server_brokertopicmetrics_fetchmessageconversionspersec",
    "kafka_server_brokertopicmetrics_producemessageconversionspersec",
    "kafka_server_fetchsessioncache_incrementalfetchsessionevictionspersec",
    "kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate",
    "kafka_server_produce_byte_rate user= client_id=",
    "kafka_server_produce_throttle_time user= client_id=",
    "kafka_server_replicafetchermanager_maxlag clientid=",
    "kafka_server_replicamanager_isrshrinkspersec",
    "kafka_server_sessionexpirelistener_zookeeperauthfailurespersec",
    "kafka_server_socketservermetrics_connection_close_rate listener=",
    "kafka_server_socketservermetrics_connection_count listener=",
    "kafka_server_socketservermetrics_connection_creation_rate listener=",
    "kafka_server_socketservermetrics_connections client_software_name= client_software_version=",
};

// Two brokers with two topics, of which each broker leads one partition. The tests watch the
// controller.
class BoardMetricsTest : public testing::Test {
 protected:
  BoardMetricsTest() {
    KafkaAdmin admin(cluster_.bootstrap());
    admin.create_topic_and_wait("alone", 2, 1);
    admin.create_topic_and_wait("kept", 2, 2,
                                {{"min.insync.replicas", "2"}, {"max.message.bytes", "1000"}});
    ClusterZnodes znodes(cluster_.zookeeper_connect());
    znodes.change_config("clients/<default>", {{"producer_byte_rate", "1000000000"}});
    watched_ = znodes.controller();
    led_ = znodes.partition_state("kept", 0)->leader.value == watched_ ? 0 : 1;
  }

  double sum(const std::string& selector) const {
    return BoardScrape(cluster_, watched_, "confluent").sum("kafka_" + selector);
  }
  bool becomes(const std::string& selector, double value) const {
    return eventually_slowly(client_timeout_ms, [&] { return sum(selector) == value; });
  }
  bool exceeds(const std::string& selector, double value) const {
    return eventually_slowly(client_timeout_ms, [&] { return sum(selector) > value; });
  }
  void produce(int32_t partition, size_t bytes) {
    KafkaProducer producer(cluster_.address(watched_), {{"acks", "all"}, {"retries", "0"}});
    producer.send("kept", partition, std::string(bytes, 'x'));
    producer.flush();
  }

  void expect_all_series() {
    const auto missing = [this](const char* names, const auto& selectors) {
      const BoardScrape scrape(cluster_, watched_, names);
      std::vector<std::string> found;
      for (const char* selector : selectors)
        if (scrape.values(selector).empty()) found.emplace_back(selector);
      return found;
    };
    for (const char* names : {"jmx", "strimzi", "confluent"})
      EXPECT_THAT(missing(names, kSeriesOfAllBoards), testing::IsEmpty()) << names;
    for (const char* names : {"jmx", "strimzi"})
      EXPECT_THAT(missing(names, kSeriesOfStrimziBoards), testing::IsEmpty()) << names;
    EXPECT_THAT(missing("confluent", kSeriesOfConfluentBoards), testing::IsEmpty());
    EXPECT_EQ(BoardScrape(cluster_, watched_, "")
                  .sum(R"(kafka_server_KafkaServer_Value name="BrokerState")"),
              3);
  }

  void expect_traffic_to_show() {
    // The quota arrives some time after its znode was written.
    ASSERT_TRUE(eventually(client_timeout_ms, [&] {
      produce(led_, 100);
      produce(1 - led_, 100);
      return sum("server_produce_byte_rate") > 0 &&
             sum("server_brokertopicmetrics_replicationbytesinpersec") > 0;
    }));
    EXPECT_TRUE(exceeds("server_replicafetchermanager_minfetchrate", 0));
    EXPECT_TRUE(exceeds("server_fetchsessioncache_numincrementalfetchsessions", 0));
    EXPECT_TRUE(exceeds("log_logflushstats_logflushrateandtimems_count", 0));
    EXPECT_TRUE(exceeds("server_socketservermetrics_connection_close_total", 0));
    EXPECT_GT(sum("server_zookeeperclientmetrics_zookeeperrequestlatencyms_count"), 0);
    EXPECT_TRUE(becomes(R"(cluster_partition_replicascount topic="kept")", 2));

    const std::string too_large =
        R"(network_requestmetrics_errorspersec request="Produce" error="MESSAGE_TOO_LARGE")";
    EXPECT_EQ(sum(too_large), 0);
    produce(led_, 2000);
    EXPECT_TRUE(becomes(too_large, 1));
    EXPECT_GT(sum(R"(server_brokertopicmetrics_bytesrejectedpersec topic="kept")"), 2000);
  }

  void expect_a_stopped_broker_to_show() {
    EXPECT_TRUE(becomes("cluster_partition_underminisr", 0));
    cluster_.stop_broker(3 - watched_);
    EXPECT_TRUE(becomes("cluster_partition_underminisr", 2));
    EXPECT_TRUE(becomes("cluster_partition_underreplicated", 2));
    EXPECT_TRUE(becomes("controller_kafkacontroller_offlinepartitionscount", 1));
    produce(led_, 100);
    EXPECT_TRUE(exceeds(R"(network_requestmetrics_errorspersec error="NOT_ENOUGH_REPLICAS")", 0));
  }

  void expect_the_loss_of_zookeeper_to_show() {
    EXPECT_TRUE(becomes(R"(server_sessionexpirelistener_sessionstate state="CONNECTED")", 1));
    cluster_.zookeeper(1).kill();
    EXPECT_TRUE(exceeds("server_sessionexpirelistener_zookeeperdisconnectspersec", 0));
    EXPECT_TRUE(exceeds("server_sessionexpirelistener_zookeeperexpirespersec", 0));
    EXPECT_TRUE(becomes(R"(server_sessionexpirelistener_sessionstate state="EXPIRED")", 1));
    EXPECT_TRUE(becomes("controller_kafkacontroller_globalpartitioncount", 0));
    EXPECT_EQ(sum("controller_kafkacontroller_offlinepartitionscount"), 1)
        << "the partition is still offline, although there is no controller to count it";
  }

  LocalCluster cluster_{{.brokers = 2, .session_timeout_ms = 10'000, .has_own_zookeeper = true}};
  int watched_ = 0;
  int32_t led_ = 0;  // the partition of "kept" that the watched broker leads
};

// The steps share one test, so that the cluster starts once.
TEST_F(BoardMetricsTest, SeriesExistAndFollowAnOutage) {
  ASSERT_NO_FATAL_FAILURE(expect_traffic_to_show());
  expect_all_series();
  expect_a_stopped_broker_to_show();
  expect_the_loss_of_zookeeper_to_show();
}

}  // namespace
}  // namespace quokka
