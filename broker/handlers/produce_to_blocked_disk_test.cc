// A produce request whose batch waits for a blocked disk while the leader changes.
#include <gtest/gtest.h>

#include "broker/disk/testing/holding_loop.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "broker/handlers/testing/one_batch_request.h"
#include "broker/replica/append_queue.h"

namespace quokka {
namespace {

class ProduceToBlockedDisk : public ::testing::Test {
 protected:
  void SetUp() override {
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), Properties{});
    broker_->broker_epoch = cluster_.epoch(1).value;
    topic_ = broker_->create_topic("orders", 1);
    elect(BrokerId(1), 0);
    loop_.block(replica()->log()->health().get());
  }
  PartitionPtr replica() const { return broker_->replicas->find("orders", PartitionIndex(0)); }
  void elect(BrokerId leader, int32_t epoch) {
    ReplicaTable::RoleChange change;
    change.topic_id = topic_;
    change.partition = {"orders", PartitionIndex(0)};
    change.role.leader = leader;
    change.role.leader_epoch = LeaderEpoch(epoch);
    change.role.isr = change.role.replicas = {BrokerId(1), BrokerId(2)};
    ASSERT_EQ(broker_->replicas->become({change}), std::vector{ErrorCode::NONE});
  }
  // Sends a batch, and makes broker 2 the leader while the batch waits.
  CallUnderTest produce_and_fail_over(int16_t acks) {
    CallUnderTest call(loop_, OneBatchRequest("orders", acks).request, 10);
    handle_produce(*broker_->services, call.take());
    cluster_.loop.advance(Duration::seconds(1));
    EXPECT_FALSE(call.outcome().is_done());
    elect(BrokerId(2), 1);
    cluster_.loop.advance(AppendQueue::kCheckInterval);
    return call;
  }
  void expect_rejection_when_unblocked(const CallUnderTest& call) {
    EXPECT_FALSE(call.is_released()) << "the queued batch lies in the call's frame";
    loop_.unblock();
    cluster_.loop.run_ready();
    EXPECT_TRUE(call.is_released());
    EXPECT_EQ(replica()->state().log_end, Offset(0));
  }

  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
  HoldingLoop loop_{cluster_.loop};
  TopicId topic_;
};

TEST_F(ProduceToBlockedDisk, TheClientLearnsTheNewLeaderBeforeTheDiskResponds) {
  const CallUnderTest call = produce_and_fail_over(-1);
  const auto answered = call.answer<ProduceResponse>();
  ASSERT_TRUE(answered->decoded);
  const auto& partition = answered->response.responses[0].partition_responses[0];
  EXPECT_EQ(partition.error_code, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(partition.current_leader.leader_id, BrokerId(2));
  expect_rejection_when_unblocked(call);
}

TEST_F(ProduceToBlockedDisk, WithoutAcksTheConnectionIsClosed) {
  const CallUnderTest call = produce_and_fail_over(0);
  EXPECT_TRUE(call.outcome().closed);
  expect_rejection_when_unblocked(call);
}

}  // namespace
}  // namespace quokka
