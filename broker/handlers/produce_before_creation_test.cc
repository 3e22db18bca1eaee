// An idempotent producer whose first batch arrives before the broker has the partition.
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "broker/handlers/testing/one_batch_request.h"
#include "broker/replica/append_queue.h"

namespace quokka {
namespace {

class ProduceBeforeCreation : public testing::Test {
 protected:
  void SetUp() override {
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), Properties{});
    broker_->broker_epoch = cluster_.epoch(1).value;
  }

  void lead(TopicId topic) {
    ReplicaTable::RoleChange change;
    change.topic_id = topic;
    change.partition = {"orders", PartitionIndex(0)};
    change.role.leader = BrokerId(1);
    change.role.leader_epoch = LeaderEpoch(0);
    change.role.isr = change.role.replicas = {BrokerId(1)};
    ASSERT_EQ(broker_->replicas->become({change}), std::vector{ErrorCode::NONE});
  }

  ErrorCode produce(int32_t sequence, int64_t producer = 7) {
    BatchFields fields;
    fields.producer_id = ProducerId(producer);
    fields.producer_epoch = ProducerEpoch(0);
    fields.base_sequence = sequence;
    const OneBatchRequest sent("orders", -1, OneBatchRequest::one_record(fields));
    CallUnderTest call(cluster_.loop, sent.request, 9);
    call.outcome().connection = connection_;
    handle_produce(*broker_->services, call.take());
    cluster_.loop.run_ready();
    if (call.outcome().closed) return ErrorCode::NETWORK_EXCEPTION;
    return call.answer<ProduceResponse>()->response.responses[0].partition_responses[0].error_code;
  }

  void expect_that_the_second_batch_waits() {
    EXPECT_EQ(produce(1), ErrorCode::NOT_LEADER_OR_FOLLOWER);
    EXPECT_EQ(produce(1, 8), ErrorCode::NONE) << "no batch of this producer was rejected";
    EXPECT_EQ(produce(0), ErrorCode::NONE);
    EXPECT_EQ(produce(1), ErrorCode::NONE);
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
  std::shared_ptr<ConnectionForTest> connection_ = std::make_shared<ConnectionForTest>();
};

TEST_F(ProduceBeforeCreation, TheSecondBatchWaitsIfTheTopicWasUnknown) {
  ASSERT_EQ(produce(0), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  lead(broker_->create_topic("orders", 1));
  expect_that_the_second_batch_waits();
}

TEST_F(ProduceBeforeCreation, TheSecondBatchWaitsIfTheReplicaWasMissing) {
  const TopicId topic = broker_->create_topic("orders", 1);
  ASSERT_EQ(produce(0), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  lead(topic);
  expect_that_the_second_batch_waits();
}

TEST_F(ProduceBeforeCreation, TheConnectionIsClosedIfTheRejectionCannotBeRemembered) {
  EarlyBatches& early = AppendQueue::in(connection_->append_queue, cluster_.loop).early_batches();
  int32_t partition = 0;
  while (early.remember("other", PartitionIndex(partition), {}, cluster_.loop.now())) ++partition;
  EXPECT_EQ(produce(0), ErrorCode::NETWORK_EXCEPTION);
}

}  // namespace
}  // namespace quokka
