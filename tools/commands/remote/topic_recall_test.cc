#include "tools/commands/remote/topic_recall.h"

#include <gmock/gmock.h>

#include <sstream>

#include "tools/commands/remote/testing/scripted_cluster.h"

namespace quokka {
namespace {

// Both replicas have finished their download.
class TopicRecall : public ::testing::Test {
 protected:
  TopicRecall() {
    cluster.id = Uuid{1, 1};
    cluster.configs = {
        {"remote.storage.enable", "true"}, {"local.retention.ms", "1"}, {"retention.ms", "-1"}};
    for (const int id : {1, 2}) {
      cluster.replicas.push_back({.partition = PartitionIndex(0),
                                  .broker = BrokerId(id),
                                  .leader_epoch = LeaderEpoch(0),
                                  .is_leader = id == 1,
                                  .is_in_sync = true,
                                  .is_reported = true,
                                  .is_recalling = true,
                                  .remote_only_offsets = 0,
                                  .remote_size = id == 1 ? 100 : -1});
    }
  }
  void finish_replicas() {
    for (TieredReplica& replica : cluster.replicas)
      replica.remote_only_offsets = replica.remote_size = -1;
  }
  Status run() { return recall_topic(cluster, "t", Duration::seconds(10), out); }
  void expect_still_tiered(const std::string& reason) {
    EXPECT_THAT(run().error().message, ::testing::HasSubstr(reason));
    EXPECT_EQ(cluster.configs.at("remote.storage.enable"), "true") << reason;
    EXPECT_FALSE(cluster.configs.contains("quokka.remote.recall")) << reason;
  }
  template <class Field>
  void expect_held_by(Field& field, Field value, const std::string& reason) {
    std::swap(field, value);
    expect_still_tiered(reason);
    std::swap(field, value);
  }

  ScriptedCluster cluster;
  std::ostringstream out;
};

TEST_F(TopicRecall, NothingIsDeletedWhileAnyReplicaMayLackRecords) {
  TieredReplica& follower = cluster.replicas[1];
  expect_held_by<int64_t>(follower.remote_only_offsets, 5, "5 offsets remain");
  expect_held_by<int64_t>(follower.remote_only_offsets, -1, "broker 2 has not begun");
  expect_held_by(follower.is_recalling, false, "broker 2 has not begun");
  expect_held_by(follower.is_reported, false, "offline");
  expect_held_by(follower.is_in_sync, false, "ISR");
  expect_held_by(follower.is_moving, true, "being moved");
  expect_held_by(cluster.replicas[0].is_leader, false, "no leader");
  follower.error = "the disk is full";
  expect_held_by<int64_t>(follower.remote_only_offsets, 5, follower.error);
}

TEST_F(TopicRecall, TwoSurveysInARowMustPassAndAgree) {
  cluster.on_pause = [&] { ++cluster.replicas[0].leader_epoch.value; };
  expect_still_tiered("second time");
  cluster.on_pause = [&] { cluster.replicas[1].remote_only_offsets ^= 1; };
  expect_still_tiered("Timed out");
}

TEST_F(TopicRecall, TheConfigsStayUntilTheLeaderHasDeletedItsSegments) {
  EXPECT_FALSE(run().ok());
  cluster.replicas[0].is_recalling = false;
  for (const int64_t size : {100, -1}) {
    cluster.replicas[0].remote_size = size;
    EXPECT_FALSE(run().ok());
    EXPECT_EQ(cluster.configs, (Properties{{"remote.storage.enable", "false"},
                                           {"remote.log.delete.on.disable", "true"},
                                           {"quokka.remote.recall", "true"},
                                           {"local.retention.ms", "1"},
                                           {"retention.ms", "-1"}}));
  }
  finish_replicas();
  cluster.replicas[1].is_in_sync = false;
  EXPECT_FALSE(run().ok());
  cluster.replicas[1].is_in_sync = true;
  EXPECT_TRUE(run().ok());
  EXPECT_EQ(cluster.configs, (Properties{{"retention.ms", "-1"}}));
  EXPECT_TRUE(run().ok());
}

TEST_F(TopicRecall, ARecallThatCannotFitDoesNotBegin) {
  for (TieredReplica& replica : cluster.replicas) {
    replica.remote_only_offsets = 5;
    replica.free_bytes = replica.is_leader ? 1000 : 150;
  }
  // Each of the two partitions would fit.
  for (TieredReplica replica : ReplicaSurvey(cluster.replicas)) {
    replica.partition = PartitionIndex(1);
    cluster.replicas.push_back(replica);
  }
  expect_still_tiered("on broker 2 needs at least 200 B");
  EXPECT_EQ(cluster.time, MonoTime());
}

TEST_F(TopicRecall, ARecallThatCannotFinishIsUndoneWithoutATimeout) {
  TieredReplica& follower = cluster.replicas[1];
  follower.remote_only_offsets = 5;
  const auto expect_undone = [&](const std::string& reason) {
    cluster.configs["quokka.remote.recall"] = "true";
    EXPECT_THAT(recall_topic(cluster, "t", std::nullopt, out).error().message,
                ::testing::HasSubstr(reason));
    EXPECT_FALSE(cluster.configs.contains("quokka.remote.recall"));
    EXPECT_EQ(cluster.configs.at("remote.storage.enable"), "true");
  };
  follower.error = "an object is missing";
  expect_undone(follower.error);
  follower.error = "the recall does not fit: /data";
  cluster.configs["remote.storage.enable"] = "false";
  cluster.configs["remote.log.delete.on.disable"] = "true";
  expect_undone(follower.error);
  EXPECT_FALSE(cluster.configs.contains("remote.log.delete.on.disable"));
}

TEST_F(TopicRecall, RemoteRecordsOfATopicWithoutTieringAreNoSuccess) {
  cluster.configs.clear();
  cluster.replicas[1].remote_only_offsets = 5;
  EXPECT_THAT(run().error().message, ::testing::HasSubstr("only in the store"));
}

TEST_F(TopicRecall, ItStopsIfItIsCancelledOrTheTopicIsReplaced) {
  cluster.configs["quokka.remote.recall"] = "true";
  cluster.on_pause = [&] { cluster.configs.erase("quokka.remote.recall"); };
  expect_still_tiered("cancelled");
  cluster.on_pause = [&] { cluster.id = Uuid{2, 2}; };
  EXPECT_THAT(run().error().message, ::testing::HasSubstr("deleted"));
}

}  // namespace
}  // namespace quokka
