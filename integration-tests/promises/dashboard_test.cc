// Tests that a broker serves, under the Prometheus JMX exporter's names, the metrics that the
// dashboard and the alerts in config/ use.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <regex>
#include <set>
#include <string>

#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/promises/stored_cluster.h"

namespace quokka {
namespace {

TEST(DashboardTest, EveryMetricIsServed) {
  std::set<std::string> wanted;
  const std::regex metric("\\b(kafka|process)_[a-z_]+");
  for (const char* file : {"config/grafana-dashboard.json", "config/prometheus-alerts.yml"}) {
    const std::string text = text_of_file(file);
    for (std::sregex_iterator match(text.begin(), text.end(), metric), end; match != end; ++match)
      wanted.insert(match->str());
  }
  ASSERT_GE(wanted.size(), 20u);

  LocalCluster cluster({.brokers = 1});
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("watched", 1, 1);
  KafkaProducer producer(cluster.bootstrap());
  producer.send("watched", 0, "value");
  producer.flush_all_delivered();
  const GroupMember member(cluster.bootstrap(), "group", "watched");
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !member.committed().empty(); }));
  // A scrape triggers the lookup of group lag, and only a later scrape shows the result.
  std::set<std::string> missing;
  eventually(client_timeout_ms, [&] {
    const std::string page = cluster.page(1, "/metrics?names=jmx");
    missing.clear();
    for (const std::string& name : wanted)
      if (!std::regex_search(page, std::regex("\n" + name + "[ {]"))) missing.insert(name);
    return missing.empty();
  });
  EXPECT_THAT(missing, testing::IsEmpty());
}

}  // namespace
}  // namespace quokka
