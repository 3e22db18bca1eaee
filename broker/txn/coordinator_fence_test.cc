#include "broker/txn/coordinator_fence.h"

#include <gtest/gtest.h>

namespace quokka::coordinator_fence_test {
namespace {

class CoordinatorFenceTest : public testing::Test {
 protected:
  MonoTime tick() { return now_ = now_ + Duration::millis(1); }
  Sender connect(bool retries = true) { return {tick(), retries}; }
  bool admit(const Sender& sender, int16_t epoch = 0) {
    return fence_.admit({ProducerId(7), ProducerEpoch(epoch)}, sender, tick());
  }

  MonoTime now_{};
  CoordinatorFence fence_;
};

TEST_F(CoordinatorFenceTest, A10OnlyTheSameOrALaterConnectionIsAdmitted) {
  const Sender older = connect(), current = connect(), pooled = connect();
  EXPECT_TRUE(admit(current));
  EXPECT_FALSE(admit(older));
  EXPECT_FALSE(admit(pooled));
  EXPECT_TRUE(admit(current));
  EXPECT_TRUE(admit(connect())) << "a retry, or a commit from a new process";
  EXPECT_FALSE(admit(current));
  EXPECT_TRUE(admit(older, 1)) << "each epoch has its own order";
}

TEST_F(CoordinatorFenceTest, A10ANewCoordinatorDoubtsTheExistingConnections) {
  const Sender old = connect(), fragile = connect(false);
  fence_.on_loaded(tick(), true);
  EXPECT_FALSE(admit(old));
  EXPECT_FALSE(fence_.admit_init("id", true, old, tick()));
  EXPECT_TRUE(admit(fragile));
  fence_.on_loaded(tick(), true);
  EXPECT_TRUE(admit(connect()));
  fence_.on_initialized({ProducerId(7), ProducerEpoch(1)}, tick());
  EXPECT_TRUE(admit(old, 1));
}

TEST_F(CoordinatorFenceTest, ABusyProducerDoesNotKeepItsSuccessorOut) {
  const Sender first = connect(), second = connect();
  EXPECT_TRUE(fence_.admit_init("id", false, first, tick()));
  EXPECT_TRUE(admit(first));
  EXPECT_TRUE(fence_.admit_init("id", true, second, tick()));
  EXPECT_FALSE(fence_.admit_init("id", true, first, tick()));
}

TEST_F(CoordinatorFenceTest, AProducerIsForgottenOnlyAfterTheLongestDelay) {
  const Sender old = connect();
  ASSERT_TRUE(admit(connect()));
  for (int16_t epoch = 1; epoch <= 2; ++epoch) {
    EXPECT_FALSE(admit(old));
    now_ = now_ + kRequestDelayMax;
    ASSERT_TRUE(admit(connect(), epoch));
  }
  EXPECT_TRUE(admit(old));
}

}  // namespace
}  // namespace quokka::coordinator_fence_test
