// Tests the listeners that brokers use among themselves: the control plane listener, rolling
// changes, and the rejection of inter-broker requests on listeners for clients.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/cluster/local_cluster.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/stop_replica.h"

namespace quokka::inter_broker_listeners_test {
namespace {

std::string loopback(int port) { return "127.0.0.1:" + std::to_string(port); }

// Sends a request as a client that has a replica fetcher's client id. NETWORK_EXCEPTION means that
// the broker closed the connection.
template <class Response, class Request>
ErrorCode outcome_of(const std::string& address, const Request& request) {
  BlockingClientSettings settings{.servers = *parse_servers(address)};
  settings.client_id = "broker-2-fetcher-0";
  BlockingClient client(settings, [](const std::string&) {});
  const auto answer =
      client.any_broker().value()->template call<Response>(request, Duration::seconds(60));
  return answer ? answer->message.error_code : answer.code();
}

void expect_rejection(const std::string& address) {
  FetchRequest fetch;
  fetch.replica_state.replica_id = BrokerId(2);
  EXPECT_EQ(outcome_of<FetchResponse>(address, fetch), ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  EXPECT_EQ(outcome_of<StopReplicaResponse>(address, StopReplicaRequest()),
            ErrorCode::NETWORK_EXCEPTION);
}

// Restarts a broker with these configs, and checks that it replicates again.
void restart_with(LocalCluster& cluster, int id, const BrokerKeys& keys) {
  ClusterZnodes znodes(cluster.zookeeper_connect());
  EXPECT_EQ(cluster.stop_broker(id), 0);
  EXPECT_EQ(cluster.broker(id).output().find("Controlled shutdown failed"), std::string::npos);
  cluster.start_broker(id, keys);
  cluster.wait_until_ready(id);
  ASSERT_TRUE(eventually(60'000, [&] { return znodes.all_in_sync("t"); }))
      << cluster.broker(id).last_lines();
  EXPECT_EQ(produce(cluster.bootstrap(), {{"enable.idempotence", "true"}}, "t"),
            RdKafka::ERR_NO_ERROR);
}

TEST(InterBrokerListeners, PlainListenersChangeBrokerByBrokerAndRejectClients) {
  const std::map<int, int> old_ports{{1, free_port()}, {2, free_port()}};
  ClusterOptions options{.brokers = 2};
  options.keys_of = [&](int id, int port) {
    return BrokerKeys{
        {"listeners", "CLIENTS://" + loopback(port) + ",OLD://" + loopback(old_ports.at(id)) +
                          ",NEW://127.0.0.1:0,CONTROL://127.0.0.1:0"},
        {"listener.security.protocol.map",
         "CLIENTS:PLAINTEXT,OLD:PLAINTEXT,NEW:PLAINTEXT,CONTROL:PLAINTEXT"},
        {"inter.broker.listener.name", "OLD"}};
  };
  LocalCluster cluster(options);
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", 2, 2, {{"min.insync.replicas", "2"}});
  // The controller goes first, so that each broker gets a controller with other configs.
  const int first = ClusterZnodes(cluster.zookeeper_connect()).controller();
  for (const int id : {first, 3 - first}) {
    restart_with(
        cluster, id,
        {{"inter.broker.listener.name", "NEW"}, {"control.plane.listener.name", "CONTROL"}});
    expect_rejection(cluster.address(1));
  }
  expect_rejection(loopback(old_ports.at(1)));
}

// Only the user of the control plane listener has ClusterAction.
TEST(InterBrokerListeners, TheControlPlaneUsesItsOwnTlsAndSaslConfigs) {
  const Certificates certificates;
  ClusterOptions options{.brokers = 2};
  options.keys_of = [&](int, int port) {
    return BrokerKeys{
        {"listeners", "PLAINTEXT://" + loopback(port) + ",CONTROL://127.0.0.1:0"},
        {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROL:SASL_SSL"},
        {"control.plane.listener.name", "CONTROL"},
        {"sasl.enabled.mechanisms", "PLAIN"},
        {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
        {"listener.name.control.plain.sasl.jaas.config",
         "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"control\" "
         "password=\"secret\" user_control=\"secret\";"},
        {"listener.name.control.ssl.keystore.location", certificates.broker()},
        {"listener.name.control.ssl.truststore.location", certificates.authority()},
        {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
        {"allow.everyone.if.no.acl.found", "true"},
        {"super.users", "User:control"}};
  };
  LocalCluster cluster(options);
  // Once the cluster has an ACL, User:ANONYMOUS of the inter-broker listener lacks ClusterAction.
  BlockingClient admin({.servers = *parse_servers(cluster.bootstrap())}, [](const std::string&) {});
  allow(admin, "User:other", ResourceType::cluster, "kafka-cluster", Operation::describe);
  for (const int id : cluster.broker_ids())
    ASSERT_TRUE(eventually(60'000, [&] {
      return outcome_of<StopReplicaResponse>(cluster.address(id), StopReplicaRequest()) ==
             ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    }));

  // LeaderAndIsr goes from the controller to the brokers, and AllocateProducerIds the other way.
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", 2, 1);
  KafkaProducer producer(cluster.bootstrap(), {{"enable.idempotence", "true"}});
  for (const int32_t partition : {0, 1}) producer.send("t", partition, "a record");
  producer.flush_all_delivered();
}

}  // namespace
}  // namespace quokka::inter_broker_listeners_test
