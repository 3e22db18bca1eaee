// Takes over clusters of Apache Kafka under load and hands them back, by following the steps that
// `quokka preflight` prints. `make mixed-test` lays out the releases of Kafka first.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

#include "coord/znodes/config.h"
#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/faults/replica_files.h"
#include "integration-tests/faults/scene.h"
#include "integration-tests/faults/shell.h"

namespace quokka::take_over_test {
namespace {

using testing::HasSubstr;

constexpr const char *kMechanism = "SCRAM-SHA-512", *kPassword = "secret-of-all-users";
constexpr const char *kTopic = "orders", *kOldTopic = "old-format", *kGroup = "billing";
constexpr int32_t kPartitions = 3;
constexpr int kTimeoutMs = 120'000;

struct PrintedStep {
  std::string line;
  std::vector<int> brokers;  // empty: on any machine
  std::string command;
};

// Reads the steps as an operator does: a numbered line, and an indented command below it.
std::vector<PrintedStep> steps_in(const std::string& report) {
  const std::regex numbered(R"(\d+\. (On brokers? ([0-9, and]+):)?.*)"), number(R"(\d+)");
  std::vector<PrintedStep> steps;
  std::istringstream lines(report.substr(report.find("\nSteps\n")));
  for (std::string line; std::getline(lines, line);) {
    if (std::smatch match; std::regex_match(line, match, numbered)) {
      PrintedStep& step = steps.emplace_back();
      step.line = line;
      const std::string ids = match[2];
      for (std::sregex_iterator id(ids.begin(), ids.end(), number), end; id != end; ++id)
        step.brokers.push_back(std::stoi(id->str()));
    } else if (line.starts_with(" ") && !steps.empty()) {
      steps.back().command = line.substr(line.find_first_not_of(' '));
    }
  }
  return steps;
}

class TakeOverTest : public testing::Test {
 protected:
  void SetUp() override {
    const char* const tree = ::getenv("QUOKKA_KAFKA_TREE");
    if (!tree) GTEST_SKIP() << "QUOKKA_KAFKA_TREE names no tree of Apache Kafka: make mixed-test";
    options_.kafka_tree = tree;
    options_.start_brokers = false;
    options_.session_timeout_ms = 18'000;
    options_.keys = {{"offsets.topic.num.partitions", "2"},
                     {"log.cleaner.dedupe.buffer.size", "4194304"},
                     {"replica.fetch.backoff.ms", "200"}};
  }

