#include "broker/metrics/traffic.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(TopicRates, FallToZeroAsSoonAsATopicGetsNoRecords) {
  Registry registry;
  Traffic traffic(registry);
  const MonoTime start{1'000'000};
  traffic.on_produced("orders", 9000, 900);
  traffic.measure_rates(start);
  EXPECT_TRUE(traffic.busiest_topics().empty()) << "the first call only records a baseline";

  traffic.on_produced("orders", 500, 50);
  traffic.on_produced("payments", 1000, 100);
  traffic.measure_rates(start + Duration::seconds(10));
  ASSERT_EQ(traffic.busiest_topics().size(), 2u);
  EXPECT_EQ(traffic.busiest_topics()[0].topic, "payments");
  EXPECT_EQ(traffic.busiest_topics()[1].records, 5);
  EXPECT_EQ(traffic.busiest_topics()[1].bytes, 50);

  traffic.on_produced("orders", 500, 50);
  traffic.on_produce_failed("payments");
  traffic.measure_rates(start + Duration::seconds(20));
  ASSERT_EQ(traffic.busiest_topics().size(), 1u);
  EXPECT_EQ(traffic.busiest_topics()[0].topic, "orders");
}

}  // namespace
}  // namespace quokka
