// Follows the steps in docs/guides/security.md literally, from a plaintext cluster to TLS, SCRAM
// and ACLs, while clients produce.
#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <string>
#include <thread>
#include <vector>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/child.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

constexpr const char* kPage = "docs/guides/security.md";

// Returns the page's code lines by step number. Key 0 holds the code after the last step.
std::map<int, std::vector<std::string>> code_of_steps() {
  std::ifstream page(kPage);
  std::map<int, std::vector<std::string>> code;
  int step = -1;
  const std::regex begins("^([0-9]+)\\. .*");
  std::smatch match;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("## From a plain cluster"))
      step = 0;
    else if (step < 0)
      continue;
    else if (line.starts_with("## "))
      break;
    else if (std::regex_match(line, match, begins))
      step = std::stoi(match[1]);
    else if (line.starts_with("       "))
      code[step].push_back(line.substr(7));
    else if (line.starts_with("    "))
      code[0].push_back(line.substr(4));
  }
  return code;
}

class Steps {
 public:
  Steps() : directory_(made_directory()), cluster_(options()) {
    for (const int id : cluster_.broker_ids()) secure_ports_[id] = free_port();
  }
  ~Steps() { std::filesystem::remove_all(directory_); }
  Steps(const Steps&) = delete;
  Steps& operator=(const Steps&) = delete;

  LocalCluster& cluster() { return cluster_; }
  std::string secure_bootstrap() const {
    std::string all;
    for (const auto& [id, port] : secure_ports_)
      all += (all.empty() ? "127.0.0.1:" : ",127.0.0.1:") + std::to_string(port);
    return all;
  }
  ClientKeys alice() const {
    return {{"security.protocol", "SASL_SSL"},
            {"ssl.ca.location", directory_ + "/authority.pem"},
            {"sasl.mechanism", "SCRAM-SHA-512"},
            {"sasl.username", "alice"},
            {"sasl.password", "wonderland"}};
  }

  // Runs the commands of a step, and applies its configs to all brokers with a rolling restart.
  void take(const std::vector<std::string>& code) {
    ASSERT_FALSE(code.empty());
    std::vector<std::string> settings;
    for (const std::string& line : code) {
      if (const size_t blank = line.find(' '); line.substr(0, blank).ends_with(".sh"))
        run(here(line));
      else
        settings.push_back(line);
    }
    if (!settings.empty())
      for (const int id : cluster_.broker_ids()) restart(id, settings);
  }

  // Writes the client configs from the page, with another user name.
  void write_admin_properties(const std::vector<std::string>& code) {
    std::ofstream file(directory_ + "/admin.properties");
    for (const std::string& line : code)
      file << std::regex_replace(
                  std::regex_replace(here(line), std::regex("\"alice\""), "\"admin\""),
                  std::regex("\"wonderland\""), "\"change-me-too\"")
           << "\n";
  }

 private:
  static std::string made_directory() {
    char name[] = "/tmp/quokka-steps-XXXXXX";
    return ::mkdtemp(name);
  }
  static ClusterOptions options() {
    ClusterOptions options;
    options.keys = {{"min.insync.replicas", "2"}};
    return options;
  }

  // Substitutes this machine's directories and addresses.
  std::string here(std::string line) const {
    for (const auto& [theirs, ours] :
         {std::pair<std::string, std::string>{"/etc/quokka", directory_},
          {"broker-1.example.com 10.0.0.1", "127.0.0.1 localhost"},
          {"localhost:9092", cluster_.bootstrap()},
          {"localhost:9093", secure_bootstrap()},
          {" admin.properties", " " + directory_ + "/admin.properties"}})
      for (size_t at = line.find(theirs); at != std::string::npos;
           at = line.find(theirs, at + ours.size()))
        line.replace(at, theirs.size(), ours);
    return line;
  }

