// Environments of Compose files for other images, behind the real entry point.
#include <filesystem>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/installations/installations_fixture.h"

namespace quokka {
namespace {

const ClientKeys kPlaintextClient;

TEST_F(InstallationsTest, ConfluentWithOnlyAdvertisedListenersInKubernetes) {
  run_container(R"(
      KAFKA_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://127.0.0.2:@PORT1@, PLAINTEXT_HOST://localhost:@PORT2@
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
      KAFKA_JMX_PORT=9101
      KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE=false
      KAFKA_PORT=tcp://127.0.0.9:9092
      KAFKA_PORT_9092_TCP_ADDR=127.0.0.9
      KAFKA_SSL_SERVICE_HOST=127.0.0.9
      KAFKA_SSL_PORT=tcp://127.0.0.9:9093)",
                {"@ROOT@/etc/confluent/docker/run"});
  expect_bound({"*:@PORT1@", "*:@PORT2@"});
  expect_admitted("@PORT1@", kPlaintextClient, "127.0.0.2:@PORT1@");
  expect_admitted("@PORT2@", kPlaintextClient, "localhost:@PORT2@");
  expect_rejected("@PORT2@", {tls()});
  EXPECT_EQ(machine.run("", {"cub", "kafka-ready", "-b", "127.0.0.1:@PORT1@", "1", "60"}), 0);
  EXPECT_EQ(machine.run("", {"cub", "kafka-ready", "-b", "127.0.0.1:@PORT1@", "2", "1"}), 1);
  EXPECT_EQ(machine.run("", {"cub", "zk-ready", "@ZOOKEEPER@", "60"}), 0);
}

TEST_F(InstallationsTest, ConfluentWithMutualTlsAndCredentialFiles) {
  machine.copy("@STORES@/keystore.jks", "/etc/kafka/secrets/broker.keystore.jks");
  machine.copy("@STORES@/truststore.jks", "/etc/kafka/secrets/broker.truststore.jks");
  machine.write("/etc/kafka/secrets/creds", "store-secret\r\n");
  run_container(R"(
      KAFKA_BROKER_ID=1
      KAFKA_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_ADVERTISED_LISTENERS=SSL://localhost:@PORT1@
      KAFKA_SECURITY_INTER_BROKER_PROTOCOL=SSL
      KAFKA_SSL_KEYSTORE_FILENAME=broker.keystore.jks
      KAFKA_SSL_KEYSTORE_CREDENTIALS=creds
      KAFKA_SSL_KEY_CREDENTIALS=creds
      KAFKA_SSL_TRUSTSTORE_FILENAME=broker.truststore.jks
      KAFKA_SSL_TRUSTSTORE_CREDENTIALS=creds
      KAFKA_SSL_CLIENT_AUTH=required
      KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer
      KAFKA_SUPER_USERS=User:CN=broker,O=Quokka;User:CN=alice,O=Quokka)");
  expect_bound({"*:@PORT1@"});
  expect_admitted("@PORT1@", tls("alice.pem"), "localhost:@PORT1@");
  expect_rejected("@PORT1@", {kPlaintextClient, tls(), tls("stranger/alice.pem")});
  EXPECT_EQ(create_topic("@PORT1@", tls("bob.pem")), RdKafka::ERR_TOPIC_AUTHORIZATION_FAILED);
  EXPECT_EQ(create_topic("@PORT1@", tls("alice.pem")), RdKafka::ERR_NO_ERROR);
}

TEST_F(InstallationsTest, ConfluentWithLoginsInListenerVariables) {
  create_scram_user("bob", "bob-secret");
  run_container(R"(
      KAFKA_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_LISTENERS=BROKER://127.0.0.1:@PORT1@,SASL_HOST://0.0.0.0:@PORT2@
      KAFKA_ADVERTISED_LISTENERS=BROKER://127.0.0.1:@PORT1@,SASL_HOST://localhost:@PORT2@
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,SASL_HOST:SASL_PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME=BROKER
      KAFKA_LISTENER_NAME_SASL__HOST_SASL_ENABLED_MECHANISMS=PLAIN,SCRAM-SHA-512
      KAFKA_LISTENER_NAME_SASL_HOST_PLAIN_SASL_JAAS_CONFIG=)"
                R"(org.apache.kafka.common.security.plain.PlainLoginModule required \ )"
                R"(user_alice="alice-secret";
      KAFKA_LISTENER_NAME_SASL_HOST_SCRAM-SHA-512_SASL_JAAS_CONFIG=)"
                "org.apache.kafka.common.security.scram.ScramLoginModule required;");
  expect_bound({"127.0.0.1:@PORT1@", "*:@PORT2@"});
  expect_admitted("@PORT2@", sasl("PLAIN", "alice", "alice-secret"), "localhost:@PORT2@");
  expect_admitted("@PORT2@", sasl("SCRAM-SHA-512", "bob", "bob-secret"), "localhost:@PORT2@");
  expect_rejected("@PORT2@", {kPlaintextClient, sasl("PLAIN", "alice", "wrong"),
                              sasl("SCRAM-SHA-512", "bob", "wrong")});
}

