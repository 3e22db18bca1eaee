// Tests how Produce and Fetch count failures and conversions in BrokerTopicMetrics.
#include <gtest/gtest.h>

#include "broker/handlers/dispatch.h"
#include "broker/handlers/testing/broker_for_test.h"
#include "broker/handlers/testing/one_batch_request.h"
#include "protocol/messages/fetch.h"

namespace quokka::traffic_meters_test {
namespace {

class TrafficMetersTest : public testing::Test {
 protected:
  void SetUp() override {
    broker_ = std::make_unique<BrokerForTest>(cluster_, cluster_.start(1), Properties{});
    broker_->broker_epoch = cluster_.epoch(1).value;
    ReplicaTable::RoleChange change;
    change.partition = orders_;
    change.topic_id = broker_->create_topic(orders_.topic, 1);
    change.role.leader = BrokerId(1);
    change.role.leader_epoch = LeaderEpoch(0);
    change.role.isr = change.role.replicas = {BrokerId(1)};
    ASSERT_EQ(broker_->replicas->become({change}), std::vector{ErrorCode::NONE});
  }
  void produce() {
    const OneBatchRequest sent(orders_.topic, 1);
    ASSERT_TRUE(broker_->ask<ProduceResponse>(handle_produce, sent.request, 9));
  }
  void fetch(int64_t offset, int16_t version) {
    std::vector<FetchRequest::FetchTopic::FetchPartition> partitions(1);
    partitions[0].partition = orders_.partition;
    partitions[0].fetch_offset = Offset(offset);
    partitions[0].partition_max_bytes = 1000;
    std::vector<FetchRequest::FetchTopic> topics(1);
    topics[0].topic = orders_.topic;
    topics[0].partitions = partitions;
    FetchRequest request;
    request.replica_id = BrokerId(-1);
    request.max_bytes = 1000;
    request.session_epoch = -1;
    request.topics = topics;
    ASSERT_TRUE(broker_->ask<FetchResponse>(handle_fetch, request, version));
  }
  uint64_t count(const std::string& name) {
    return broker_->metrics.meter("kafka_server_BrokerTopicMetrics", name).count();
  }

  const TopicPartition orders_{"orders", PartitionIndex(0)};
  RunnerCluster cluster_;
  std::unique_ptr<BrokerForTest> broker_;
};

TEST_F(TrafficMetersTest, RequestsToAFailedDirectoryCountAsFailedAndInTheTotal) {
  fetch(99, 12);
  EXPECT_EQ(count("FailedFetchRequestsPerSec"), 0U) << "an offset out of range is no failure";
  broker_->replicas->on_directory_offline({orders_});
  fetch(0, 12);
  produce();
  EXPECT_EQ(count("FailedFetchRequestsPerSec"), 1U);
  EXPECT_EQ(count("TotalFetchRequestsPerSec"), 2U);
  EXPECT_EQ(count("FailedProduceRequestsPerSec"), 1U);
  EXPECT_EQ(count("TotalProduceRequestsPerSec"), 1U);
}

TEST_F(TrafficMetersTest, OnlyOldClientsCauseConversions) {
  produce();
  EXPECT_EQ(count("ProduceMessageConversionsPerSec"), 0U);
  EXPECT_EQ(count("FetchMessageConversionsPerSec"), 0U);
  fetch(0, 3);
  EXPECT_EQ(count("FetchMessageConversionsPerSec"), 1U);
}

}  // namespace
}  // namespace quokka::traffic_meters_test
