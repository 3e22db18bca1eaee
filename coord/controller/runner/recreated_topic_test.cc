// A topic is deleted and recreated while a broker that changes it is paused between two of its
// ZooKeeper operations.
#include <gtest/gtest.h>

#include <functional>
#include <ranges>
#include <set>

#include "coord/configs/config_writer.h"
#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/remote/layout.h"
#include "coord/session/compare_and_set.h"
#include "coord/topics/topic_writer.h"

namespace quokka::recreated_topic_test {
namespace {

using Done = Function<void(Status)>;
using Change = std::function<void(ZookeeperSession&, const TopicId&, Done)>;

constexpr const char* kTopic = "/brokers/topics/t";
constexpr const char* kConfig = "/config/topics/t";
constexpr const char* kGuard = "/quokka_update_";
constexpr const char* kDeletion = "/admin/delete_topics/t";

void shorten_retention(ZookeeperSession& session, const TopicId& id, Done done) {
  const auto edit = [](const Result<znodes::ConfigMap>&) -> Result<znodes::ConfigMap> {
    return znodes::ConfigMap{{"retention.ms", "1000"}};
  };
  change_config(session, {znodes::ConfigType::topics, "t", std::nullopt}, edit, false,
                std::move(done), {.topic_id = id});
}

void add_a_partition(ZookeeperSession& session, const TopicId& id, Done done) {
  add_partitions(session, "t", id, {{PartitionIndex(1), {BrokerId(1)}}}, std::move(done));
}

void delete_topic(ZookeeperSession& session, const TopicId& id, Done done) {
  request_topic_deletion(session, "t", id, std::move(done));
}

// A cluster with the topics "t" and "other", and the session of the broker that is paused.
struct Scene : RunnerCluster {
  // With `replica` 2, which is down, the topic has no partition states.
  explicit Scene(int32_t replica = 1) {
    start(1);
    create_topic("t", {{replica}});
    create_topic("other", {{1}});
    id = znodes::parse_topic("t", *zookeeper.data(kTopic))->id;
  }

  void step(FakeSession& paused) {
    paused.release();
    while (paused.waiting() > 0) loop.run_one();
    paused.hold();
    loop.run_ready();
  }
  void step() { step(session); }

  // Returns false if ZooKeeper has performed the change's write within these operations.
  bool pause_after(size_t operations, const Change& change) {
    zookeeper.forget_writes();
    session.hold();
    change(session, id, [this](Status status) { outcome = std::move(status); });
    for (size_t i = 0; i < operations; ++i) step();
    return !outcome && !has_written();
  }

  // The transactions that create and remove the guard do not count.
  bool has_written() const {
    std::set<int64_t> zxids;
    for (const FakeZookeeper::Write& write : zookeeper.writes())
      if (write.session == session.session_id()) zxids.insert(write.zxid);
    for (const FakeZookeeper::Write& write : zookeeper.writes())
      if (write.op.path.contains(kGuard) && write.op.kind != ZkOp::Kind::check)
        zxids.erase(write.zxid);
    return !zxids.empty();
  }

  void remove_topic(const std::string& name) {
    zookeeper.put(znodes::delete_topic_path(name), std::nullopt);
    loop.run_ready();
    ASSERT_FALSE(zookeeper.has(znodes::topic_path(name)));
  }

  // The deletion waits for the replica until finish_deletion().
  void begin_deletion() {
    nodes.at(1)->peers.hold(BrokerId(1));
    zookeeper.put(kDeletion, std::nullopt);
    loop.run_ready();
  }

  void finish_deletion() {
    nodes.at(1)->peers.release(BrokerId(1));
    loop.run_ready();
    ASSERT_FALSE(zookeeper.has(kTopic));
  }

  void expect_no_new_guard() {
    zookeeper.forget_writes();
    resume();
    for (const FakeZookeeper::Write& write : zookeeper.writes())
      EXPECT_FALSE(write.op.kind == ZkOp::Kind::create && write.op.path.contains(kGuard));
    EXPECT_TRUE(zookeeper.has(kDeletion));
  }

  // This is what `deleteall` does in the ZooKeeper shell.
  void erase_topic() {
    for (const std::string& path : zookeeper.paths() | std::views::reverse)
      if (path.starts_with(kTopic) || path == kConfig) zookeeper.erase(path);
  }

  void remove_by_hand() {
    erase_topic();
    loop.run_ready();
  }

  // The controller does not run between the removal and the creation.
  void replace_topic() {
    erase_topic();
    znodes::Topic successor;
    successor.id = TopicId::from_random(1, 2);
    successor.partitions[PartitionIndex(0)] = {BrokerId(1)};
    zookeeper.put(kTopic, znodes::encode(successor));
  }