TEST_F(InstallationsTest, BitnamiWithPlaintextAndAnInitScript) {
  machine.write("/docker-entrypoint-initdb.d/id.sh", "export KAFKA_CFG_BROKER_ID=7\n");
  machine.write("/proc/self/mountinfo", "9 1 8:1 /volumes/kafka_data/_data /bitnami rw\n");
  run_container(R"(
      ALLOW_PLAINTEXT_LISTENER=yes
      KAFKA_ENABLE_KRAFT=no
      KAFKA_CFG_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
      KAFKA_CFG_LISTENERS=INTERNAL://:@PORT1@,EXTERNAL://:@PORT2@
      KAFKA_CFG_ADVERTISED_LISTENERS=INTERNAL://localhost:@PORT1@,EXTERNAL://127.0.0.2:@PORT2@)",
                {"@ROOT@/opt/bitnami/scripts/kafka/entrypoint.sh", "@ROOT@/run.sh"});
  expect_bound({"*:@PORT1@", "*:@PORT2@"});
  expect_admitted("@PORT2@", kPlaintextClient, "127.0.0.2:@PORT2@");
  expect_rejected("@PORT2@", {sasl("PLAIN", "user", "bitnami")});
  EXPECT_NE(text_of_file_at(machine.expand("@ROOT@/bitnami/kafka/data/meta.properties"))
                .find("broker.id=7"),
            std::string::npos);
}

