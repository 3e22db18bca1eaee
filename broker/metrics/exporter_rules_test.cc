#include "broker/metrics/exporter_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/metrics/jmx_names.h"
#include "broker/metrics/registry.h"

namespace quokka {
namespace {

TEST(ExporterRules, ConfluentKeepsPerSecAndLowersLabelNames) {
  Registry registry;
  registry.meter("kafka_server_BrokerTopicMetrics", "BytesInPerSec", {{"topic", "T"}}).mark(7);
  registry.gauge("kafka_server_Produce", "byte-rate", {{"user", "u"}}).set(5);
  registry
      .gauge("kafka_log_LogManager", "LogDirectoryOffline",
             {{"logDirectory", R"(/A",bC="\)"}, {"otherLabel", ""}})
      .set(1);
  registry.timing("kafka_network_RequestMetrics", "TotalTimeMs").record(2);
  registry
      .meter("kafka_network_RequestMetrics", "DeprecatedRequestsPerSec",
             {{"request", "Fetch"}, {"version", "3"}, {"clientSoftwareName", "x"}})
      .mark();
  const std::string text = in_jmx_names(registry.render(), ExporterRules::confluent);
  for (const char* line : {
           R"(kafka_server_brokertopicmetrics_bytesinpersec{topic="T"} 7)",
           R"(kafka_server_produce_byte_rate{user="u"} 5)",
           R"(logdirectoryoffline{logdirectory="/A\",bC=\"\\",otherlabel=""} 1)",
           "kafka_network_requestmetrics_totaltimems_count 1",
           R"(kafka_network_requestmetrics_totaltimems{quantile="0.999"} 2)",
           R"(_fiveminuterate{api_name="Fetch",api_version="3",client_software_name="x"} 0)",
       })
    EXPECT_THAT(text, testing::HasSubstr(std::string(line) + "\n"));
}

TEST(ExporterRules, ConnectionsAreCountedOnce) {
  Registry registry;
  const std::string family = "kafka_server_socket_server_metrics";
  registry.gauge(family, "connection_count").set(3);
  registry.gauge(family, "connection-count", {{"listener", "A"}}).set(3);
  const auto samples = [&](ExporterRules rules) {
    const std::string text = in_jmx_names(registry.render(), rules);
    return text.substr(text.find("\nkafka_") + 1);
  };
  EXPECT_EQ(samples(ExporterRules::example), family + "_connection_count 3\n");
  EXPECT_EQ(samples(ExporterRules::strimzi), family + "_connection_count{listener=\"A\"} 3\n");
  EXPECT_EQ(samples(ExporterRules::confluent),
            "kafka_server_socketservermetrics_connection_count{listener=\"A\"} 3\n");
}

}  // namespace
}  // namespace quokka
