#include "broker/metrics/history.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

namespace quokka {
namespace {

class HistoryTest : public ::testing::Test {
 protected:
  void sample(MetricHistory::MachineUse use = {}) {
    now_ = now_ + MetricHistory::kInterval;
    history_.sample(now_, wall_now(), use);
  }
  WallTime wall_now() const { return {1'700'000'000'000 + now_.us / 1000}; }

  boost::json::array samples(WallTime after = {}) const {
    return boost::json::parse(history_.json(after)).at("samples").as_array();
  }
  boost::json::value last(const std::string& column) const {
    const boost::json::value all = boost::json::parse(history_.json({}));
    const auto& columns = all.at("columns").as_array();
    for (size_t i = 0; i < columns.size(); ++i)
      if (columns[i].as_string() == column)
        return all.at("samples").as_array().back().as_array().at(i);
    ADD_FAILURE() << "no column " << column;
    return {};
  }

  Registry registry_;
  MetricHistory history_{registry_};
  MonoTime now_{77'000'000};
};

TEST_F(HistoryTest, HasRatesSinceTheSampleBefore) {
  Meter& records = registry_.meter("kafka_server_BrokerTopicMetrics", "MessagesInPerSec");
  records.mark(1'000'000);
  sample({.process = {.cpu_seconds = 500}});
  EXPECT_TRUE(samples().empty()) << "nobody knows when those records came";
  records.mark(12'345);
  sample({.process = {.cpu_seconds = 502.5, .resident_bytes = 12'345'678},
          .disk_bytes = 2e12,
          .disk_free_bytes = 1e12});
  EXPECT_EQ(last("records_in"), 1230) << "three digits";
  EXPECT_EQ(last("cpu_percent"), 25);
  EXPECT_EQ(last("memory_bytes"), 12'300'000);
  EXPECT_EQ(last("disk_free_bytes"), 1'000'000'000'000);
  records.mark(7);
  sample();
  EXPECT_EQ(last("records_in"), 0.7);
  sample();
  EXPECT_EQ(last("records_in"), 0);
}

TEST_F(HistoryTest, ATimeThatNobodyMeasuredIsNull) {
  sample();
  sample();
  EXPECT_TRUE(last("produce_ms_p99").is_null());
  registry_.timing("kafka_network_RequestMetrics", "TotalTimeMs", {{"request", "Produce"}})
      .record(5);
  sample();
  EXPECT_NEAR(last("produce_ms_p99").to_number<double>(), 5, 0.1);
}

TEST_F(HistoryTest, UnknownAndOutdatedTotalsOfLinksAreNull) {
  history_.set_mirroring({now_, 1000});
  sample();
  history_.set_mirroring({now_, 6000, -1, 2500});
  sample();
  EXPECT_EQ(last("mirrored_bytes_in"), 500);
  EXPECT_TRUE(last("mirror_lag_records").is_null());
  EXPECT_EQ(last("recovery_point_seconds"), 2.5);
  sample();
  EXPECT_TRUE(last("recovery_point_seconds").is_null());
}

TEST_F(HistoryTest, KeepsAnHourAndTellsWhatIsNew) {
  for (size_t i = 0; i < MetricHistory::kSamplesMax + 10; ++i) sample();
  const boost::json::array all = samples();
  ASSERT_EQ(all.size(), MetricHistory::kSamplesMax);
  EXPECT_EQ(all.back().at(0), wall_now().ms);
  EXPECT_EQ(all.front().at(0), wall_now().ms - 359 * 10'000);
  EXPECT_EQ(samples({wall_now().ms - 10'000}).size(), 1u);
  EXPECT_TRUE(samples(wall_now()).empty());
}

}  // namespace
}  // namespace quokka
