// A leader cannot verify the first batch of a transaction, but can verify the batch behind it.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/proxy.h"
#include "integration-tests/faults/reassignment.h"
#include "protocol/messages/add_partitions_to_txn.h"

namespace quokka::failed_verification_test {
namespace {

TEST(FailedVerificationTest, ATransactionWithSeveralBatchesInFlightCommits) {
  constexpr int kCoordinator = 1;
  constexpr int kLeader = 2;
  std::optional<Proxy> proxy;
  ClusterOptions options{.brokers = 2,
                         .keys = {{"request.timeout.ms", "2000"},
                                  {"transaction.state.log.num.partitions", "1"},
                                  {"transaction.state.log.replication.factor", "2"},
                                  {"transaction.state.log.min.isr", "1"}}};
  const int port = free_port();
  options.keys_of = [&](int id, int broker_port) -> BrokerKeys {
    if (id != kCoordinator) return {};
    if (!proxy) proxy.emplace(port, broker_port, 1);
    return {{"advertised.listeners", "PLAINTEXT://127.0.0.1:" + std::to_string(port)}};
  };
  LocalCluster cluster(options);
  const std::string bootstrap = cluster.address(kLeader);
  // The partition must keep its first leader. A later leader returns a retriable error for any gap
  // in the sequence numbers, whether or not it remembers the failed verification.
  KafkaAdmin(bootstrap).create_topic_and_wait("ledger", 2, 1);
  ClusterZnodes znodes(cluster.zookeeper_connect());
  const int32_t partition = replicas_of(znodes, "ledger").at(0).front() == kLeader ? 0 : 1;
  TransactionalClient producer(bootstrap, "writer", {{"batch.num.messages", "1"}});
  ASSERT_TRUE(move_leader(znodes, bootstrap, {"__transaction_state", PartitionIndex(0)},
                          {kCoordinator, kLeader}, client_timeout_ms));

  // The leader's first request to the coordinator times out, and its second one succeeds. It sends
  // none until it has learned that the coordinator has moved, so the transaction is repeated.
  proxy->hold_next(static_cast<int16_t>(ApiKey::ADD_PARTITIONS_TO_TXN), "txn-verification");
  std::vector<std::string> values;
  ASSERT_TRUE(eventually(client_timeout_ms, [&] {
    producer.begin();
    for (int batch = 0; batch < 3; ++batch) {
      values.push_back(std::to_string(values.size()));
      producer.send("ledger", partition, values.back());
    }
    producer.commit();
    return proxy->was_given_up();
  }));
  EXPECT_EQ(await_committed_values(bootstrap, "ledger", 2, values.size()), values);
}

}  // namespace
}  // namespace quokka::failed_verification_test
