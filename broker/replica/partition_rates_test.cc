#include "broker/replica/partition_rates.h"

#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"

namespace quokka::partition_rates_test {
namespace {

TEST(PartitionRates, DivideATopicsRateByTheGrowthOfTheLedLogs) {
  testing::ReplicasOnMemory broker;
  const BrokerId self = testing::kOne;
  ASSERT_EQ(broker.become(self, 0, {self}, false, 0), ErrorCode::NONE);
  ASSERT_EQ(broker.become(self, 0, {self}, false, 1), ErrorCode::NONE);
  ASSERT_EQ(broker.become(testing::kTwo, 0, {testing::kTwo}, false, 2), ErrorCode::NONE);
  Registry registry;
  Traffic traffic(registry);
  registry.tick(MonoTime());
  traffic.on_produced(testing::kPartition.topic, 1'000'000, 1);
  for (int second = 1; second <= 10; ++second)
    registry.tick(MonoTime() + Duration::seconds(second));
  PartitionRates rates(traffic);
  const auto rate_of = [&](int32_t index) {
    return rates.estimate(broker.table->all())[{testing::kPartition.topic, PartitionIndex(index)}]
        .bytes_in;
  };
  EXPECT_GT(rate_of(0), 0);
  EXPECT_EQ(rate_of(0), rate_of(1)) << "there is no history";
  EXPECT_EQ(rate_of(2), 0) << "it is a follower";

  rates.sample(broker.table->all());
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(broker.produce(false).ok());
  rates.sample(broker.table->all());
  EXPECT_GT(rate_of(0), 10 * rate_of(1));
}

}  // namespace
}  // namespace quokka::partition_rates_test
