// Follows docs/guides/disaster-recovery.md with two clusters, from the link to the way back.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/promises/followed_guide.h"

namespace quokka::disaster_recovery_test {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAreArray;
using Values = std::vector<std::string>;

constexpr const char *kTopic = "orders", *kGroup = "billing";
constexpr int32_t kPartitions = 2;
constexpr int kTimeoutMs = 60'000;

ClusterOptions data_centre() {
  return {.brokers = 2,
          .keys = {{"offsets.topic.num.partitions", "1"},
                   {"transaction.state.log.num.partitions", "1"}}};
}

Values produce_orders(const LocalCluster& cluster, const std::string& prefix, int count) {
  KafkaProducer producer(cluster.bootstrap(), {{"enable.idempotence", "true"}});
  Values values;
  for (int i = 0; i < count; ++i)
    producer.send(kTopic, i % kPartitions, values.emplace_back(fmt::format("{}-{}", prefix, i)));
  producer.flush_all_delivered();
  return values;
}

// Starts the group's consumer, reads `count` records, commits and stops.
Values consume_orders(const LocalCluster& cluster, size_t count) {
  const auto consumer = make_committed_consumer(cluster.bootstrap(), kGroup, kTopic);
  Values values;
  eventually(kTimeoutMs, [&] {
    const std::unique_ptr<RdKafka::Message> message(consumer->consume(100));
    if (message->err() == RdKafka::ERR_NO_ERROR)
      values.emplace_back(static_cast<const char*>(message->payload()), message->len());
    return values.size() == count;
  });
  EXPECT_EQ(consumer->commitSync(), RdKafka::ERR_NO_ERROR);
  consumer->close();
  return values;
}

// Includes the records of open and aborted transactions.
Values records_with_offsets(const LocalCluster& cluster) {
  Values records;
  for (const KafkaRecord& record :
       records_of(cluster.bootstrap(), kTopic, kPartitions, RdKafka::Topic::OFFSET_BEGINNING,
                  {{"isolation.level", "read_uncommitted"}, {"fetch.wait.max.ms", "10"}}))
    records.push_back(
        fmt::format("{}@{} {}", record.partition, record.offset, record.value.value_or("")));
  std::ranges::sort(records);
  return records;
}

RdKafka::ErrorCode try_to_write(const LocalCluster& cluster) {
  KafkaProducer producer(cluster.bootstrap());
  producer.send(kTopic, 0, "rejected");
  return producer.flush().front().error;
}

class DisasterRecoveryGuideTest : public testing::Test {
 protected:
  void await_equal_records() const {
    ASSERT_TRUE(eventually_slowly(
        kTimeoutMs, [&] { return records_with_offsets(east_) == records_with_offsets(west_); }));
  }

  // East fails with an open transaction, and with records that the group has not read.
  void lose_east() {
    KafkaAdmin(east_.bootstrap()).create_topic_and_wait(kTopic, kPartitions, 2);
    const Values read = produce_orders(east_, "read", 60);
    ASSERT_THAT(consume_orders(east_, read.size()), UnorderedElementsAreArray(read));
    ASSERT_TRUE(guide_.follow("Create the link"));
    ASSERT_TRUE(guide_.follow("Check the protection"));
    ASSERT_TRUE(guide_.follow("Run a drill"));
    unread_ = produce_orders(east_, "unread", 40);
    TransactionalClient interrupted(east_.bootstrap(), "checkout");
    interrupted.begin();
    interrupted.send(kTopic, 1, "never committed");
    interrupted.flush();
    ASSERT_NO_FATAL_FAILURE(await_equal_records());
    const auto committed = committed_offsets(east_.bootstrap(), kGroup, kTopic, kPartitions);
    ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
      return committed_offsets(west_.bootstrap(), kGroup, kTopic, kPartitions) == committed;
    }));
    east_.kill_all_brokers();
  }

  void produce_and_expect_group_to_continue(const LocalCluster& cluster,
                                            const std::string& prefix) {
    for (const std::string& value : produce_orders(cluster, prefix, 20)) unread_.push_back(value);
    EXPECT_THAT(consume_orders(cluster, unread_.size()), UnorderedElementsAreArray(unread_));
    unread_.clear();
  }

  void bring_east_back() {
    east_.start_all_brokers();
    const Values lost = produce_orders(east_, "only-in-east", 4);
    ASSERT_TRUE(guide_.follow("Fence east"));
    EXPECT_NE(try_to_write(east_), RdKafka::ERR_NO_ERROR);
    std::string saved;
    for (const int id : east_.broker_ids()) {
      guide_.set_variable("DATA_DIR", east_.data_directory(id));
      ASSERT_TRUE(guide_.follow("Bring east back"));
      saved += guide_.output();
    }
    for (const std::string& value : lost) EXPECT_THAT(saved, HasSubstr("payload: " + value));
    ASSERT_NO_FATAL_FAILURE(await_equal_records());
    EXPECT_NE(try_to_write(east_), RdKafka::ERR_NO_ERROR);
  }

  LocalCluster east_{data_centre()};
  LocalCluster west_{data_centre()};
  FollowedGuide guide_{"docs/guides/disaster-recovery.md",
                       west_.directory(),
                       {{"EAST", east_.bootstrap()}, {"WEST", west_.bootstrap()}}};
  Values unread_;
};

TEST_F(DisasterRecoveryGuideTest, AGroupReadsEachRecordOnceThroughAFailoverAndTheWayBack) {
  ASSERT_NO_FATAL_FAILURE(lose_east());
  ASSERT_TRUE(guide_.follow("Fail over"));
  EXPECT_THAT(guide_.output(), testing::ContainsRegex("orders +0 +50\norders +1 +51\n"));
  produce_and_expect_group_to_continue(west_, "in-west");
  ASSERT_NO_FATAL_FAILURE(bring_east_back());

  unread_ = produce_orders(west_, "last-in-west", 10);
  ASSERT_TRUE(guide_.follow("Move back"));
  produce_and_expect_group_to_continue(east_, "in-east-again");
  ASSERT_NO_FATAL_FAILURE(await_equal_records());
  EXPECT_NE(try_to_write(west_), RdKafka::ERR_NO_ERROR);
  EXPECT_THAT(committed_values(west_.bootstrap(), kTopic, kPartitions), testing::SizeIs(150));
  EXPECT_THAT(guide_.remaining_sections(), IsEmpty());
}

}  // namespace
}  // namespace quokka::disaster_recovery_test
