// The timing of uploads, of the checks of the store, and of the cleanup of deleted topics.
#include "broker/remote/tier_scheduler.h"

#include "broker/remote/testing/tiered_broker.h"
#include "broker/remote/topic_sweeper.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"

namespace quokka::testing {
namespace {

struct TierSchedulerTest : ::testing::Test, TieredCluster {
  TierSchedulerTest() {
    context.settings.interval = Duration::seconds(1);
    zookeeper.put("/cluster", "");
  }

  void pass(int seconds) {
    for (int i = 0; i < seconds * 4; ++i) {
      a.on.loop.advance(Duration::millis(250));
      monitor.poll();
      scheduler.poll();
      sweeper.poll();
      a.run();
    }
  }

  TierContext& context = a.parts->context;
  Pool& pool = a.parts->downloads;
  FakeZookeeper zookeeper{a.on.loop};
  FakeSession session{zookeeper, a.on.loop, 6000};
  ViewHolder no_topics;
  StoreMonitor monitor{context, session, pool};
  TierScheduler scheduler{context,
                          {store, pool, pool, pool, 1},
                          *a.on.table,
                          monitor,
                          {INT64_MAX, Duration::seconds(1), a.on.loop.now()}};
  TopicSweeper sweeper{context, session, pool, no_topics};
};

TEST_F(TierSchedulerTest, TheMarkerIsCreatedOnlyWhileTheClusterHasNoStore) {
  const std::string znode(remote_layout::kStoreZnode);
  remove(remote_layout::kMarkerKey);
  pass(1);
  EXPECT_EQ(zookeeper.data(znode), store.objects()[remote_layout::kMarkerKey]);
  remove(remote_layout::kMarkerKey);
  pass(4);
  EXPECT_TRUE(keys(remote_layout::kMarkerKey).empty());
  EXPECT_EQ(scheduler.store().error.value().code, ErrorCode::INVALID_CONFIG);
  EXPECT_GE(scheduler.store().failing_for, Duration::seconds(2));
  zookeeper.erase(znode);
  pass(2);
  EXPECT_FALSE(scheduler.store().error);
}

TEST_F(TierSchedulerTest, AStoreThatIgnoresConditionsIsRejected) {
  struct Unconditional : MemoryObjectStore {
    Result<std::optional<std::string>> put_if(const std::string& key, Bytes content,
                                              const std::string& /*expected*/) override {
      EXPECT_TRUE(put(key, body_of(content)));
      return std::optional<std::string>("version");
    }
  } unconditional;
  EXPECT_EQ(StoreIdentity(unconditional, "cluster").establish(random).code(),
            ErrorCode::INVALID_CONFIG);
}

TEST_F(TierSchedulerTest, UploadsCatchUpAfterAnOutage) {
  pass(1);
  disturb("", "");
  a.produce(41);
  pass(10);
  EXPECT_EQ(scheduler.find(kPartition).value().lag_segments, 10);
  heal();
  pass(3);
  EXPECT_EQ(a.facts().local_start, Offset(40));
}

TEST_F(TierSchedulerTest, ProducersAreThrottledWhileWorkingUploadsCouldFillTheDisk) {
  const auto throttle_time = [&] {
    return scheduler.charge_append(kPartition, kBatchBytes, a.on.loop.now());
  };
  scheduler.set_copy_rate(kBatchBytes);
  a.produce(200);
  pass(2);
  EXPECT_EQ(throttle_time(), Duration());

  const DirectoryHealthPtr directory = a.on.partition()->log()->health();
  DirectorySpace& space = directory->space();
  constexpr int64_t kReserve = 1 << 20;
  space.set_reserve(kReserve);
  a.on.disk.set_free_bytes(directory->path(), kReserve + int64_t{30} * kBatchBytes);
  space.measure(a.on.disk);
  pass(2);
  EXPECT_GT(throttle_time(), Duration());
  EXPECT_EQ(scheduler.find(kPartition).value().produce_quota,
            30 * kBatchBytes / UploadThrottle::kHorizonSeconds);

  disturb("", "");
  pass(10);
  EXPECT_GT(throttle_time(), Duration());
  heal();
  pass(10);
  scheduler.set_copy_rate(INT64_MAX);
  pass(3);
  EXPECT_EQ(throttle_time(), Duration());
}

TEST_F(TierSchedulerTest, OnlyTheBacklogPastTheLocalRetentionIsOverdue) {
  scheduler.set_copy_rate(1);
  a.produce(200);
  pass(2);
  const PartitionTiering without_retention = scheduler.find(kPartition).value();
  EXPECT_GT(without_retention.overdue_bytes, 0);
  EXPECT_EQ(without_retention.overdue_bytes, without_retention.lag_bytes);
  a.configure(&LogConfig::local_retention_bytes, -1);
  EXPECT_EQ(scheduler.find(kPartition).value().overdue_bytes, 0);
}

TEST_F(TierSchedulerTest, PartitionsShareTheCopyQuotaAndAFailingOneDoesNotHoldThemUp) {
  scheduler.set_copy_rate(int64_t{4} * kBatchBytes);
  for (const int index : {1, 2}) a.lead(0, index);
  for (const int index : {0, 1, 2}) a.produce(80, {}, index);
  disturb("", "/0/manifest.json");
  pass(20);
  for (const int index : {1, 2}) {
    const auto status = scheduler.find({kPartition.topic, PartitionIndex(index)}).value();
    EXPECT_GE(status.remote_segments, 8);
    EXPECT_LE(status.remote_segments, 11);
  }
}

TEST_F(TierSchedulerTest, AStopWaitsForTheRunningTask) {
  scheduler.poll();
  bool has_stopped = false;
  scheduler.stop([&] { has_stopped = true; });
  a.on.run();
  EXPECT_FALSE(has_stopped);
  a.run();
  EXPECT_TRUE(has_stopped);
}

TEST_F(TierSchedulerTest, T10OnlyARecordedDeletionRemovesATopicsObjects) {
  a.produce(9);
  pass(4);
  ASSERT_EQ(a.on.table->stop(kPartition, LeaderEpoch(-2), true), ErrorCode::NONE);
  const std::string successor = remote_layout::topic_key(kPartition.topic, {8, 8});
  put(successor, "{}");
  pass(3);
  ASSERT_EQ(keys(".log").size(), 2U);
  const std::string late_upload = keys(".log").front();
  const std::string znode =
      std::string(remote_layout::kDeletedTopicsZnode) + "/" + a.on.topic_id.str();
  zookeeper.put(znode, kPartition.topic);
  znodes::Topic stored;
  stored.id = a.on.topic_id;
  stored.partitions[PartitionIndex(0)] = {BrokerId(1)};
  zookeeper.put(znodes::topic_path(kPartition.topic), znodes::encode(stored));
  zookeeper.put(znodes::delete_topic_path(kPartition.topic), std::nullopt);
  pass(15);
  ASSERT_EQ(keys(".log").size(), 2U) << "The topic can still return.";
  ASSERT_TRUE(zookeeper.has(znode));
  zookeeper.erase(znodes::delete_topic_path(kPartition.topic));
  pass(15);
  ASSERT_FALSE(zookeeper.has(znode)) << "The deletion has been withdrawn.";
  ASSERT_EQ(keys(".log").size(), 2U);
  zookeeper.put(znode, kPartition.topic);
  stored.id = {8, 8};
  zookeeper.put(znodes::topic_path(kPartition.topic), znodes::encode(stored));
  disturb("remove", "");
  pass(15);
  heal();
  pass(2);
  EXPECT_TRUE(keys(".log").empty());
  put(late_upload, "x");
  pass(15);
  EXPECT_EQ(keys(""), (std::vector<std::string>{remote_layout::kMarkerKey, successor}));
  EXPECT_FALSE(zookeeper.has(znode));
}

}  // namespace
}  // namespace quokka::testing
