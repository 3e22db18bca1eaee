// Tests the figures that a broker reports to other brokers for their dashboards.
#include <gtest/gtest.h>

#include "broker/handlers/testing/broker_for_test.h"
#include "protocol/messages/describe_log_dirs.h"

namespace quokka::describe_log_dirs_test {
namespace {

TEST(DescribeLogDirs, TellsWhatTheBrokerDidInsteadOfItsDirectories) {
  RunnerCluster cluster;
  BrokerForTest broker(cluster, cluster.start(1), Properties{});
  for (const int64_t at_ms : {0, 10'000, 20'000}) {
    for (int i = 0; i < 3; ++i) broker.traffic.on_produced("orders", 100, 30);
    broker.traffic.on_produced("idle", 0, 0);
    broker.traffic.measure_rates(MonoTime{at_ms * 1000});
    broker.traffic.history().sample(MonoTime{at_ms * 1000}, WallTime{at_ms}, {});
  }
  DescribeLogDirsRequest request;
  request.history_after_ms = 10'000;
  const auto answer = broker.ask<DescribeLogDirsResponse>(handle_describe_log_dirs, request, 2);
  const std::string_view history = text_of(answer->response.history);
  EXPECT_NE(history.find(R"("samples":[[20000,9,30,)"), std::string_view::npos) << history;
  ASSERT_EQ(answer->response.busiest_topics.size(), 1u);
  EXPECT_EQ(answer->response.busiest_topics[0].topic, "orders");
  EXPECT_GT(answer->response.busiest_topics[0].records, 1);
  EXPECT_TRUE(answer->response.results.empty());

  const auto directories =
      broker.ask<DescribeLogDirsResponse>(handle_describe_log_dirs, DescribeLogDirsRequest(), 2);
  EXPECT_TRUE(directories->response.history.empty());
  EXPECT_EQ(directories->response.results.size(), 1u);
}

TEST(DescribeLogDirs, OnlyTheBalancerLearnsThatTheBrokerHasItsThrottle) {
  RunnerCluster cluster;
  BrokerForTest broker(cluster, cluster.start(1), Properties{});
  for (const bool is_balancer : {false, true}) {
    DescribeLogDirsRequest request;
    request.include_rates = is_balancer;
    const auto answer = broker.ask<DescribeLogDirsResponse>(handle_describe_log_dirs, request, 4);
    EXPECT_EQ(answer->response.has_rates, is_balancer);
    EXPECT_EQ(answer->response.results.size(), 1u);
  }
}

}  // namespace
}  // namespace quokka::describe_log_dirs_test