TEST_F(InstallationsTest, BitnamiWithSaslSslAndUserLists) {
  machine.copy("@STORES@/keystore.jks", "/opt/bitnami/kafka/config/certs/kafka.keystore.jks");
  machine.copy("@STORES@/truststore.jks", "/opt/bitnami/kafka/config/certs/kafka.truststore.jks");
  machine.write("/run/secrets/passwords", "alice-secret,b\"o\\b-secret\n");
  run_container(R"(
      KAFKA_CFG_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_CFG_LISTENERS=SASL_SSL://:@PORT1@
      KAFKA_CFG_ADVERTISED_LISTENERS=SASL_SSL://localhost:@PORT1@
      KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512
      KAFKA_CLIENT_USERS=alice,bob
      KAFKA_CLIENT_PASSWORDS_FILE=@ROOT@/run/secrets/passwords
      KAFKA_INTER_BROKER_USER=broker
      KAFKA_INTER_BROKER_PASSWORD=broker-secret
      KAFKA_CERTIFICATE_PASSWORD=store-secret)");
  expect_bound({"*:@PORT1@"});
  for (const char* mechanism : {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    expect_admitted("@PORT1@", sasl_tls(mechanism, "bob", "b\"o\\b-secret"), "localhost:@PORT1@");
    expect_rejected("@PORT1@", {sasl_tls(mechanism, "bob", "alice-secret")});
  }
  expect_rejected("@PORT1@", {kPlaintextClient, tls(), sasl_tls("PLAIN", "user", "bitnami")});
}

TEST_F(InstallationsTest, BitnamiWithPemFilesRequiresClientCertificatesByDefault) {
  machine.copy("@STORES@/broker.crt", "/bitnami/kafka/config/certs/kafka.keystore.pem");
  machine.copy("@STORES@/broker.key", "/bitnami/kafka/config/certs/kafka.keystore.key");
  machine.copy("@STORES@/authority.pem", "/bitnami/kafka/config/certs/kafka.truststore.pem");
  run_container(R"(
      KAFKA_CFG_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=INTERNAL:SSL,CLIENT:SSL
      KAFKA_CFG_LISTENERS=INTERNAL://:@PORT1@,CLIENT://:@PORT2@
      KAFKA_CFG_ADVERTISED_LISTENERS=INTERNAL://localhost:@PORT1@,CLIENT://localhost:@PORT2@
      KAFKA_INTER_BROKER_LISTENER_NAME=INTERNAL
      KAFKA_TLS_TYPE=PEM
      KAFKA_TLS_CLIENT_CLIENT_AUTH=none)");
  expect_bound({"*:@PORT1@", "*:@PORT2@"});
  expect_admitted("@PORT1@", tls("alice.pem"), "localhost:@PORT1@");
  expect_rejected("@PORT1@", {tls(), tls("stranger/alice.pem")});
  expect_admitted("@PORT2@", tls(), "localhost:@PORT2@");
  expect_rejected("@PORT2@", {kPlaintextClient});
}

TEST_F(InstallationsTest, WurstmeisterWithAHostNameAndTopicsKeepsItsDataAndId) {
  const std::string variables = R"(
      KAFKA_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_ADVERTISED_HOST_NAME=127.0.0.2
      KAFKA_PORT=@PORT1@
      KAFKA_CREATE_TOPICS=orders:3:1,users:1:1:compact --config=segment.ms=9000 --config flush.ms=7
  )";
  machine.write("/proc/self/mountinfo", "9 1 8:1 /srv/kafka /kafka rw\n");
  run_container(variables + "HOSTNAME=first", {"@ROOT@/usr/bin/start-kafka.sh"});
  expect_bound({"*:@PORT1@"});
  expect_admitted("@PORT1@", kPlaintextClient, "127.0.0.2:@PORT1@");
  expect_rejected("@PORT1@", {tls()});
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    return std::filesystem::exists(machine.expand("@ROOT@/kafka/kafka-logs-first/users-0"));
  })) << machine.process().last_lines();
  ASSERT_EQ(machine.run("", {"scripts/kafka-topics.sh", "--bootstrap-server", "127.0.0.1:@PORT1@",
                             "--describe", "--topic", "users"}),
            0);
  const std::string description = text_of_file_at(machine.expand("@ROOT@/command.log"));
  for (const char* config : {"cleanup.policy=compact", "segment.ms=9000", "flush.ms=7"})
    EXPECT_NE(description.find(config), std::string::npos) << description;
  KafkaProducer producer(machine.expand("127.0.0.1:@PORT1@"));
  producer.send("orders", 2, "kept");
  producer.flush_all_delivered();
  machine.process().terminate();
  ASSERT_EQ(machine.process().wait(LocalCluster::ready_timeout_ms), 0);

  run_container(variables + "HOSTNAME=second\nKAFKA_CREATE_TOPICS=");
  EXPECT_EQ(records_of(machine.expand("127.0.0.1:@PORT1@"), "orders", 3).size(), 1U);
}

