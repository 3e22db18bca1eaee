// Tests when a leader that may run Kafka 2.8 gets the FENCED_LEADER_EPOCH of a partition.
#include "coord/controller/runner/fenced_responses.h"

#include <gtest/gtest.h>

namespace quokka::fenced_responses_test {
namespace {

class FencedResponsesTest : public ::testing::Test {
 protected:
  FencedResponsesTest() { add_partition(ErrorCode::FENCED_LEADER_EPOCH); }
  void add_partition(ErrorCode error) {
    const PartitionIndex index(static_cast<int32_t>(request_.partitions.size()));
    request_.partitions.push_back({"t", {}, index, LeaderEpoch(1), PartitionEpoch(1), {}, {}});
    response_.partitions.push_back({"t", {}, index, error, {}});
  }
  bool withholds(bool has_pending_requests = false) {
    return responses_.withhold(request_, leader_, response_, has_pending_requests);
  }
  int failures_until_delivery(bool has_pending_requests = false) {
    int failures = 0;
    while (failures < 1000 && withholds(has_pending_requests)) ++failures;
    return failures;
  }

  FencedResponses responses_;
  LiveBroker leader_;
  AlterIsrRequest request_{BrokerId(1), BrokerEpoch(100), 0, {}, MonoTime{1}};
  AlterIsrAnswer response_;
};

TEST_F(FencedResponsesTest, TheErrorWaitsForARequestThatWasBuiltAfterLeaderAndIsr) {
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(withholds(true));
  EXPECT_EQ(failures_until_delivery(), 1);
}

TEST_F(FencedResponsesTest, ARequestThatIsResentOnANewConnectionStartsOver) {
  EXPECT_EQ(failures_until_delivery(), 2);
  request_.connected_at = MonoTime{2};
  EXPECT_EQ(failures_until_delivery(), 2);
}

TEST_F(FencedResponsesTest, AnotherFenceStartsOver) {
  EXPECT_EQ(failures_until_delivery(), 2);
  request_.partitions[0].leader_epoch = LeaderEpoch(2);
  EXPECT_EQ(failures_until_delivery(), 2);
  add_partition(ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(failures_until_delivery(), 2);
  add_partition(ErrorCode::NONE);
  EXPECT_FALSE(withholds());
}

TEST_F(FencedResponsesTest, ALeaderThatNeverRespondsGetsTheErrorInTheEnd) {
  EXPECT_EQ(failures_until_delivery(true), 100);
}

TEST_F(FencedResponsesTest, OtherLeadersAndResponsesAreNotAffected) {
  request_.version = 1;
  EXPECT_FALSE(withholds());
  request_.version = 0;
  leader_.has_eligibility = true;
  EXPECT_FALSE(withholds());
  leader_.has_eligibility = false;
  response_.partitions[0].error = ErrorCode::NONE;
  EXPECT_FALSE(withholds());
}

}  // namespace
}  // namespace quokka::fenced_responses_test
