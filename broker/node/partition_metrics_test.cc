#include "broker/node/partition_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/replica/testing/partition_for_test.h"

namespace quokka::partition_metrics_test {
namespace {

using ::testing::HasSubstr;
using testing::kOne;
using testing::kPartition;
using testing::kTwo;

class PartitionMetricsTest : public ::testing::Test {
 protected:
  PartitionMetricsTest() {
    broker_.metrics.collect([this](MetricSink& sink) { metrics_.collect(sink); });
  }
  static std::string sample(const std::string& name, int64_t value) {
    return "{name=\"" + name + "\",topic=\"" + kPartition.topic + "\",partition=\"0\"} " +
           std::to_string(value) + "\n";
  }
  std::string page() const { return broker_.metrics.render(); }

  testing::ReplicasOnMemory broker_;
  PartitionMetrics metrics_{*broker_.table, broker_.directories->logs()};
};

TEST_F(PartitionMetricsTest, OnlyTheLeaderReportsTheIsr) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne, kTwo}, true), ErrorCode::NONE);
  EXPECT_THAT(page(), HasSubstr(sample("ReplicasCount", 3)));
  EXPECT_THAT(page(), HasSubstr(sample("InSyncReplicasCount", 2)));
  EXPECT_THAT(page(), HasSubstr(sample("UnderReplicated", 1)));
  ASSERT_EQ(broker_.become(kTwo, 1, {kOne, kTwo}), ErrorCode::NONE);
  EXPECT_THAT(page(), HasSubstr(sample("ReplicasCount", 0)));
  EXPECT_THAT(page(), HasSubstr(sample("UnderReplicated", 0)));
}

TEST_F(PartitionMetricsTest, AFailedReplicaKeepsItsSizeUntilItIsDeleted) {
  ASSERT_EQ(broker_.become(kOne, 0, {kOne}, true), ErrorCode::NONE);
  ASSERT_TRUE(broker_.append(LeaderEpoch(0), false).ok());
  const int64_t bytes = broker_.partition()->state().bytes;
  ASSERT_GT(bytes, 0);

  broker_.partition()->log()->health()->fail("the disk is gone");
  const auto failed = metrics_.last_values({kPartition});
  broker_.table->on_directory_offline({kPartition});
  metrics_.keep(failed);
  EXPECT_THAT(page(), HasSubstr(sample("Size", bytes)));
  EXPECT_EQ(page().find("name=\"Size\""), page().rfind("name=\"Size\""));
  EXPECT_THAT(page(), HasSubstr(sample("ReplicasCount", 0)));

  // A topic deletion waits for the disk, but a reassignment takes the replica away.
  for (int attempt = 0; attempt < 2; ++attempt)
    EXPECT_EQ(broker_.table->stop(kPartition, LeaderEpoch(-2), true),
              ErrorCode::KAFKA_STORAGE_ERROR);
  (void)broker_.table->stop(kPartition, LeaderEpoch(1), true);
  EXPECT_THAT(page(), ::testing::Not(HasSubstr("partition=")));
}

}  // namespace
}  // namespace quokka::partition_metrics_test
