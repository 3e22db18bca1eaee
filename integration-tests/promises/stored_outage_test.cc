// Tests that the current brokers finish an outage that began under an earlier release. Broker 1
// had stopped first, then broker 2, and broker 3 had crashed. The topics' values count from 0:
//
//   eligible   has 20 records. Broker 1 lacks ten of them, and broker 2 is in the ELR.
//   recreated  has 10 records on broker 1. Broker 3 was the last in the ISR, and has lost its log.
//   mirrored   is a mirror of 10 records. The link authenticates to its source, broker 4.
//   promoted   was such a mirror, and has got 10 more records since its promotion.
#include <gtest/gtest.h>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/promises/stored_cluster.h"

namespace quokka::stored_outage_test {
namespace {

class StoredOutageTest : public testing::TestWithParam<std::string> {
 protected:
  static ClusterOptions options() {
    return {.brokers = 4,
            .keys = {{"password.encoder.secret", "encoder-secret"},
                     {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                     {"super.users", "User:ANONYMOUS;User:link"}}};
  }
  void start_source() {
    cluster->start_broker(4, {{"zookeeper.connect", cluster->zookeeper_connect() + "/source"},
                              {"listeners", "PLAINTEXT://" + cluster->address(4) +
                                                ",SASL_PLAINTEXT://127.0.0.1:11992"},
                              {"sasl.enabled.mechanisms", "PLAIN"},
                              {"listener.name.sasl_plaintext.plain.sasl.jaas.config",
                               "org.apache.kafka.common.security.plain.PlainLoginModule required "
                               "user_link=\"secret\";"}});
  }
  bool gets_leader(const std::string& topic, int broker, int timeout_ms = client_timeout_ms) {
    return eventually_slowly(
        timeout_ms, [&] { return znodes.partition_state(topic, 0)->leader.value == broker; });
  }
  void write(int broker, const std::string& topic, int value) {
    KafkaProducer producer(cluster->address(broker), {{"enable.idempotence", "true"}});
    producer.send(topic, 0, std::to_string(value));
    producer.flush_all_delivered();
  }
  void expect_values(const std::string& topic, size_t count) {
    ASSERT_TRUE(eventually_slowly(client_timeout_ms, [&] { return znodes.all_in_sync(topic); }));
    std::vector<std::string> expected;
    while (expected.size() < count) expected.push_back(std::to_string(expected.size()));
    EXPECT_EQ(await_committed_values(cluster->address(2), topic, 1, count), expected) << topic;
  }

  const std::unique_ptr<LocalCluster> cluster =
      unpack_cluster(GetParam() + "/brokers.tar.gz", options());
  ClusterZnodes znodes{cluster->zookeeper_connect()};
};

TEST_P(StoredOutageTest, TheCompleteReplicasLeadAndTheLinkGoesOn) {
  cluster->start_broker(2);
  ASSERT_TRUE(gets_leader("eligible", 2)) << "an intact member of the ELR needs no other replica";
  cluster->start_broker(3);
  cluster->wait_until_ready(3);
  EXPECT_FALSE(gets_leader("recreated", 3, 7000)) << "an unmarked log would lead after 5 seconds";
  cluster->start_broker(1);
  start_source();
  expect_values("eligible", 20);
  expect_values("recreated", 10);

  write(4, "mirrored", 10);
  expect_values("mirrored", 11);
  EXPECT_NE(produce(cluster->address(2), {}, "mirrored"), RdKafka::ERR_NO_ERROR);
  write(2, "promoted", 20);
  expect_values("promoted", 21);
}

TEST_P(StoredOutageTest, APromotionOutlastsAnOlderStateOfTheLink) {
  znodes.write("/cluster/quokka_links/standby",
               text_of_file(GetParam() + "/link-before-promotion.json"));
  for (const int id : {1, 2, 3}) cluster->start_broker(id);
  expect_values("promoted", 20);
  write(2, "promoted", 20);
  expect_values("promoted", 21);
}

INSTANTIATE_TEST_SUITE_P(Releases, StoredOutageTest,
                         testing::ValuesIn(stored_clusters("brokers.tar.gz")));

}  // namespace
}  // namespace quokka::stored_outage_test
