#include "broker/remote/recall_guard.h"

#include "broker/remote/testing/tiered_broker.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/config.h"

namespace quokka::testing {
namespace {

struct OneReplica final : TieringStatus {
  explicit OneReplica(const TieredPartition& only) : replica(only) {}

  StoreStatus store() const override { return {}; }
  std::optional<PartitionTiering> find(const TopicPartition&) const override { return {}; }
  std::vector<PartitionTiering> partitions() const override { return {replica.status()}; }

  const TieredPartition& replica;
};

struct RecallGuardTest : ::testing::Test, TieredCluster {
  RecallGuardTest() {
    for (const char* path : {"/config/topics", "/config/changes", "/brokers/topics/topic"})
      zookeeper.put(path, "");
    zookeeper.put("/controller", R"({"version":1,"brokerid":1,"timestamp":"1"})");
    a.produce(9);
    a.settle();
    a.configure(&LogConfig::quokka_remote_recall, true);
  }

  // The disk has 2 TiB, and a reserve of 4 GiB.
  bool is_cancelled(int64_t free_gib, const std::string& enable = "true") {
    const std::string before = znodes::encode_config(
        {{"remote.storage.enable", enable}, {"quokka.remote.recall", "true"}});
    zookeeper.put("/config/topics/topic", before);
    const DirectoryHealthPtr health = a.on.partition()->log()->health();
    a.on.disk.set_free_bytes(health->path(), free_gib << 30);
    health->space().measure(a.on.disk);
    (void)a.work();
    a.on.loop.advance(Duration::seconds(5));
    guard.poll();
    a.on.loop.advance(Duration::seconds(1));
    a.run();
    return zookeeper.data("/config/topics/topic") != before;
  }

  const OneReplica status{a.tiered()};
  FakeZookeeper zookeeper{a.on.loop};
  FakeSession session{zookeeper, a.on.loop, 600'000};
  RecallGuard guard{a.parts->context, session, status};
};

TEST_F(RecallGuardTest, RecordsThatDoNotFitCancelOnlyTheDownload) {
  EXPECT_FALSE(is_cancelled(9, "false"));
  EXPECT_TRUE(is_cancelled(9));
}

TEST_F(RecallGuardTest, ACompleteReplicaDoesNotWaitUntilItsDiskIsFull) {
  EXPECT_FALSE(is_cancelled(17));
  EXPECT_FALSE(is_cancelled(9));
  EXPECT_TRUE(is_cancelled(7));
}

}  // namespace
}  // namespace quokka::testing
