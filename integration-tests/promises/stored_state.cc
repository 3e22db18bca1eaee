#include "integration-tests/promises/stored_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/promises/stored_cluster.h"
#include "protocol/base/text_parts.h"
#include "protocol/client/blocking_client.h"

namespace quokka {
namespace {

class StoredState {
 public:
  StoredState(std::string fixture, const LocalCluster& cluster, int sasl_port)
      : fixture_(std::move(fixture)), cluster_(cluster), sasl_port_(sasl_port) {}

  void expect_same_descriptions() const;
  void expect_credentials_and_acls() const;
  void expect_token() const;
  void expect_size_limit() const;
  void expect_quota(const ClientKeys& client, const std::string& labels) const;
  void expect_move_finishes() const;

 private:
  // Runs a script, given with its options and no quotes, against the plaintext listener.
  std::string run_tool(const std::string& command) const {
    std::istringstream words("scripts/" + command + " --bootstrap-server " + cluster_.bootstrap());
    return output_of({std::istream_iterator<std::string>(words), {}});
  }
  std::string sasl_address() const { return "127.0.0.1:" + std::to_string(sasl_port_); }

  // The result of authenticating and describing the topic.
  ErrorCode describe_as(const SaslLogin& login, const std::string& topic) const {
    BlockingClientSettings settings{.servers = *parse_servers(sasl_address())};
    settings.login = login;
    BlockingClient client(std::move(settings), [](const std::string&) {});
    const auto answer = client.metadata(std::vector{topic}, false);
    return answer ? answer->message.topics[0].error_code : answer.code();
  }

  const std::string fixture_;
  const LocalCluster& cluster_;
  const int sasl_port_;
};

void StoredState::expect_same_descriptions() const {
  const std::string stored = text_of_file(fixture_ + "/described.txt");
  std::string described;
  std::string_view rest = stored;
  while (const auto line = next_line(rest))
    if (line->starts_with("$ "))
      described.append(*line).append("\n").append(run_tool(std::string(line->substr(2))));
  EXPECT_EQ(described, stored);
  if (fixture_format(fixture_) < 3) return;
  EXPECT_THAT(run_tool("quokka.sh balance --status"), testing::HasSubstr("The balancer is paused"));
}

void StoredState::expect_credentials_and_acls() const {
  const SaslLogin alice{"SCRAM-SHA-256", "alice", "of-alice"},
      bob{"SCRAM-SHA-512", "bob", "of-bob"};
  EXPECT_EQ(describe_as(alice, "codecs"), ErrorCode::NONE);
  EXPECT_EQ(describe_as(alice, "segments"), ErrorCode::NONE) << "a prefixed ACL allows it";
  EXPECT_EQ(describe_as(alice, "compacted"), ErrorCode::TOPIC_AUTHORIZATION_FAILED)
      << "the ACL is for another host";
  EXPECT_EQ(describe_as(alice, "lines"), ErrorCode::TOPIC_AUTHORIZATION_FAILED)
      << "an ACL denies it";
  EXPECT_EQ(describe_as(bob, "lines"), ErrorCode::NONE) << "an ACL allows it to all users";
  EXPECT_EQ(describe_as(bob, "codecs"), ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  EXPECT_EQ(describe_as({"SCRAM-SHA-256", "alice", "of-bob"}, "codecs"),
            ErrorCode::SASL_AUTHENTICATION_FAILED);
  // The encrypted JAAS config in ZooKeeper replaces the one in the file.
  EXPECT_EQ(describe_as({"PLAIN", "carol", "of-zookeeper"}, "lines"), ErrorCode::NONE);
  EXPECT_EQ(describe_as({"PLAIN", "carol", "of-the-file"}, "lines"),
            ErrorCode::SASL_AUTHENTICATION_FAILED);
}

void StoredState::expect_token() const {
  SaslLogin token{"SCRAM-SHA-512", "", "", true};
  std::ifstream(fixture_ + "/token.txt") >> token.user >> token.password;
  EXPECT_EQ(describe_as(token, "codecs"), ErrorCode::NONE);
  EXPECT_EQ(describe_as(token, "lines"), ErrorCode::TOPIC_AUTHORIZATION_FAILED)
      << "the ACLs of its owner apply";

  const std::string renewer = cluster_.directory() + "/bob.properties";
  std::ofstream(renewer)
      << "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config="
         "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"bob\" "
         "password=\"of-bob\";\n";
  EXPECT_THAT(output_of({"scripts/kafka-delegation-tokens.sh", "--bootstrap-server", sasl_address(),
                         "--command-config", renewer, "--describe"}),
              testing::AllOf(testing::HasSubstr(token.user + " " + token.password + " User:alice"),
                             testing::HasSubstr("[User:bob]")));
}

void StoredState::expect_size_limit() const {
  KafkaProducer producer(cluster_.bootstrap());
  producer.send("codecs", 0, std::string(60'000, 'x'));
  EXPECT_EQ(producer.flush().front().error, RdKafka::ERR_MSG_SIZE_TOO_LARGE);
}

void StoredState::expect_quota(const ClientKeys& client, const std::string& labels) const {
  KafkaProducer producer(client.contains("sasl.username") ? sasl_address() : cluster_.bootstrap(),
                         client);
  producer.send("codecs", 0, std::string(40'000, 'x'));
  producer.flush_all_delivered();
  EXPECT_GT(cluster_.metric(1, "kafka_server_Produce_Value{name=\"throttle-time\"," + labels + "}")
                .value_or(0),
            0)
      << labels;
}

void StoredState::expect_move_finishes() const {
  std::filesystem::path from = cluster_.data_directory(1), to = cluster_.data_directory(1) + "-2";
  if (!std::filesystem::exists(from / "segments-0")) std::swap(from, to);
  const std::string lag = R"(kafka_server_ReplicaAlterLogDirsManager_Value{name="MaxLag",)"
                          R"(clientId="ReplicaAlterLogDirs"})";
  ASSERT_GT(cluster_.metric(1, lag).value_or(0), 0) << "the stored throttle holds the move back";

  run_tool(
      "kafka-configs.sh --alter --broker 1 --delete-config "
      "replica.alter.log.dirs.io.max.bytes.per.second");
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    return std::filesystem::exists(to / "segments-0") &&
           !std::filesystem::exists(from / "segments-0");
  }));

  std::vector<std::string> stored, moved;
  std::ifstream records(fixture_ + "/records.tsv");
  for (std::string line; std::getline(records, line);)
    if (line.starts_with("segments\t")) stored.push_back(line);
  for (const KafkaRecord& each : records_of(cluster_.bootstrap(), "segments"))
    moved.push_back("segments\t0\t" + std::to_string(each.offset) + "\t" +
                    std::to_string(each.timestamp_ms) + "\tnull\t" + each.value.value_or("") +
                    "\t");
  EXPECT_EQ(moved, stored);
}

}  // namespace

void expect_stored_state_in_force(const std::string& fixture, const LocalCluster& cluster,
                                  int sasl_port) {
  const StoredState state(fixture, cluster, sasl_port);
  state.expect_same_descriptions();
  state.expect_credentials_and_acls();
  state.expect_token();
  state.expect_size_limit();
  state.expect_quota({{"client.id", "limited/1"}}, R"(user="",client_id="limited%2F1")");
  state.expect_quota({{"security.protocol", "SASL_PLAINTEXT"},
                      {"sasl.mechanism", "SCRAM-SHA-256"},
                      {"sasl.username", "alice"},
                      {"sasl.password", "of-alice"}},
                     R"(user="alice",client_id="")");
  state.expect_move_finishes();
}

}  // namespace quokka
