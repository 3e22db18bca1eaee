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
  EXPECT_THAT(rejection("KAFKA_LISTENERS=SSL://:1\nKAFKA_SSL_KEY_CREDENTIALS=hush"),
              AllOf(HasSubstr("KAFKA_SSL_KEY_CREDENTIALS names in /etc/kafka/secrets"),
                    Not(HasSubstr("hush"))));
  EXPECT_THAT(rejection("KAFKA_CLIENT_PASSWORDS_FILE=hush"), Not(HasSubstr("hush")));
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

TEST_F(EntryPointTest, BitnamisFilesAreFoundWhereItsImageFindsThem) {
  container.write("/bitnami/kafka/conf/server.properties", "num.partitions=4");
  EXPECT_THAT(rejection(""), HasSubstr("conf/server.properties would be ignored"));
  container.write("/opt/bitnami/kafka/conf/server.properties", "num.partitions=2");
  container.write("/opt/bitnami/kafka/conf/kafka_jaas.conf", "");
  EXPECT_THAT(configs("KAFKA_CFG_NUM_PARTITIONS=3"),
              AllOf(HasSubstr("/opt/bitnami/kafka/conf/server.properties --"),
                    HasSubstr("/conf/kafka_jaas.conf\n"), Not(has("num.partitions=3"))));
  container.write("/mine/server.properties", "num.partitions=5");
  EXPECT_THAT(configs("KAFKA_MOUNTED_CONF_DIR=@ROOT@/mine/"),
              HasSubstr("/mine/server.properties --"));
  for (const std::string name : {"KAFKA_MOUNTED_CONF_DIR", "KAFKA_CONF_FILE", "KAFKA_DATADIR"})
    EXPECT_THAT(rejection(name + "=@ROOT@/missing"), HasSubstr(name));
  configs("KAFKA_CERTS_DIR=@ROOT@/opt/bitnami/kafka/config/certs");
  container.write("/options", "-Da=b\n");
  EXPECT_THAT(configs("KAFKA_OPTS_FILE=@ROOT@/options\nJAVA_TOOL_OPTIONS_FILE=@ROOT@/options"),
              HasSubstr("options: -Da=b|-Da=b"));
}

TEST_F(EntryPointTest, ClientCertificatesAreNotGuessedWhereBitnamisReleasesDiffer) {
  container.write("/opt/bitnami/kafka/config/certs/kafka.keystore.jks", "");
  container.write("/opt/bitnami/kafka/config/certs/kafka.truststore.jks", "");
  container.write("/other.jks", "other");
  const std::string named =
      "KAFKA_CFG_LISTENERS=CLIENT://:1\nKAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SSL\n";
  const std::string other = "KAFKA_CFG_LISTENERS=SSL://:1\n";
  for (const std::string& variables :
       {named + "KAFKA_SSL_CLIENT_AUTH=none", named + "KAFKA_CFG_SSL_CLIENT_AUTH=requested", other,
        other + "KAFKA_SSL_CLIENT_AUTH=none",
        other + "KAFKA_CFG_SSL_CLIENT_AUTH=required\nKAFKA_TLS_CLIENT_AUTH=none"})
    EXPECT_THAT(rejection(variables), HasSubstr("KAFKA_TLS_CLIENT_AUTH")) << variables;
  EXPECT_THAT(configs(named), has("ssl.client.auth=required"));
  EXPECT_THAT(configs(named + "KAFKA_TLS_CLIENT_AUTH=none"), has("ssl.client.auth=none"));
  EXPECT_THAT(configs(other + "KAFKA_CFG_SSL_CLIENT_AUTH=none"), has("ssl.client.auth=none"));
  EXPECT_THAT(rejection(named + "KAFKA_CFG_SSL_TRUSTSTORE_LOCATION=@ROOT@/other.jks"),
              HasSubstr("KAFKA_TLS_TRUSTSTORE_FILE"));
}

TEST_F(EntryPointTest, AClientWithTheNameOfTheBrokersUserIsReported) {
  const std::string client = R"(
      KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1
      KAFKA_CFG_SASL_ENABLED_MECHANISMS=PLAIN
      KAFKA_CLIENT_USER=user
      KAFKA_CLIENT_PASSWORD=hush,1
  )";
  for (const char* more :
       {"", "KAFKA_INTER_BROKER_PASSWORD=other",
        "KAFKA_INTER_BROKER_PASSWORD=other\nKAFKA_CFG_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256"})
    EXPECT_THAT(rejection(client + more),
                AllOf(HasSubstr("KAFKA_INTER_BROKER_USER"), Not(HasSubstr("hush"))));
  for (const char* more : {"KAFKA_INTER_BROKER_PASSWORD=hush,1",
                           "KAFKA_INTER_BROKER_PASSWORD=other\nKAFKA_INTER_BROKER_USER=broker"})
    EXPECT_THAT(configs(client + more), HasSubstr(R"("user_user"="hush,1")"));
}

