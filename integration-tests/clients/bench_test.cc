// `quokka bench` against a cluster.
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "integration-tests/clients/cluster_fixture.h"
#include "integration-tests/clients/secure_clients.h"

namespace quokka::bench_test {
namespace {

class BenchTest : public ClusterFixture<BenchTest> {
 public:
  static ClusterOptions options() { return coordinator_options({}); }

 protected:
  static std::string run(std::vector<std::string> arguments, int exit = 0,
                         const std::string& servers = bootstrap()) {
    static int number = 0;
    arguments.insert(arguments.begin(), {"scripts/quokka.sh", "bench", "--bootstrap-server",
                                         servers, "--seconds", "1"});
    Child child;
    child.start(arguments, cluster().directory() + "/bench-" + std::to_string(++number) + ".log");
    EXPECT_EQ(child.wait(client_timeout_ms), exit) << child.output();
    return child.output();
  }
  // Runs the benchmark and returns the JSON result of each workload.
  static std::map<std::string, boost::json::object> measure(
      const std::vector<std::string>& arguments, const std::string& servers = bootstrap()) {
    std::vector<std::string> with_json = arguments;
    with_json.emplace_back("--json");
    std::map<std::string, boost::json::object> lines;
    std::istringstream text(run(with_json, 0, servers));
    for (std::string line; std::getline(text, line);) {
      boost::json::object object = boost::json::parse(line).as_object();
      lines[std::string(object.at("workload").as_string())] = std::move(object);
    }
    return lines;
  }
  static double number(const boost::json::object& line, const char* key) {
    return line.at(key).to_number<double>();
  }
};

TEST_F(BenchTest, WritesReadsAndMeasuresLatencies) {
  const auto lines =
      measure({"--workloads", "produce,fetch,produce-replicated,end-to-end-replicated", "--rate",
               "500", "--broker-pids", std::to_string(cluster().broker(1).pid())});
  ASSERT_EQ(lines.size(), 4u);
  for (const auto& [workload, line] : lines) {
    EXPECT_GT(number(line, "records_per_second"), 0) << workload;
    EXPECT_GT(number(line, "megabytes_per_second"), 0) << workload;
    EXPECT_GT(number(line, "p50_ms"), 0) << workload;
    EXPECT_LE(number(line, "p50_ms"), number(line, "p99_ms")) << workload;
    EXPECT_LE(number(line, "p99_ms"), number(line, "max_ms")) << workload;
    EXPECT_GE(number(line, "processor_seconds_per_gigabyte"), 0) << workload;
  }
  // The rate limit is never exceeded, but the last record of a second is due just before its end.
  EXPECT_LT(number(lines.at("end-to-end-replicated"), "records_per_second"), 510);
}

TEST_F(BenchTest, KeyedEventsAndTheLibrdkafkaApplicationReadEveryRecord) {
  KafkaAdmin admin(bootstrap());
  admin.create_topic_and_wait("events", 9, 3);
  const auto line = measure({"--workloads", "keyed-events", "--topic", "events", "--partitions",
                             "9", "--rate", "300"})
                        .at("keyed-events");
  EXPECT_NEAR(number(line, "records_per_second") * number(line, "seconds"), 300, 0.01);
  EXPECT_GT(number(line, "polls_per_second"), 0);

  Child application;
  application.start({built_programs_directory() + "/integration-tests/application/application",
                     bootstrap(), "events", "9", "300", "1"},
                    cluster().directory() + "/application.log");
  EXPECT_EQ(application.wait(client_timeout_ms), 0) << application.output();
  EXPECT_NE(application.output().find(R"({"records":300,)"), std::string::npos)
      << application.output();
  EXPECT_EQ(admin.delete_topic("events"), RdKafka::ERR_NO_ERROR);
}

TEST_F(BenchTest, ConnectsManyClientsAndSettlesGroups) {
  const auto connections = measure({"--workloads", "connections", "--connections", "200"});
  EXPECT_GT(number(connections.at("connections"), "requests_per_second"), 0);
  const auto groups = measure({"--workloads", "groups", "--groups", "4", "--connections", "5"});
  const double seconds = number(groups.at("groups"), "seconds");
  EXPECT_GT(seconds, 0);
  EXPECT_NEAR(number(groups.at("groups"), "requests_per_second") * seconds, 20,
              0.01);  // all members
}

TEST_F(BenchTest, LoadsABrokerThatWantsTlsAndALogin) {
  const Certificates certificates;
  ClusterOptions options;
  options.brokers = 1;
  options.keys = {{"offsets.topic.replication.factor", "1"},
                  {"group.initial.rebalance.delay.ms", "0"}};
  const std::string tls_only = "127.0.0.1:" + std::to_string(free_port());
  options.keys_of = [&certificates, &tls_only](int, int port) {
    return BrokerKeys{
        {"listeners", "SASL_SSL://127.0.0.1:" + std::to_string(port) + ",SSL://" + tls_only},
        {"security.inter.broker.protocol", "SASL_SSL"},
        {"sasl.enabled.mechanisms", "PLAIN"},
        {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
        {"listener.name.sasl_ssl.plain.sasl.jaas.config",
         "org.apache.kafka.common.security.plain.PlainLoginModule required "
         "username=\"broker\" password=\"secret\" "
         "user_broker=\"secret\";"},
        {"ssl.keystore.location", certificates.broker()},
        {"ssl.truststore.location", certificates.authority()}};
  };
  const LocalCluster secured(options);
  const std::string client = certificates.directory() + "/client.properties";
  std::ofstream(client)
      << "security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location="
      << certificates.authority()
      << "\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain."
         "PlainLoginModule required "
         "username=\"broker\" password=\"secret\";\n";
  const auto lines =
      measure({"--command-config", client, "--workloads",
               "produce,fetch,end-to-end,connections,group", "--connections", "5", "--rate", "200"},
              secured.bootstrap());
  ASSERT_EQ(lines.size(), 5u);
  for (const auto& [workload, line] : lines)
    EXPECT_GT(number(line, "requests_per_second"), 0) << workload;
  EXPECT_GT(number(lines.at("end-to-end"), "records_per_second"), 100);

  // Without SASL, the load generator uses its own TLS streams.
  std::ofstream(client)
      << "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location="
      << certificates.authority() << "\n";
  EXPECT_EQ(measure({"--command-config", client, "--workloads", "fetch,connections",
                     "--connections", "5"},
                    tls_only)
                .size(),
            2u);
  std::ofstream(client) << "security.protocol=SSL\n";
  const std::string untrusted =
      run({"--command-config", client, "--workloads", "connections", "--connections", "1"}, 1,
          tls_only);
  EXPECT_NE(untrusted.find("certificate is not trusted"), std::string::npos) << untrusted;
}

TEST_F(BenchTest, ReadsFromTheDiskAndKeepsResultsInFiles) {
  const std::string output = cluster().directory() + "/results";
  std::string directories;
  for (const int id : cluster().broker_ids())
    directories += (directories.empty() ? "" : ",") + cluster().data_directory(id);
  const std::string table =
      run({"--workloads", "cold-read", "--log-dirs", directories, "--output", output});
  EXPECT_NE(table.find("\ncold-read "), std::string::npos) << table;
  std::ifstream json(output + "/results.json");
  std::string line;
  EXPECT_TRUE(std::getline(json, line));
  EXPECT_EQ(boost::json::parse(line).at("workload").as_string(), "cold-read");
  EXPECT_GT(std::filesystem::file_size(output + "/latencies.svg"), 1000u);
}

TEST_F(BenchTest, LeavesNoTopicBehindAndUsesOneThatIsThere) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("kept", 3, 1);
  const auto lines =
      measure({"--workloads", "leaders,produce", "--topic", "kept", "--connections", "3"});
  EXPECT_GT(number(lines.at("produce"), "records_per_second"), 0);
  Child list;
  list.start({"scripts/kafka-topics.sh", "--list", "--exclude-internal", "--bootstrap-server",
              bootstrap()},
             cluster().directory() + "/topics.log");
  EXPECT_EQ(list.wait(client_timeout_ms), 0);
  EXPECT_EQ(list.output(), "kept\n");
}

TEST_F(BenchTest, SaysWhatIsWrongWithItsOptions) {
  EXPECT_NE(
      run({"--workloads", "produce,fly"}, 1).find("'fly' is unknown; there are produce, fetch, "),
      std::string::npos);
  EXPECT_NE(run({"--workloads", "leaders"}, 1).find("--topic is needed"), std::string::npos);
  EXPECT_NE(run({"--workloads", "cold-read"}, 1).find("--log-dirs is needed"), std::string::npos);
  EXPECT_NE(run({"--rate", "0"}, 1).find("--rate 0: it must be from 1 to 1000000"),
            std::string::npos);
  const std::string early = run({"--output", "/dev/null/results"}, 1);
  EXPECT_NE(early.find("--output /dev/null/results: Not a directory"), std::string::npos) << early;
  EXPECT_EQ(early.find("produce "), std::string::npos) << early;
  EXPECT_NE(run({"--workloads", "connections", "--connections", "1", "--rate", "5"})
                .find("--rate has no effect on connections"),
            std::string::npos);
}

}  // namespace
}  // namespace quokka::bench_test
