#include "broker/net/connection_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quokka {
namespace {

class ConnectionMetricsTest : public testing::Test {
 protected:
  std::string page(const std::vector<std::string>& listeners) {
    Registry registry;
    registry.collect([&](MetricSink& sink) { metrics_.collect(sink, listeners, now_); });
    return registry.render();
  }

  ConnectionMetrics metrics_;
  const MonoTime now_{1'000'000};
};

TEST_F(ConnectionMetricsTest, SeriesEndWithTheirConnectionsAndListeners) {
  EXPECT_THAT(page({"A"}), testing::HasSubstr("\"connection-count\",listener=\"A\"} 0\n"));
  metrics_.on_opened("A", now_);
  const ClientSoftware counted = metrics_.on_software_named("A", {}, {"library", "1"});
  EXPECT_THAT(page({"A"}), testing::HasSubstr("Version=\"1\",listener=\"A\"} 1\n"));
  EXPECT_THAT(page({"A"}), testing::Not(testing::HasSubstr("unknown")));
  metrics_.on_closed("A", counted, now_);
  EXPECT_THAT(page({"A"}), testing::Not(testing::HasSubstr("library")));
  EXPECT_THAT(page({"A"}), testing::HasSubstr("\"connection-close-total\",listener=\"A\"} 1\n"));
  EXPECT_EQ(page({}), "");
}

TEST_F(ConnectionMetricsTest, ClientsCannotCreateAnyNumberOfSeries) {
  for (size_t i = 0; i < ClientSoftware::kDistinctMax + 5; ++i) {
    metrics_.on_opened("A", now_);
    metrics_.on_software_named("A", {}, {"library", std::to_string(i)});
  }
  EXPECT_THAT(page({"A"}), testing::HasSubstr("Version=\"other\",listener=\"A\"} 5\n"));
}

}  // namespace
}  // namespace quokka