  void run(const std::string& command) {
    Child child;
    child.start({"/bin/bash", "-c", command}, directory_ + "/output");
    EXPECT_EQ(child.wait(60'000), 0) << command << "\n" << child.output();
  }

  void restart(int id, const std::vector<std::string>& settings) {
    BrokerKeys keys;
    for (const std::string& line : settings) {
      const size_t equals = line.find('=');
      std::string value = here(line.substr(equals + 1));
      const std::string plain = cluster_.address(id);
      value = std::regex_replace(value, std::regex("PLAINTEXT://:9092"), "PLAINTEXT://" + plain);
      keys[line.substr(0, equals)] =
          std::regex_replace(value, std::regex("SASL_SSL://:9093"),
                             "SASL_SSL://127.0.0.1:" + std::to_string(secure_ports_.at(id)));
    }
    EXPECT_EQ(cluster_.stop_broker(id), 0);
    cluster_.start_broker(id, keys);
    cluster_.wait_until_ready(id, 60'000);
    EXPECT_TRUE(eventually(60'000, [&] { return is_in_sync(); }))
        << "after the restart of broker " << id;
  }

  bool is_in_sync() {
    const auto seen = [](const std::string& bootstrap, const ClientKeys& keys) {
      try {
        const std::unique_ptr<RdKafka::Metadata> answer =
            KafkaAdmin(bootstrap, keys).metadata(3000);
        for (const RdKafka::TopicMetadata* topic : *answer->topics())
          for (const RdKafka::PartitionMetadata* partition : *topic->partitions())
            if (partition->leader() < 0 ||
                partition->isrs()->size() < partition->replicas()->size())
              return false;
        return !answer->topics()->empty();
      } catch (const std::exception&) {
        return false;
      }
    };
    return seen(is_plain_ ? cluster_.bootstrap() : secure_bootstrap(),
                is_plain_ ? ClientKeys() : alice());
  }

 public:
  void leave_plain_listener() { is_plain_ = false; }

 private:
  const std::string directory_;
  std::map<int, int> secure_ports_;
  LocalCluster cluster_;
  bool is_plain_ = true;
};

// Writes numbers until it is destroyed. Each is delivered, however often brokers restart.
class Writer {
 public:
  Writer(const std::string& bootstrap, ClientKeys keys, std::atomic<int>& next) : next_(next) {
    keys.insert({{"acks", "all"}, {"enable.idempotence", "true"}, {"message.timeout.ms", "60000"}});
    thread_ = std::thread([this, bootstrap, keys] {
      KafkaProducer producer(bootstrap, keys);
      while (!ends_) {
        producer.send("orders", 0, std::to_string(next_++));
        EXPECT_NO_THROW(producer.flush_all_delivered(70'000));
      }
    });
  }
  ~Writer() {
    ends_ = true;
    thread_.join();
  }

 private:
  std::atomic<int>& next_;
  std::atomic<bool> ends_ = false;
  std::thread thread_;
};

TEST(SecuritySteps, WorkAsTheyAreWritten) {
  std::map<int, std::vector<std::string>> code = code_of_steps();
  ASSERT_EQ(code.size(), 10u) << kPage << " has nine steps, and the settings of a client";
  Steps steps;
  KafkaAdmin(steps.cluster().bootstrap()).create_topic_and_wait("orders", 1, 3);
  std::atomic<int> next = 0;
  {
    const Writer writer(steps.cluster().bootstrap(), {}, next);
    for (const int step : {1, 2, 3, 4}) steps.take(code[step]);
  }
  steps.leave_plain_listener();
  steps.write_admin_properties(code[0]);
  {
    const Writer writer(steps.secure_bootstrap(), steps.alice(), next);
    for (const int step : {5, 6, 7, 8, 9}) steps.take(code[step]);
  }

  const int written = next;
  std::vector<KafkaRecord> records;
  ASSERT_TRUE(eventually(30'000, [&] {
    records = records_of(steps.secure_bootstrap(), "orders", 1, RdKafka::Topic::OFFSET_BEGINNING,
                         steps.alice());
    return records.size() >= static_cast<size_t>(written);
  }));
  for (int i = 0; i < written; ++i)
    ASSERT_EQ(records[static_cast<size_t>(i)].value, std::to_string(i));
}

}  // namespace
}  // namespace quokka
