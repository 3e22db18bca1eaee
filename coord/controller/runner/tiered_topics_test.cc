// The controller's part in tiered storage: deletion records, and the epochs of restored topics.
#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/remote/layout.h"
#include "coord/znodes/znode_access.h"
#include "protocol/records/producer_era.h"

namespace quokka {
namespace {

// Broker 1 is the controller, and broker 2 has the topic's only replica.
struct TieredRunners : RunnerCluster {
  TieredRunners() {
    zookeeper.put(std::string(remote_layout::kStoreZnode), "{}");
    start(1);
    start(2);
    znodes::Topic topic;
    topic.id = topic_id;
    topic.partitions[PartitionIndex(0)] = {BrokerId(2)};
    topic.first_leader_epoch = LeaderEpoch(70);
    zookeeper.put("/brokers/topics/t", znodes::encode(topic));
  }

  void request_deletion() {
    loop.run_ready();
    zookeeper.put("/admin/delete_topics/t", std::nullopt);
  }
  // Returns false if the controller had finished its work before it was killed.
  bool fail_over_after(int steps) {
    while (steps > 0 && loop.run_one()) --steps;
    kill(1);
    return steps == 0;
  }
  void expect_recorded_deletion() const {
    EXPECT_FALSE(zookeeper.has("/brokers/topics/t"));
    ASSERT_TRUE(zookeeper.has(record));
    EXPECT_EQ(zookeeper.data(record), "t");
  }

  const TopicId topic_id{5, 6};
  const std::string record = std::string(remote_layout::kDeletedTopicsZnode) + "/" + topic_id.str();
};

TEST(TieredTopics, ADeletionIsRecordedWheneverTheControllerFails) {
  bool was_busy = true;
  for (int steps = 0; was_busy; ++steps) {
    SCOPED_TRACE(steps);
    TieredRunners cluster;
    cluster.request_deletion();
    was_busy = cluster.fail_over_after(steps);
    cluster.expect_recorded_deletion();
  }
}

TEST(TieredTopics, ADeletionIsRecordedWhicheverWriteIsLost) {
  for (const bool is_performed : {false, true}) {
    for (int steps = 0, left = 0; left == 0; ++steps) {
      SCOPED_TRACE(steps);
      TieredRunners cluster;
      cluster.request_deletion();
      for (left = steps; left > 0 && cluster.loop.run_one();) --left;
      cluster.nodes[1]->session->lose_writes(1, is_performed);
      cluster.loop.advance(Duration::seconds(5));
      cluster.expect_recorded_deletion();
    }
  }
}

TEST(TieredTopics, ADeletionIsNotRecordedIfItIsWithdrawnInTime) {
  for (int steps = 0;; ++steps) {
    SCOPED_TRACE(steps);
    TieredRunners cluster;
    cluster.request_deletion();
    for (int left = steps; left > 0 && cluster.loop.run_one();) --left;
    if (!cluster.zookeeper.has("/brokers/topics/t")) break;
    cluster.zookeeper.erase("/admin/delete_topics/t");
    cluster.loop.run_ready();
    EXPECT_TRUE(cluster.zookeeper.has("/brokers/topics/t"));
    EXPECT_FALSE(cluster.zookeeper.has(cluster.record));
  }
}

TEST(TieredTopics, ADeletionThatAnEarlierReleaseHasRecordedIsCompleted) {
  TieredRunners cluster;
  cluster.zookeeper.put(cluster.record, "t");
  cluster.request_deletion();
  cluster.loop.run_ready();
  cluster.expect_recorded_deletion();
}

TEST(TieredTopics, AClusterWithoutAStoreRecordsNothing) {
  TieredRunners cluster;
  cluster.zookeeper.erase(std::string(remote_layout::kStoreZnode));
  cluster.request_deletion();
  cluster.loop.run_ready();
  EXPECT_FALSE(cluster.zookeeper.has("/brokers/topics/t"));
  EXPECT_FALSE(cluster.zookeeper.has(std::string(remote_layout::kDeletedTopicsZnode)));
}

TEST(TieredTopics, ARestoredTopicStartsInItsEpochWheneverTheControllerFails) {
  bool was_busy = true;
  for (int steps = 0; was_busy; ++steps) {
    TieredRunners cluster;
    was_busy = cluster.fail_over_after(steps);
    EXPECT_EQ(cluster.state("t", 0).leader_epoch, LeaderEpoch(kEpochsPerEra + 70)) << steps;
  }
}

// Kafka's zookeeper-security-migration.sh changes the ACLs of everything below /cluster.
TEST(TieredTopics, TheZnodesAreProtected) {
  for (const auto path : {remote_layout::kStoreZnode, remote_layout::kDeletedTopicsZnode}) {
    EXPECT_TRUE(path.starts_with("/cluster/"));
    EXPECT_EQ(znodes::protected_access(path), znodes::ZnodeAccess::readable);
  }
}

}  // namespace
}  // namespace quokka