TEST_F(EntryPointTest, AStrayVariableOfBitnamiDoesNotSilentlyChangeTheListeners) {
  const std::string host = "KAFKA_ADVERTISED_HOST_NAME=host\nKAFKA_ADVERTISED_PORT=1\n";
  EXPECT_THAT(configs(host + "KAFKA_CFG_NUM_PARTITIONS=2"),
              has("advertised.listeners=PLAINTEXT://host:1"));
  EXPECT_THAT(configs(host + "KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper"),
              HasSubstr("Ignoring KAFKA_ADVERTISED_HOST_NAME"));
  const std::string stray = "ALLOW_PLAINTEXT_LISTENER=yes\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://";
  EXPECT_THAT(configs(stray + "localhost:29092"), has("listeners=PLAINTEXT://0.0.0.0:29092"));
  EXPECT_THAT(configs(stray + "host:29092"), HasSubstr("set KAFKA_LISTENERS=PLAINTEXT://:29092"));
}

TEST_F(EntryPointTest, AnEmptyAnonymousVolumeInsideAMountedOneNeedsADecision) {
  const std::string parent = "8 1 8:1 /volumes/named/_data /var/lib/kafka rw\n";
  const std::string anonymous =
      "9 8 8:1 /volumes/" + std::string(64, 'a') + "/_data /var/lib/kafka/data rw\n";
  container.write("/proc/self/mountinfo", "1 0 0:9 / / rw\n" + parent + anonymous);
  const auto uses_it = has("log.dirs=@ROOT@/var/lib/kafka/data");
  for (const char* variables : {"", "KAFKA_LOG_DIRS=@ROOT@/tmp/a,@ROOT@/var/lib/kafka/data/"})
    EXPECT_THAT(rejection(variables), AllOf(HasSubstr("KAFKA_LOG_DIRS=/mnt/kafka/data."),
                                            HasSubstr("QUOKKA_NEW_BROKER=yes")));
  EXPECT_THAT(configs("QUOKKA_NEW_BROKER=yes"), uses_it);
  EXPECT_THAT(rejection("QUOKKA_NEW_BROKER=yes"), HasSubstr("an earlier container kept its data"));
  leave_data("/var/lib/kafka/data", 1);
  EXPECT_THAT(configs(""), uses_it);
  std::filesystem::remove(container.expand("@ROOT@/var/lib/kafka/data/meta.properties"));
  container.write("/proc/self/mountinfo", anonymous);
  EXPECT_THAT(configs("KAFKA_LOG_DIRS=@ROOT@/var/lib/kafka/data"), uses_it);
}

TEST_F(EntryPointTest, NamesAndValuesDecideWhatLooksLikeSecurity) {
  configs(R"(KAFKA_ALLOW_AUTO_CREATE_TOPICS=true
             KAFKA_CONFLUENT_SECURITY_EVENT_LOGGER_EXPORTER_KAFKA_TOPIC_REPLICAS=1
             KAFKA_INTER_BROKER_PROTOCOL=PLAINTEXT
             KAFKA_JMX_OPTS=-Dcom.sun.management.jmxremote.ssl=false
             KAFKA_OTHER_OPTS=-Xmx1G)");
  for (const std::string variable :
       {"KAFKA_INTER_BROKER_PROTOCOL=SSL", "KAFKA_JAAS_OPTS=-Da=b", "KAFKA_KRB5_CONF=/a",
        "KAFKA_JAVA_OPTS=-Djava.security.auth.login.config=/a", "KAFKA_STORE=/a.jks"})
    EXPECT_THAT(rejection(variable), HasSubstr(variable.substr(0, variable.find('='))));
}

TEST_F(EntryPointTest, InitScriptsMayExitAndCommandsGiveTheNodeId) {
  container.write("/docker-entrypoint-initdb.d/a.sh", "export KAFKA_NUM_PARTITIONS=2\nexit 0\n");
  container.write("/docker-entrypoint-initdb.d/b.sh", "unset KAFKA_BROKER_RACK\n");
  EXPECT_THAT(configs("KAFKA_BROKER_RACK=a\nKAFKA_NODE_ID_COMMAND=echo 7\nCUSTOM_INIT_SCRIPT=exit"),
              AllOf(has("num.partitions=2"), has("node.id=7"), Not(HasSubstr("broker.rack"))));
  EXPECT_THAT(rejection("CUSTOM_INIT_SCRIPT=exit 3"), HasSubstr("failed with status 3"));
  EXPECT_THAT(rejection("CUSTOM_INIT_SCRIPT=exec true"), HasSubstr("ended with exec"));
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
      return text.contains(line);
    }));
    ports.insert(text.substr(text.find(line) + line.size()));
  }
  EXPECT_EQ(ports.size(), containers.size());
}

}  // namespace
}  // namespace quokka
