// The configs that the entry point derives and the starts that it rejects, without a real broker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/installations/installation.h"

namespace quokka {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

void install_stand_in(Installation& container) {
  container.lay_out_image();
  container.copy("integration-tests/installations/print-configs.sh",
                 "/usr/local/bin/quokka-broker");
}

class EntryPointTest : public testing::Test {
 protected:
  void SetUp() override { install_stand_in(container); }

  std::string output(const std::string& variables, int status,
                     const std::vector<std::string>& command = {"container-start.sh"}) {
    container.start("KAFKA_QUOKKA_HEALTH_PORT=-1\n" + variables, command);
    EXPECT_EQ(container.process().wait(LocalCluster::ready_timeout_ms), status)
        << container.process().output();
    return container.process().output();
  }
  std::string configs(const std::string& variables) { return output(variables, 0); }
  std::string rejection(const std::string& variables) { return output(variables, 1); }
  auto has(const std::string& line) const {
    return HasSubstr("\n" + container.expand(line) + "\n");
  }
  void leave_data(const std::string& directory, int id) const {
    container.write(directory + "/meta.properties", "version=0\nbroker.id=" + std::to_string(id));
  }

  Installation container;
};

TEST_F(EntryPointTest, NamesOptionsAndCommandsOfEarlierReleasesWork) {
  EXPECT_THAT(output("KAFKA_HEAP_OPTS=-Xmx1G\nKAFKA_A__B___C=d\\e f\nKAFKA_BROKER_ID=2", 0,
                     {"container-start.sh", "--override", "broker.id=3"}),
              AllOf(has("a_b-c=d\\e f"), has("log.dirs=@ROOT@/var/lib/quokka"), has("broker.id=3"),
                    Not(has("broker.id=2")), Not(HasSubstr("heap"))));
  EXPECT_EQ(output("", 0, {"container-start.sh", "echo", "a tool"}), "a tool\n");
  container.write("/opt/quokka/config/server.properties", "log.dirs=/tmp/never-used\n");
  EXPECT_THAT(configs(""), AllOf(HasSubstr("/opt/quokka/config/server.properties"),
                                 has("log.dirs=@ROOT@/var/lib/quokka")));
}

TEST_F(EntryPointTest, ListenersAreDerivedExceptForBitnamiAndTheVolumeOfAnEarlierRelease) {
  const std::string advertised = "ADVERTISED_LISTENERS=PLAINTEXT://host:19092";
  EXPECT_THAT(configs("KAFKA_CFG_" + advertised), Not(HasSubstr("\nlisteners=")));
  leave_data("/var/lib/quokka", 1001);
  EXPECT_THAT(configs("KAFKA_" + advertised), has("listeners=PLAINTEXT://0.0.0.0:19092"));
  std::filesystem::remove(container.expand("@ROOT@/var/lib/quokka/.derives-listeners"));
  EXPECT_THAT(configs("KAFKA_" + advertised), Not(HasSubstr("\nlisteners=")));
  EXPECT_THAT(
      configs("ALLOW_PLAINTEXT_LISTENER=yes\nKAFKA_ADVERTISED_LISTENERS=A://[::1]:1,B://b:2"),
      has("listeners=A://:1,B://0.0.0.0:2"));
  EXPECT_THAT(configs("HOSTNAME_COMMAND=echo host\nKAFKA_ADVERTISED_PORT=32768"),
              AllOf(has("listeners=PLAINTEXT://:9092"),
                    has("advertised.listeners=PLAINTEXT://host:32768")));
}

TEST_F(EntryPointTest, SecurityVariablesThatAreNotUnderstoodAreAllListedWithoutTheirValues) {
  const std::string variables = R"(
      KAFKA_SSL_CLIENT_AUTHENTICATION=hush
      KAFKA_LISTENER_NAME_TYPO_SSL_CLIENT_AUTH=hush
      KAFKA_CFG_SASL-USERS=hush
  )";
  EXPECT_THAT(rejection(variables),
              AllOf(HasSubstr("KAFKA_SSL_CLIENT_AUTHENTICATION"), HasSubstr("_NAME_TYPO_"),
                    HasSubstr("KAFKA_CFG_SASL-USERS"), Not(HasSubstr("hush"))));
  EXPECT_THAT(configs("KAFKA_ADMIN_PASSWORD=hush\nQUOKKA_IGNORED_VARIABLES=A,KAFKA_ADMIN_PASSWORD"),
              Not(HasSubstr("hush")));
}

TEST_F(EntryPointTest, IncompleteSecurityAndKraftAreRejected) {
  EXPECT_THAT(rejection("KAFKA_CFG_LISTENERS=SASL_SSL://:9092"),
              AllOf(HasSubstr("kafka.keystore.jks"), HasSubstr("KAFKA_INTER_BROKER_PASSWORD")));
  EXPECT_THAT(rejection("KAFKA_CFG_LISTENERS=PLAINTEXT://:1,SASL_PLAINTEXT://:2"),
              HasSubstr("no default password"));
  EXPECT_THAT(rejection("KAFKA_LISTENERS=SSL://:1\nKAFKA_SSL_KEY_CREDENTIALS=missing"),
              HasSubstr("/etc/kafka/secrets/missing"));
  EXPECT_THAT(rejection("ALLOW_PLAINTEXT_LISTENER=no"), HasSubstr("no listener uses TLS or SASL"));
  EXPECT_THAT(rejection("KAFKA_ZOOKEEPER_PROTOCOL=TLS"), HasSubstr("SASL_SSL"));
  EXPECT_THAT(rejection("BROKER_ID_COMMAND=false"), HasSubstr("BROKER_ID_COMMAND"));
  EXPECT_THAT(rejection("KAFKA_CFG_PROCESS_ROLES=broker,controller"), HasSubstr("for KRaft"));
  container.write("/var/lib/kafka/data/meta.properties", "version=1\nnode.id=1\n");
  EXPECT_THAT(rejection(""), HasSubstr("data of a KRaft cluster"));
}