  // Gives the brokers TLS, SCRAM and an authorizer. The secrets come from config providers.
  void secure() {
    is_secure_ = true;
    const std::string files = certificates_.directory();
    shell_or_throw(fmt::format("openssl pkcs12 -export -in {} -out {}/broker.p12 -passout pass:{}",
                               certificates_.broker(), files, kPassword));
    std::ofstream(files + "/secrets.properties") << "password=" << kPassword << "\n";
    std::ofstream(files + "/super-users") << "User:broker";
    const std::string password = "${file:" + files + "/secrets.properties:password}";
    const std::string providers = "org.apache.kafka.common.config.provider.";
    options_.keys.insert(
        {{"config.providers", "file,dir"},
         {"config.providers.file.class", providers + "FileConfigProvider"},
         {"config.providers.dir.class", providers + "DirectoryConfigProvider"},
         {"security.inter.broker.protocol", "SASL_SSL"},
         {"sasl.enabled.mechanisms", kMechanism},
         {"sasl.mechanism.inter.broker.protocol", kMechanism},
         {"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", login("broker", password)},
         {"ssl.keystore.type", "PKCS12"},
         {"ssl.keystore.location", files + "/broker.p12"},
         {"ssl.keystore.password", password},
         {"ssl.truststore.type", "PEM"},
         {"ssl.truststore.location", certificates_.authority()},
         {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
         {"super.users", "${dir:" + files + ":super-users}"}});
    options_.keys_of = [](int, int port) {
      return BrokerKeys{{"listeners", "SASL_SSL://127.0.0.1:" + std::to_string(port)}};
    };
  }

  static std::string login(const std::string& user, const std::string& password) {
    return fmt::format(
        R"(org.apache.kafka.common.security.scram.ScramLoginModule required username="{}" )"
        R"(password="{}";)",
        user, password);
  }

  ClientKeys keys_of(const std::string& user) const {
    return is_secure_ ? secure_client(certificates_, kMechanism, user, kPassword) : ClientKeys();
  }

  void start_kafka_under_load(int brokers) {
    options_.brokers = brokers;
    for (int id = 1; id <= brokers; ++id) options_.kafka_brokers.insert(id);
    cluster_ = std::make_unique<LocalCluster>(options_);
    znodes_ = std::make_unique<ClusterZnodes>(cluster_->zookeeper_connect());
    if (is_secure_) create_users();
    for (const int id : cluster_->broker_ids()) cluster_->start_broker(id);
    const std::string ids = brokers == 3 ? "1,2,3" : "1,2";
    const ShellResult started =
        preflight("broker", fmt::format("--wait-for-brokers {} --timeout-ms {}", ids, kTimeoutMs));
    ASSERT_EQ(started.status, 0) << started.output << cluster_->broker(1).last_lines();
    KafkaAdmin(cluster_->bootstrap(), keys_of("broker"))
        .create_topic_and_wait(kTopic, kPartitions, brokers, {{"min.insync.replicas", "2"}});
    if (has_old_topic_)
      KafkaAdmin(cluster_->bootstrap(), keys_of("broker"))
          .create_topic_and_wait(kOldTopic, 1, brokers, {{"message.format.version", "0.10.2"}});
    if (is_secure_) grant_access();
    // A leader that rejects a producer's first batch would accept the second in its place.
    ASSERT_TRUE(eventually(kTimeoutMs, [&] { return can_read(); }));
    WorkloadOptions load;
    load.bootstrap = cluster_->bootstrap();
    load.topic = kTopic;
    load.partitions = kPartitions;
    load.producers = 1;
    load.records_per_s = 20;
    load.security_keys = keys_of("app");
    workload_ = std::make_unique<Workload>(load);
    expect_service();
  }

  void create_users() {
    const Bytes salt = bytes_of("some salt");
    const ScramCredential credential = make_scram_credential(
        Digest::sha512, {salt.begin(), salt.end()},
        derive_key(Digest::sha512, kPassword, salt, kScramIterationsMin), kScramIterationsMin);
    for (const char* parent : {"/config", "/config/users"}) znodes_->write(parent, "");
    for (const std::string user : {"broker", "app", "guest"}) {
      znodes_->write("/config/users/" + user,
                     znodes::encode_config({{kMechanism, encode(credential)}}));
      std::ofstream(cluster_->directory() + "/" + user + ".properties")
          << "security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location="
          << certificates_.authority() << "\nsasl.mechanism=" << kMechanism
          << "\nsasl.jaas.config=" << login(user, kPassword) << "\n";
    }
  }

  // The user app gets the ACLs of an application, and the user guest may only describe the cluster.
  void grant_access() {
    BlockingClient admin(
        secure_settings(cluster_->bootstrap(), certificates_, {kMechanism, "broker", kPassword}),
        [](const std::string&) {});
    allow(admin, "User:guest", ResourceType::cluster, "kafka-cluster", Operation::describe);
    allow(admin, "User:app", ResourceType::group, kGroup, Operation::read);
    for (const Operation operation : {Operation::write, Operation::read})
      allow(admin, "User:app", ResourceType::topic, kTopic, operation);
  }

  bool can_read() const try {
    records_of(cluster_->bootstrap(), kTopic, kPartitions, RdKafka::Topic::OFFSET_BEGINNING,
               keys_of("app"));
    return true;
  } catch (const std::exception&) {
    return false;
  }

  // Runs a command line with the variables that the steps ask for.
  ShellResult run(const std::string& command, int broker = 1) const {
    return shell(fmt::format(
        "export QUOKKA_BIN='{}' QUOKKA_SCRIPTS=scripts CONFIG='{}'; timeout {} {}",
        built_programs_directory(), cluster_->properties_file(broker), kTimeoutMs / 1000, command));
  }

  ShellResult run_tool(const std::string& tool, const std::string& user,
                       const std::string& options) const {
    std::string command =
        "scripts/quokka.sh " + tool + " --bootstrap-server " + cluster_->bootstrap();
    if (is_secure_)
      command += fmt::format(" --command-config {}/{}.properties", cluster_->directory(), user);
    return run(command + " " + options);
  }

  ShellResult preflight(const std::string& user, const std::string& options) const {
    return run_tool("preflight", user, options);
  }

  // The old format blocks the live way. The records that were written in it stay in the topic.
  void raise_record_format_as_advised() {
    const std::string advice = " --add-config message.format.version=2.8";
    const ShellResult blocked = preflight("broker", "");
    EXPECT_EQ(blocked.status, 1);
    ASSERT_THAT(blocked.output, HasSubstr("ERROR topic old-format (record-format)"));
    ASSERT_THAT(blocked.output, HasSubstr(advice));
    const ShellResult raised =
        run_tool("kafka-configs", "broker", std::string("--alter --topic ") + kOldTopic + advice);
    ASSERT_EQ(raised.status, 0) << raised.output;
    ASSERT_TRUE(eventually(kTimeoutMs, [&] { return preflight("broker", "").status == 0; }));
  }

  // A Kafka leader can stop with an uncommitted record, which Quokka then sets aside. That blocks
  // the way back to Kafka before 3.7.
  void move_strays_as_advised(int broker) const {
    namespace fs = std::filesystem;
    const fs::path data = cluster_->data_directory(broker);
    for (const fs::path& entry : std::vector<fs::path>(fs::directory_iterator(data), {}))
      if (entry.native().ends_with("-stray"))
        fs::rename(entry, data.parent_path() / entry.filename());
  }

  // Stops or starts the broker in place of the printed command. The real kafka-server-stop.sh would
  // stop every broker on this machine, including those of other tests.
  void perform(const std::string& command, int broker) {
    const bool is_for_kafka = command.starts_with(R"("$KAFKA_HOME"/bin/)");
    if (command.contains("/kafka-server-stop.sh")) {
      ASSERT_EQ(cluster_->runs_kafka(broker), is_for_kafka);
      ASSERT_THAT(cluster_->stop_broker(broker), testing::AnyOf(0, 143));
    } else if (command.ends_with(R"(/kafka-server-start.sh -daemon "$CONFIG")")) {
      cluster_->start_in_place(broker, is_for_kafka);
    } else {
      ShellResult result = run(command, broker);
      if (result.output.contains("(stray-directory)")) {
        move_strays_as_advised(broker);
        result = run(command, broker);
      }
      ASSERT_EQ(result.status, 0) << ends_of_logs() << result.output;
      if (command.contains("--wait-for-brokers")) expect_service();
    }
  }

  // Follows the printed steps, which must replace every broker.
  void follow_preflight(bool is_back, const std::string& verdict) {
    const ShellResult report = preflight("broker", is_back ? "--back" : R"(--config "$CONFIG")");
    fmt::print("{}", report.output);
    ASSERT_EQ(report.status, 0);
    ASSERT_THAT(report.output, HasSubstr(verdict));
    EXPECT_THAT(report.output, testing::Not(HasSubstr(kPassword)));
    for (const PrintedStep& step : steps_in(report.output)) {
      if (step.command.empty()) continue;
      SCOPED_TRACE(step.line + "\n" + step.command);
      for (const int broker : step.brokers.empty() ? std::vector{1} : step.brokers)
        ASSERT_NO_FATAL_FAILURE(perform(step.command, broker));
    }
    for (const int id : cluster_->broker_ids()) ASSERT_EQ(cluster_->runs_kafka(id), is_back);
    ASSERT_NO_FATAL_FAILURE(expect_service());
  }

  // Every partition accepts records, the last committed offset is there, and the ACLs apply.
  void expect_service() {
    ASSERT_TRUE(workload_->wait_for_every_partition(kTimeoutMs)) << ends_of_logs();
    ASSERT_NO_FATAL_FAILURE(advance_committed_offset());
    if (has_old_topic_) {
      KafkaProducer producer(cluster_->bootstrap(), keys_of("broker"));
      producer.send(kOldTopic, 0, *old_values_.insert(std::to_string(committed_)).first);
      producer.flush_all_delivered(kTimeoutMs);
      ASSERT_TRUE(eventually(kTimeoutMs, [&] { return znodes_->all_in_sync(kOldTopic); }));
    }
    std::set<bool> kinds;
    for (const int id : cluster_->broker_ids()) {
      kinds.insert(cluster_->runs_kafka(id));
      if (!is_secure_) continue;
      EXPECT_EQ(metadata_error(cluster_->address(id), certificates_,
                               {kMechanism, "guest", kPassword}, kTopic),
                ErrorCode::TOPIC_AUTHORIZATION_FAILED);
    }
    if (kinds.size() == 2)
      mixed_controllers_.insert(cluster_->runs_kafka(znodes_->controller()) ? "Kafka" : "Quokka");
  }

  void advance_committed_offset() {
    const auto consumer = make_group_consumer(cluster_->bootstrap(), kGroup, keys_of("app"));
    const std::unique_ptr<RdKafka::TopicPartition> partition(
        RdKafka::TopicPartition::create(kTopic, 0));
    std::vector<RdKafka::TopicPartition*> partitions = {partition.get()};
    ASSERT_TRUE(eventually(kTimeoutMs, [&] {
      return consumer->committed(partitions, 5000) == RdKafka::ERR_NO_ERROR &&
             partition->err() == RdKafka::ERR_NO_ERROR;
    }));
    EXPECT_EQ(partition->offset(), committed_);
    committed_ = std::max<int64_t>(committed_, 0) + 1;
    ASSERT_TRUE(eventually(kTimeoutMs, [&] {
      partition->set_offset(committed_);
      return consumer->commitSync(partitions) == RdKafka::ERR_NO_ERROR;
    }));
    consumer->close();
  }

  std::string ends_of_logs() const {
    std::string text;
    for (const int id : cluster_->broker_ids()) {
      text += fmt::format("\nBroker {}:\n{}", id, cluster_->broker(id).last_lines());
      // After a failed start, Kafka's log ends with its shutdown, and not with the cause.
      const std::string log = cluster_->broker(id).output();
      if (const size_t at = log.rfind("Fatal error during"); at != std::string::npos)
        text.insert(0, log.substr(at, 3000));
    }
    return text;
  }

  // Duplicates are allowed for the reason that MixedFixture::expect_kept gives.
  void expect_no_record_lost() {
    History history = workload_->stop();
    if (has_old_topic_) {
      std::set<std::string> values;
      for (const KafkaRecord& record :
           records_of(cluster_->bootstrap(), kOldTopic, 1, RdKafka::Topic::OFFSET_BEGINNING,
                      keys_of("broker")))
        values.insert(record.value.value_or(""));
      EXPECT_EQ(values, old_values_);
    }
    cluster_->kill_all_brokers();
    for (const int id : cluster_->broker_ids())
      for (ReplicaLog& log : read_replica_logs(id, cluster_->data_directory(id), kTopic))
        history.replicas.push_back(std::move(log));
    const Findings findings = check_history(history);
    for (const Anomaly anomaly : all_anomalies) {
      if (anomaly == Anomaly::duplicate || anomaly == Anomaly::reordered) continue;
      EXPECT_EQ(findings.count(anomaly), 0) << name(anomaly) << '\n' << findings.str();
    }
    fmt::print("> {} records acknowledged, {} lost, {} sent twice\n",
               workload_->acknowledgements().count(), findings.count(Anomaly::lost),
               findings.count(Anomaly::duplicate));
  }

  void take_over_live_and_go_back(const std::string& release) {
    secure();
    ASSERT_NO_FATAL_FAILURE(start_kafka_under_load(3));
    if (has_old_topic_) {
      ASSERT_NO_FATAL_FAILURE(raise_record_format_as_advised());
    }
    const ShellResult denied = preflight("app", "");
    EXPECT_EQ(denied.status, 2) << denied.output;
    EXPECT_THAT(denied.output, HasSubstr("a user that has DescribeConfigs on the cluster"));
    EXPECT_THAT(denied.output, HasSubstr("a user that has Describe on the cluster"));
    EXPECT_THAT(preflight("guest", "").output, HasSubstr("topic orders (not-checked)"));
    ASSERT_NO_FATAL_FAILURE(
        follow_preflight(false, "The take-over will work, one broker at a time."));
    ASSERT_NO_FATAL_FAILURE(follow_preflight(
        true, "The way back to Kafka " + release + " will work, one broker at a time."));
    EXPECT_THAT(mixed_controllers_, testing::ElementsAre("Kafka", "Quokka"));
    expect_no_record_lost();
  }

  const Certificates certificates_;
  ClusterOptions options_;
  bool is_secure_ = false;
  bool has_old_topic_ = false;        // a topic in record format 1, which only Kafka 2 writes
  std::set<std::string> old_values_;  // the records of that topic
  std::unique_ptr<LocalCluster> cluster_;
  std::unique_ptr<ClusterZnodes> znodes_;
  std::unique_ptr<Workload> workload_;
  int64_t committed_ = RdKafka::Topic::OFFSET_INVALID;
  std::set<std::string> mixed_controllers_;  // the kinds that have controlled a mixed cluster
};

TEST_F(TakeOverTest, Kafka39LiveAndBack) { take_over_live_and_go_back("3.9"); }

TEST_F(TakeOverTest, Kafka28LiveAndBack) {
  options_.kafka_tree += "-2.8.2";
  has_old_topic_ = true;
  take_over_live_and_go_back("2.8");
}

TEST_F(TakeOverTest, Kafka25OfflineAndBack) {
  options_.kafka_tree += "-2.5.1";
  has_old_topic_ = true;
  ASSERT_NO_FATAL_FAILURE(start_kafka_under_load(2));
  ASSERT_NO_FATAL_FAILURE(
      follow_preflight(false, "The take-over will work, with all brokers stopped."));
  ASSERT_NO_FATAL_FAILURE(
      follow_preflight(true, "The way back to Kafka 2.5 will work, with all brokers stopped."));
  expect_no_record_lost();
}

}  // namespace
}  // namespace quokka::take_over_test