  ErrorCode resume() {
    session.release();
    loop.run_ready();
    for (const std::string& path : zookeeper.paths()) EXPECT_FALSE(path.contains(kGuard)) << path;
    return outcome ? outcome->code() : ErrorCode::REQUEST_TIMED_OUT;
  }

  FakeSession session{zookeeper, loop};
  TopicId id;
  std::optional<Status> outcome;
};

// Calls `check` with the session paused before each of the change's operations, up to its write.
void for_each_pause(const Change& change, const std::function<void(Scene&)>& check,
                    int32_t replica = 1) {
  for (size_t operations = 0;; ++operations) {
    SCOPED_TRACE(testing::Message() << "paused after " << operations << " operations");
    Scene scene(replica);
    if (!scene.pause_after(operations, change)) {
      EXPECT_EQ(scene.resume(), ErrorCode::NONE);
      return;
    }
    check(scene);
  }
}

void expect_change_to_fail(Scene& scene) {
  EXPECT_EQ(scene.resume(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_FALSE(scene.has_written());
}

class RecreatedTopic : public testing::TestWithParam<std::pair<const char*, Change>> {};

TEST_P(RecreatedTopic, IsNotChanged) {
  for_each_pause(GetParam().second, [](Scene& scene) {
    scene.remove_topic("t");
    scene.create_topic("t", {{1}});
    expect_change_to_fail(scene);
  });
}

TEST_P(RecreatedTopic, IsNotChangedIfItsPredecessorWasRemovedByHand) {
  const auto check = [](Scene& scene) {
    scene.remove_by_hand();
    scene.create_topic("t", {{1}});
    expect_change_to_fail(scene);
  };
  for (const int32_t replica : {1, 2}) for_each_pause(GetParam().second, check, replica);
}

TEST_P(RecreatedTopic, AChangeOfADeletedTopicLeavesNoZnode) {
  for_each_pause(GetParam().second, [](Scene& scene) {
    scene.remove_topic("t");
    expect_change_to_fail(scene);
  });
}

TEST_P(RecreatedTopic, NoGuardAppearsOnceADeletionHasBegun) {
  const auto check = [](Scene& scene) {
    scene.begin_deletion();
    scene.expect_no_new_guard();
  };
  for (const int32_t replica : {1, 2}) for_each_pause(GetParam().second, check, replica);
}

// Both deletions give the partition's state the same version.
TEST_P(RecreatedTopic, NoGuardAppearsInTheDeletionOfASuccessor) {
  for (size_t operations = 0; operations < 3; ++operations) {
    Scene scene;
    scene.begin_deletion();
    ASSERT_TRUE(scene.pause_after(operations, GetParam().second));
    scene.finish_deletion();
    scene.create_topic("t", {{1}});
    scene.step();
    scene.begin_deletion();
    scene.expect_no_new_guard();
  }
}

TEST_P(RecreatedTopic, IsNotChangedIfTheChangeBeganDuringTheDeletion) {
  for (size_t operations = 0; operations < 4; ++operations) {
    Scene scene;
    scene.begin_deletion();
    ASSERT_TRUE(scene.pause_after(operations, GetParam().second));
    scene.finish_deletion();
    scene.create_topic("t", {{1}});
    expect_change_to_fail(scene);
  }
}

TEST_P(RecreatedTopic, DeletionsOfOtherTopicsDoNotDelayTheChange) {
  Scene scene;
  scene.pause_after(0, GetParam().second);
  for (int operations = 0; operations < 12 && !scene.outcome; ++operations) {
    scene.step();
    scene.remove_topic("other");
    scene.create_topic("other", {{1}});
  }
  ASSERT_TRUE(scene.outcome);
  EXPECT_EQ(scene.resume(), ErrorCode::NONE);
}

TEST_P(RecreatedTopic, TheChangeSurvivesTheLossOfEachResponse) {
  for (const bool is_performed : {true, false}) {
    for_each_pause(GetParam().second, [&](Scene& scene) {
      scene.session.lose_writes(2, is_performed);
      EXPECT_EQ(scene.resume(), ErrorCode::NONE);
      EXPECT_TRUE(scene.has_written());
    });
  }
}

TEST_P(RecreatedTopic, NoGuardRemainsIfThePartitionGetsAStateDuringARetry) {
  Scene scene(2);
  ASSERT_TRUE(scene.pause_after(3, GetParam().second));  // It is about to create its guard.
  scene.start(2);
  ASSERT_TRUE(scene.zookeeper.has(znodes::partition_state_path("t", PartitionIndex(0))));
  scene.session.lose_writes(1, true);
  EXPECT_EQ(scene.resume(), ErrorCode::NONE);
}

TEST_P(RecreatedTopic, AnUnknownIdDoesNotFailTheChange) {
  for (const bool topic_has_id : {true, false}) {
    Scene scene;
    znodes::Topic topic = *znodes::parse_topic("t", *scene.zookeeper.data(kTopic));
    const TopicId meant = topic_has_id ? TopicId() : std::exchange(topic.id, TopicId());
    scene.stop(1);  // The controller would write the id again.
    scene.zookeeper.put(kTopic, znodes::encode(topic));
    scene.zookeeper.put("/controller", znodes::encode(znodes::Controller{BrokerId(1), {1}, -1}));
    GetParam().second(scene.session, meant, [&](Status status) { scene.outcome = status; });
    EXPECT_EQ(scene.resume(), ErrorCode::NONE);
  }
}

// Without an id, the zxid of the znode that the third operation reads identifies the topic.
TEST_P(RecreatedTopic, IsNotChangedIfTheBrokerKnewNoId) {
  for (const bool is_successor_marked : {false, true}) {
    Scene scene;
    scene.id = TopicId();
    ASSERT_TRUE(scene.pause_after(3, GetParam().second));
    scene.remove_topic("t");
    scene.create_topic("t", {{1}});
    if (is_successor_marked) scene.begin_deletion();
    expect_change_to_fail(scene);
  }
}

TEST_P(RecreatedTopic, AnotherChangeOfTheSessionDoesNotRemoveTheGuard) {
  Scene scene;
  std::optional<Status> first;
  scene.session.hold();
  shorten_retention(scene.session, scene.id, [&](Status status) { first = std::move(status); });
  for (int operations = 0; operations < 4; ++operations) scene.step();
  ASSERT_FALSE(first);  // It has created its guard, and will end while the other change runs.
  scene.pause_after(0, GetParam().second);
  EXPECT_EQ(scene.resume(), ErrorCode::NONE);
  EXPECT_TRUE(first && first->ok());
}

TEST_P(RecreatedTopic, TheChangeFailsIfEveryAttemptToCreateTheGuardIsLost) {
  Scene scene;
  scene.pause_after(0, GetParam().second);
  scene.session.lose_writes(kZnodeAttemptsMax, false);
  EXPECT_NE(scene.resume(), ErrorCode::NONE);
  EXPECT_TRUE(scene.outcome);
  EXPECT_FALSE(scene.has_written());
}

INSTANTIATE_TEST_SUITE_P(Changes, RecreatedTopic,
                         testing::Values(std::pair("Config", Change(shorten_retention)),
                                         std::pair("Partitions", Change(add_a_partition)),
                                         std::pair("Deletion", Change(delete_topic))),
                         [](const auto& each) { return each.param.first; });

TEST(RecreatedTopicDeletion, IsNotRepeatedAfterALostResponse) {
  Scene scene;
  ASSERT_TRUE(scene.pause_after(4, delete_topic));  // It has created its guard.
  scene.session.lose_writes(1, true);
  scene.session.release();
  while (!scene.zookeeper.has(kDeletion)) ASSERT_TRUE(scene.loop.run_one());
  scene.session.hold();
  scene.loop.run_ready();
  ASSERT_FALSE(scene.zookeeper.has(kTopic));
  scene.create_topic("t", {{1}});
  EXPECT_EQ(scene.resume(), ErrorCode::NONE);
  EXPECT_TRUE(scene.zookeeper.has(kTopic));
}

TEST(RecreatedTopicPartitions, ASuccessorsPartitionsDoNotConfirmALostWrite) {
  Scene scene;
  ASSERT_TRUE(scene.pause_after(6, add_a_partition));  // It is about to write the partition.
  scene.session.lose_writes(1, false);
  scene.step();
  scene.remove_topic("t");
  scene.create_topic("t", {{1}, {1}});
  EXPECT_NE(scene.resume(), ErrorCode::NONE);
  EXPECT_TRUE(scene.outcome);
  EXPECT_FALSE(scene.has_written());
}

// Kafka removes the mark last.
TEST(RecreatedTopicConfig, IsNotWrittenBetweenTheRemovalsOfTopicAndMark) {
  Scene scene;
  scene.stop(1);
  scene.zookeeper.put("/controller", znodes::encode(znodes::Controller{BrokerId(1), {1}, -1}));
  scene.zookeeper.put(kDeletion, std::nullopt);
  ASSERT_TRUE(scene.pause_after(3, shorten_retention));  // It has read the mark and the topic.
  scene.remove_by_hand();
  expect_change_to_fail(scene);
}

TEST(OutdatedDeletionMark, IsRemovedOnceTheTopicIsRemovedByHand) {
  Scene scene;
  scene.begin_deletion();
  scene.remove_by_hand();
  EXPECT_FALSE(scene.zookeeper.has(kDeletion));
}

// The broker that delays the deletion is down, so that it does not delay the successor too.
struct StuckDeletion : Scene {
  StuckDeletion() : Scene(2) {
    zookeeper.put(kDeletion, std::nullopt);
    loop.run_ready();
  }

  void expect_successor_to_stay() {
    remove_topic("other");  // The controller reads all marks again.
    EXPECT_TRUE(zookeeper.has(znodes::partition_state_path("t", PartitionIndex(0))));
    EXPECT_FALSE(zookeeper.has(kDeletion));
  }
};

TEST(OutdatedDeletionMark, DoesNotDeleteASuccessor) {
  StuckDeletion scene;
  scene.replace_topic();
  scene.loop.run_ready();
  scene.expect_successor_to_stay();
}

TEST(OutdatedDeletionMark, DoesNotDeleteASuccessorUnderTheNextController) {
  StuckDeletion scene;
  scene.stop(1);
  scene.replace_topic();
  scene.start(1);
  scene.expect_successor_to_stay();
}

TEST(OutdatedDeletionMark, ANewMarkStillDeletesTheSuccessor) {
  StuckDeletion scene;
  scene.zookeeper.erase(kDeletion);
  scene.replace_topic();
  scene.zookeeper.put(kDeletion, std::nullopt);
  scene.loop.run_ready();
  EXPECT_FALSE(scene.zookeeper.has(kTopic));
  EXPECT_FALSE(scene.zookeeper.has(kDeletion));
}

// The controller is paused between any two of its operations while the topic is replaced.
TEST(OutdatedDeletionMark, DoesNotCancelTheDeletionOfASuccessor) {
  for (int operations = 0; operations < 4; ++operations) {
    SCOPED_TRACE(operations);
    Scene scene;
    FakeSession& controller = *scene.nodes.at(1)->session;
    controller.hold();
    scene.zookeeper.put(kDeletion, std::nullopt);
    scene.loop.run_ready();
    for (int i = 0; i < operations; ++i) scene.step(controller);
    scene.zookeeper.erase(kDeletion);
    scene.replace_topic();
    scene.zookeeper.put(kDeletion, std::nullopt);
    controller.release();
    scene.loop.run_ready();
    EXPECT_FALSE(scene.zookeeper.has(kTopic));
    EXPECT_FALSE(scene.zookeeper.has(kDeletion));
  }
}

TEST(DeletionMark, AnUnreadableOneDoesNotEndTheTerm) {
  for (const bool denies_exists : {false, true}) {
    Scene scene;
    const ZnodeData epoch = scene.zookeeper.data("/controller_epoch");
    scene.zookeeper.deny_reading(kDeletion, denies_exists);
    scene.zookeeper.put(kDeletion, std::nullopt);
    scene.loop.run_ready();
    EXPECT_EQ(scene.zookeeper.has(kTopic), denies_exists);
    EXPECT_FALSE(scene.zookeeper.has(kDeletion));
    EXPECT_EQ(scene.controller(), 1);
    EXPECT_EQ(scene.zookeeper.data("/controller_epoch"), epoch);
  }
}

TEST(DeletionMark, ATopicReturnsIfItsMarkIsRemovedByHand) {
  Scene scene;
  scene.zookeeper.put(std::string(remote_layout::kStoreZnode), std::nullopt);
  scene.begin_deletion();
  scene.zookeeper.erase(kDeletion);
  scene.loop.run_ready();
  scene.nodes.at(1)->peers.release(BrokerId(1));
  scene.loop.advance(Duration::seconds(6));
  EXPECT_NE(scene.nodes.at(1)->view.get()->topic("t"), nullptr);
  EXPECT_FALSE(scene.zookeeper.has(std::string(remote_layout::kDeletedTopicsZnode)));
}

TEST(DeletionMark, AStreamOfThemDoesNotStarveOtherChanges) {
  Scene scene;
  FakeSession& controller = *scene.nodes.at(1)->session;
  controller.hold();
  scene.zookeeper.put(znodes::delete_topic_path("first"), std::nullopt);
  scene.loop.run_ready();
  znodes::Topic grown = *znodes::parse_topic("t", *scene.zookeeper.data(kTopic));
  grown.partitions[PartitionIndex(1)] = {BrokerId(1)};
  scene.zookeeper.put(kTopic, znodes::encode(grown));
  for (int operations = 0; operations < 20; ++operations) {
    scene.zookeeper.put(znodes::delete_topic_path(std::to_string(operations)), std::nullopt);
    scene.step(controller);
  }
  EXPECT_TRUE(scene.zookeeper.has(znodes::partition_state_path("t", PartitionIndex(1))));
}

}  // namespace
}  // namespace quokka::recreated_topic_test