TEST_F(EntryPointTest, BitnamisMountedFileReplacesTheVariables) {
  container.write("/bitnami/kafka/config/server.properties", "num.partitions=2\r\n");
  EXPECT_THAT(configs("KAFKA_CFG_NUM_PARTITIONS=3"),
              HasSubstr("Ignoring KAFKA_CFG_NUM_PARTITIONS"));
  EXPECT_THAT(rejection("KAFKA_CFG_SSL_CLIENT_AUTH=required"), HasSubstr("differs from"));
}

TEST_F(EntryPointTest, BitnamisZookeeperVariablesBecomeALoginAndTls) {
  container.write("/bitnami/kafka/config/certs/zookeeper.truststore.jks", "");
  EXPECT_THAT(configs(R"(KAFKA_ZOOKEEPER_PROTOCOL=SASL_SSL
                         KAFKA_ZOOKEEPER_USER=kafka
                         KAFKA_ZOOKEEPER_PASSWORD=hush)"),
              AllOf(has("zookeeper.ssl.client.enable=true"), Not(HasSubstr("hush")),
                    HasSubstr("/config/certs/zookeeper.truststore.jks\n")));
  const std::filesystem::directory_iterator jaas(container.expand("@ROOT@/dev/shm"));
  EXPECT_THAT(text_of_file_at(jaas->path()), HasSubstr(R"(username="kafka" password="hush";)"));
  EXPECT_EQ(jaas->status().permissions(),
            std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
}

TEST_F(EntryPointTest, NewDataGoesToTheVolumeThatTheUserMounted) {
  const std::string anonymous = "9 1 8:1 /volumes/" + std::string(64, 'a') + "/_data ";
  container.write("/proc/self/mountinfo",
                  "1 0 0:9 / / rw\n" + anonymous + "/var/lib/quokka rw\n" + anonymous +
                      "/kafka rw\n9 1 8:1 /volumes/named/_data /var/lib/kafka/data rw\n");
  EXPECT_THAT(configs(""), has("log.dirs=@ROOT@/var/lib/kafka/data"));
}

TEST_F(EntryPointTest, ExistingDataIsFoundAndNeverGuessedAt) {
  leave_data("/kafka/kafka-logs-a", 1);
  leave_data("/kafka/kafka-logs-b", 2);
  EXPECT_THAT(rejection(""), AllOf(HasSubstr("kafka-logs-a"), HasSubstr("KAFKA_LOG_DIRS")));
  EXPECT_THAT(configs("KAFKA_BROKER_ID=2"), has("log.dirs=@ROOT@/kafka/kafka-logs-b"));
  EXPECT_THAT(configs("HOSTNAME=a"), has("log.dirs=@ROOT@/kafka/kafka-logs-a"));
  std::filesystem::remove_all(container.expand("@ROOT@/kafka"));
  for (const std::string directory :
       {"/var/lib/quokka", "/var/lib/kafka/data", "/bitnami/kafka/data", "/tmp/kafka-logs"}) {
    leave_data(directory, 5);
    EXPECT_THAT(configs("KAFKA_BROKER_ID_GENERATION_ENABLE=false"),
                AllOf(has("log.dirs=@ROOT@" + directory), has("broker.id=5")));
    std::filesystem::remove_all(container.expand("@ROOT@" + directory));
  }
}

TEST_F(EntryPointTest, AVolumeOfAnotherUserIsReportedWithItsOwner) {
  leave_data("/bitnami/kafka/data", 1);
  ASSERT_EQ(container.run("", {"chmod", "555", "@ROOT@/bitnami/kafka/data"}), 0);
  std::vector<std::string> command = {"container-start.sh"};
  // Without these capabilities, permissions apply to root too.
  if (::geteuid() == 0)
    command = {"setpriv", "--bounding-set=-dac_override", "--inh-caps=-all", "container-start.sh"};
  EXPECT_THAT(output("", 1, command), HasSubstr("user: \"" + std::to_string(::geteuid()) + ":"));
  ASSERT_EQ(container.run("", {"chmod", "755", "@ROOT@/bitnami/kafka/data"}), 0);
}

TEST_F(EntryPointTest, ContainersOnOneNetworkGetDifferentHealthPorts) {
  std::array<Installation, 3> containers;
  for (Installation& each : containers) install_stand_in(each);
  for (Installation& each : containers) each.start("STAND_IN_STAYS=1", {"container-start.sh"});
  std::set<std::string> ports;
  for (Installation& each : containers) {
    const std::string line = "\nquokka.health.port=";
    std::string text;
    ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms, [&] {
      text = each.process().output();
      return text.find(line) != std::string::npos;
    }));
    ports.insert(text.substr(text.find(line) + line.size()));
  }
  EXPECT_EQ(ports.size(), containers.size());
}

}  // namespace
}  // namespace quokka
