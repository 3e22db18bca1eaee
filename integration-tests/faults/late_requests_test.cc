// A proxy delivers a request after librdkafka or the coordinator has given it up.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/proxy.h"
#include "protocol/messages/end_txn.h"

namespace quokka::late_requests_test {
namespace {

using Values = std::vector<std::string>;

class LateTransactionTest : public testing::Test {
 protected:
  void SetUp() override {
    ClusterOptions options{.brokers = 1,
                           .keys = {{"request.timeout.ms", "2000"},
                                    {"transaction.state.log.num.partitions", "1"},
                                    {"transaction.state.log.replication.factor", "1"},
                                    {"transaction.state.log.min.isr", "1"}}};
    const int port = free_port();
    address_ = "127.0.0.1:" + std::to_string(port);
    options.keys_of = [this, port](int, int broker_port) -> BrokerKeys {
      if (!proxy_) proxy_.emplace(port, broker_port, 1);
      return {{"advertised.listeners", "PLAINTEXT://" + address_}};
    };
    cluster_.emplace(options);
    KafkaAdmin(address_).create_topic_and_wait("ledger", 1, 1);
    client_.emplace(
        address_, "ledger-writer",
        ClientKeys{{"socket.timeout.ms", "2000"},
                   {"retry.backoff.ms", "1000"},
                   // This version keeps its epoch after an abort, so the epoch fences nothing.
                   {"client.software.version", "1.9.2"}});
  }
  void hold(ApiKey api) { proxy_->hold_next(static_cast<int16_t>(api), "ledger"); }
  void await_timeout() {
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return proxy_->was_given_up(); }));
  }
  void release() {
    await_timeout();
    proxy_->release(false);
    ASSERT_TRUE(eventually(client_timeout_ms, [&] { return proxy_->was_handled(); }));
  }
  void begin_with(const std::string& value) {
    client_->begin();
    client_->send("ledger", 0, value);
    client_->flush();
  }
  void expect_committed(const Values& values) {
    EXPECT_EQ(await_committed_values(address_, "ledger", 1, values.size()), values);
  }

  std::string address_;
  std::optional<Proxy> proxy_;
  std::optional<LocalCluster> cluster_;
  std::optional<TransactionalClient> client_;
};

TEST_F(LateTransactionTest, ALateCommitDoesNotPublishTheNextTransaction) {
  hold(ApiKey::END_TXN);
  begin_with("first");
  client_->commit();
  begin_with("aborted");
  release();
  client_->abort();
  begin_with("third");
  client_->commit();
  expect_committed({"first", "third"});
}

TEST_F(LateTransactionTest, ALateMarkerDoesNotAbortTheNextTransaction) {
  hold(ApiKey::WRITE_TXN_MARKERS);
  begin_with("aborted");
  client_->abort();
  begin_with("second");
  release();
  client_->commit();
  expect_committed({"second"});
}

// librdkafka discards the batch, which waits for its retry, and uses its sequence number again.
TEST_F(LateTransactionTest, AnAbortIsNotFatalAfterABatchWasStoredWithoutAResponse) {
  begin_with("aborted");
  hold(ApiKey::PRODUCE);
  client_->send("ledger", 0, "aborted too");
  release();
  client_->abort();
  client_->begin();
  client_->send("ledger", 0, "second");
  if (client_->try_commit() != RdKafka::ERR_NO_ERROR) {
    client_->abort();
    begin_with("second");
    client_->commit();
  }
  expect_committed({"second"});
}

}  // namespace
}  // namespace quokka::late_requests_test
