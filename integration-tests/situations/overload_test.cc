// A faulty application overloads the brokers, or takes all their connections.
#include <gmock/gmock.h>

#include <deque>

#include "broker/net/testing/test_peer.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/shell.h"
#include "protocol/base/untrusted_text.h"

namespace quokka::overload_test {
namespace {

uint16_t port_of(const LocalCluster& cluster, int id) {
  const std::string address = cluster.address(id);
  return static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
}

bool is_in_sync(KafkaAdmin& admin, size_t replicas) {
  const auto metadata = admin.metadata();
  for (const RdKafka::TopicMetadata* topic : *metadata->topics())
    for (const RdKafka::PartitionMetadata* partition : *topic->partitions())
      if (partition->isrs()->size() != replicas) return false;
  return true;
}

// A workload of `quokka bench`, and the API that it sends.
class OverloadTest : public testing::TestWithParam<std::pair<std::string, std::string>> {};

TEST_P(OverloadTest, ExplainNamesTheClientThatSaturatesABroker) {
  const auto& [workload, api] = GetParam();
  LocalCluster cluster(
      {.brokers = 1, .keys = {{"num.network.threads", "1"}, {"num.io.threads", "1"}}});
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("wide", 200, 1);
  KafkaProducer producer(cluster.bootstrap());
  Child storm;
  storm.start({built_programs_directory() + "/quokka-tools", "bench", "--bootstrap-server",
               cluster.address(1), "--workloads", workload, "--seconds", "120"},
              cluster.directory() + "/storm.log");
  std::string explanation;
  EXPECT_TRUE(eventually_slowly(client_timeout_ms,
                                [&] {
                                  producer.send("wide", 0, "record");
                                  producer.flush_all_delivered();
                                  explanation =
                                      page_body(cluster.page(1, "/explain?client=quokka-bench"));
                                  return explanation.contains("mostly for " + api + " requests");
                                }))
      << explanation << storm.output();
}

INSTANTIATE_TEST_SUITE_P(Storms, OverloadTest,
                         testing::Values(std::pair("metadata-storm", "Metadata"),
                                         std::pair("listing-storm", "ListGroups")),
                         [](const auto& each) { return each.param.second; });

class FullListenerTest : public testing::TestWithParam<std::string> {};

TEST_P(FullListenerTest, ARestartedBrokerReplicatesAndExplainsButNoFurtherClientGetsIn) {
  const bool limits_files = GetParam() == "files";
  ClusterOptions options{.brokers = 2, .keys = {{"quokka.failover.silence.ms", "-1"}}};
  if (limits_files)
    options.place = [](const std::string& server) {
      if (server != "broker-1") return ServerPlace();
      return ServerPlace{.enter = {"/usr/bin/prlimit", "--nofile=400:400"}};
    };
  else
    options.keys_of = [](int id, int) {
      return id == 1 ? BrokerKeys{{"max.connections", "60"}} : BrokerKeys();
    };
  LocalCluster cluster(options);
  KafkaAdmin admin(cluster.address(1));
  admin.create_topic_and_wait("t", 2, 2);
  ASSERT_EQ(cluster.stop_broker(2), 0);
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return is_in_sync(admin, 1); }));

  std::deque<test::RawClient> leaked;
  // The client id is that of a replica fetcher.
  const std::string metadata = test::request(3, 1, 1, std::string(4, '\0'), "broker-2-fetcher-0");
  const auto leak = [&] {
    test::RawClient& client = leaked.emplace_back(port_of(cluster, 1));
    return client.send(metadata) && client.receive_frame().has_value();
  };
  while (leak()) ASSERT_LT(leaked.size(), 400U);
  EXPECT_TRUE(leaked.back().is_closed_by_peer());
  // These send nothing, and must not keep the places that are left for brokers.
  for (int i = 0; i < 40; ++i) leaked.emplace_back(port_of(cluster, 1));

  cluster.start_broker(2);
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] { return is_in_sync(admin, 2); }));
  cluster.wait_until_ready(2);

  // The tool must pass over the full broker, and broker 2 must get the findings of that one.
  const auto tool = [&](const std::string& words, const std::string& suffix = "") {
    return shell(shell_quoted(built_programs_directory() + "/quokka-tools") + " " + words +
                 " --bootstrap-server " + cluster.bootstrap() + " " + suffix)
        .output;
  };
  std::string report;
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    report = tool("explain");
    return report.contains("This address held the most connections");
  })) << report;
  EXPECT_THAT(report, testing::HasSubstr("on broker 1."));
  EXPECT_THAT(report, testing::Not(testing::HasSubstr("broker-silent")));
  EXPECT_THAT(tool("explain --client broker-2-fetcher-0"),
              testing::HasSubstr("accepts only other brokers"));
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    leak();  // A place may have become free.
    report = tool("doctor");
    return report.contains("ERROR broker 1 (unreachable)");
  })) << report;
  // The full broker is the controller, which knows the reassignments.
  const std::string errors = shell_quoted(cluster.directory() + "/stderr");
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, [&] {
    leak();
    report = tool("kafka-topics --describe --topic t",
                  "2>" + errors + "; echo status $?; cat " + errors);
    return report.contains("Reassignments are not shown");
  })) << report;
  // The warning must change neither stdout nor the exit status, which scripts read.
  EXPECT_THAT(report, testing::HasSubstr("status 0\n"));
  EXPECT_THAT(report.substr(0, report.find("status 0\n")),
              testing::AllOf(testing::HasSubstr("Partition: 1"),
                             testing::Not(testing::HasSubstr("Reassignments"))));
}

INSTANTIATE_TEST_SUITE_P(Limits, FullListenerTest, testing::Values("files", "connections"),
                         [](const auto& each) { return each.param; });

}  // namespace
}  // namespace quokka::overload_test
