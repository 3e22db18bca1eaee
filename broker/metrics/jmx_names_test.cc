#include "broker/metrics/jmx_names.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <ctime>
#include <limits>

#include "broker/metrics/registry.h"

namespace quokka {
namespace {

bool shows(const std::string& text, const std::string& line) {
  return ("\n" + text).contains("\n" + line + "\n");
}

TEST(JmxNames, AreThoseOfThePublishedRules) {
  Registry registry;
  registry.gauge("kafka_server_ReplicaManager", "UnderReplicatedPartitions").set(2);
  registry.gauge("kafka_log_Log", "Size", {{"topic", "t"}, {"partition", "3"}}).set(99);
  registry.gauge("kafka_log_LogCleanerManager", "max-dirty-percent").set(4);
  registry.gauge("kafka_server_Produce", "byte-rate", {{"user", "u"}}).set(5);
  registry.gauge("kafka_network_SocketServer", "NetworkProcessorAvgIdlePercent").set(1);
  registry.meter("kafka_server_BrokerTopicMetrics", "BytesInPerSec", {{"topic", "t"}}).mark(7);
  registry.meter("kafka_server_BrokerTopicMetrics", "BytesInPerSec").mark(8);
  registry.timing("kafka_network_RequestMetrics", "TotalTimeMs", {{"request", "Produce"}})
      .record(2);
  registry.timing("kafka_controller_ControllerStats", "LeaderElectionRateAndTimeMs").record(0);
  registry.collect([](MetricSink& sink) {
    sink.sample("kafka_server_KafkaRequestHandlerPool", "OneMinuteRate",
                label_text("RequestHandlerAvgIdlePercent", {}), 0.5);
  });
  const std::string text = in_jmx_names(registry.render());
  for (const char* line : {
           "kafka_server_replicamanager_underreplicatedpartitions 2",
           R"(kafka_log_log_size{topic="t",partition="3"} 99)",
           "kafka_log_logcleanermanager_max_dirty_percent 4",
           R"(kafka_server_quota_byte_rate{resource="Produce",user="u"} 5)",
           "kafka_network_socketserver_networkprocessoravgidlepercent 1",
           "kafka_network_socketserver_networkprocessoravgidle_percent 1",
           R"(kafka_server_brokertopicmetrics_bytesin_total{topic="t"} 7)",
           "kafka_server_brokertopicmetrics_bytesin_total 8",
           "# TYPE kafka_server_brokertopicmetrics_bytesin_total counter",
           R"(kafka_network_requestmetrics_totaltimems_count{request="Produce"} 1)",
           R"(kafka_network_requestmetrics_totaltimems{quantile="0.999",request="Produce"} 2)",
           R"(kafka_controller_controllerstats_leaderelectionrateandtimems{quantile="0.50"} 0)",
           "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent 0.5",
       })
    EXPECT_TRUE(shows(text, line)) << line << "\nis not in\n" << text;
  EXPECT_EQ(text.find("name="), std::string::npos) << text;
}

TEST(JmxNames, SamplesOfAMetricStandTogetherBelowOneHeading) {
  const std::string text = in_jmx_names(
      "# HELP kafka_g_T_Value What it is.\n# TYPE kafka_g_T_Value gauge\n"
      "kafka_g_T_Value{name=\"a\",topic=\"x\"} 1\nkafka_g_T_Value{name=\"b\"} "
      "2\nkafka_g_T_Value{name=\"a\",topic=\"y\"} 3\n"
      "# TYPE kafka_h_T_Value gauge\nkafka_h_T_Value{name=\"a\"} 4\n"
      "# HELP kafka_lag How far.\n# TYPE kafka_lag gauge\nkafka_lag{topic=\"x\"} "
      "5\nkafka_lag{topic=\"y\"} 6\n"
      "# TYPE process_open_fds gauge\nprocess_open_fds 9\n");
  EXPECT_EQ(text,
            "# HELP kafka_g_t_a What it is.\n# TYPE kafka_g_t_a gauge\nkafka_g_t_a{topic=\"x\"} "
            "1\nkafka_g_t_a{topic=\"y\"} 3\n"
            "# HELP kafka_g_t_b What it is.\n# TYPE kafka_g_t_b gauge\nkafka_g_t_b 2\n"
            "# TYPE kafka_h_t_a gauge\nkafka_h_t_a 4\n"
            "# HELP kafka_lag How far.\n# TYPE kafka_lag gauge\nkafka_lag{topic=\"x\"} "
            "5\nkafka_lag{topic=\"y\"} 6\n"
            "# TYPE process_open_fds gauge\nprocess_open_fds 9\n");
}

// Returns the CPU time of the fastest of three scrapes, in clock ticks.
double scrape_cpu_time(int partitions) {
  std::vector<std::string> labels;
  for (const char* name : {"Size", "LogStartOffset", "LogEndOffset"})
    for (int i = 0; i < partitions; ++i)
      labels.push_back(label_text(name, {{"topic", "topic-" + std::to_string(i / 10)},
                                         {"partition", std::to_string(i % 10)}}));
  Registry registry;
  registry.collect([&](MetricSink& sink) {
    for (const std::string& text : labels) sink.gauge_of_text("kafka_log_Log", text, 123456);
  });
  std::clock_t fastest = std::numeric_limits<std::clock_t>::max();
  for (int round = 0; round < 3; ++round) {
    const std::clock_t begin = std::clock();
    const std::string text = in_jmx_names(registry.render());
    fastest = std::min(fastest, std::clock() - begin);
    EXPECT_GT(text.size(), labels.size() * 40);
  }
  return static_cast<double>(fastest);
}

// The test compares two sizes, so that it holds on any machine and in any build variant.
// registry_bench measures the absolute time. The factor is 20 for linear cost and 400 for
// quadratic cost.
TEST(JmxNames, TheCostOfAScrapeGrowsLinearlyWithPartitions) {
  EXPECT_LT(scrape_cpu_time(20000), 100 * scrape_cpu_time(1000));
}

TEST(JmxNames, ALabelValueIsNotTakenForTheNameLabel) {
  Registry registry;
  registry.collect([](MetricSink& sink) {
    sink.sample("kafka_consumergroup", "members", label_text("", {{"consumergroup", "a{name="}}),
                1);
  });
  EXPECT_TRUE(shows(in_jmx_names(registry.render()),
                    "kafka_consumergroup_members{consumergroup=\"a{name=\"} 1"));
}

}  // namespace
}  // namespace quokka