TEST_F(InstallationsTest, WurstmeisterWithCommandsAndAJaasFile) {
  machine.write("/etc/kafka/jaas.conf", R"(KafkaServer {
      org.apache.kafka.common.security.plain.PlainLoginModule required
      username="admin" password="admin-secret"
      user_admin="admin-secret" user_alice="alice-secret";
    };)");
  run_container(R"(
      KAFKA_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      HOSTNAME_COMMAND=echo host 127.0.0.2 | awk '{print $2}'
      PORT_COMMAND=echo @PORT2@
      BROKER_ID_COMMAND=echo kafka-4 | cut -d- -f2
      KAFKA_LISTENERS=INSIDE://:@PORT1@,OUTSIDE://:@PORT2@
      KAFKA_ADVERTISED_LISTENERS=INSIDE://localhost:@PORT1@,)"
                R"(OUTSIDE://_{HOSTNAME_COMMAND}:_{PORT_COMMAND}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=INSIDE:SASL_PLAINTEXT,OUTSIDE:SASL_PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME=INSIDE
      KAFKA_SASL_ENABLED_MECHANISMS=PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN
      KAFKA_CREATE_TOPICS=orders:1:1
      KAFKA_OPTS=-Djava.security.auth.login.config=@ROOT@/etc/kafka/jaas.conf)");
  expect_bound({"*:@PORT1@", "*:@PORT2@"});
  expect_admitted("@PORT2@", sasl("PLAIN", "alice", "alice-secret"), "127.0.0.2:@PORT2@");
  expect_rejected("@PORT2@", {kPlaintextClient, sasl("PLAIN", "alice", "admin-secret")});
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return std::filesystem::exists(machine.expand("@ROOT@/var/lib/quokka/orders-0"));
  })) << machine.process().last_lines();
  EXPECT_NE(
      text_of_file_at(machine.expand("@ROOT@/var/lib/quokka/meta.properties")).find("broker.id=4"),
      std::string::npos);
}

TEST_F(InstallationsTest, ApacheWithAMountedFileAndVariablesOverIt) {
  machine.copy("@STORES@/keystore.p12", "/etc/kafka/secrets/kafka.keystore.p12");
  machine.write("/etc/kafka/secrets/creds", "store-secret");
  machine.write("/mnt/shared/config/server.properties", R"(
      zookeeper.connect=@ZOOKEEPER@
      listeners=PLAINTEXT://127.0.0.1:@PORT1@,SSL://:@PORT2@
      advertised.listeners=PLAINTEXT://127.0.0.1:@PORT1@
      log.dirs=@ROOT@/logs-of-the-file)");
  run_container(R"(
      CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
      KAFKA_NODE_ID=2
      KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://127.0.0.1:@PORT1@,SSL://localhost:@PORT2@
      KAFKA_SSL_KEYSTORE_TYPE=PKCS12
      KAFKA_SSL_KEYSTORE_FILENAME=kafka.keystore.p12
      KAFKA_SSL_KEYSTORE_CREDENTIALS=creds
      KAFKA_SSL_KEY_CREDENTIALS=creds)",
                {"@ROOT@/etc/kafka/docker/run"});
  expect_bound({"127.0.0.1:@PORT1@", "*:@PORT2@"});
  expect_admitted("@PORT2@", tls(), "localhost:@PORT2@");
  expect_rejected("@PORT2@", {kPlaintextClient});
  EXPECT_TRUE(std::filesystem::exists(machine.expand("@ROOT@/logs-of-the-file/meta.properties")));
}

TEST_F(InstallationsTest, TheHealthCheckFollowsTheBroker) {
  run_container(R"(
      KAFKA_ZOOKEEPER_CONNECT=@ZOOKEEPER@
      KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:@PORT1@
      KAFKA_QUOKKA_HEALTH_PORT=@PORT2@)");
  expect_bound({"*:@PORT1@", "*:@PORT2@"});
  const std::vector<std::string> check = {"health-check.sh",
                                          std::to_string(machine.process().pid())};
  ASSERT_TRUE(machine.bound_addresses().contains(machine.expand("*:@PORT2@")));
  EXPECT_TRUE(eventually(client_timeout_ms, [&] { return machine.run("", check) == 0; }));
  machine.process().pause();
  EXPECT_EQ(machine.run("", check), 1);
}

}  // namespace
}  // namespace quokka
