#include "broker/queues/state/share_state_router.h"
#include "broker/peers/peer_router.h"

#include <gtest/gtest.h>

#include <set>

#include "broker/journal/partition_journal_log.h"
#include "broker/peers/testing/scripted_leader.h"
#include "broker/replica/testing/partition_for_test.h"
#include "coord/relay/relay.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/read_share_group_state.h"
#include "protocol/messages/write_share_group_state.h"

namespace quokka {
namespace share_state_router_test {
namespace {

// The router runs on broker 1, and the test plays broker 2. The topic has two partitions.
class ShareStateRouterTest : public ::testing::Test {
 protected:
  void give_leadership_to(BrokerId leader) {
    ClusterUpdate update;
    update.brokers = {{testing::kTwo, {{"PLAINTEXT", "b", 9092, 0}}, {}}};
    update.topics = {{std::string(kShareGroupStateTopic), {}, std::vector<PartitionView>(2)}};
    for (const int32_t index : {0, 1}) {
      PartitionView& partition = update.topics[0].partitions.edit(static_cast<size_t>(index));
      partition.index = PartitionIndex(index);
      partition.leader = leader;
      if (leader != testing::kOne) continue;
      ReplicaTable::RoleChange change;
      change.partition = {std::string(kShareGroupStateTopic), partition.index};
      change.role = on_.role(leader, 0, {leader});
      ASSERT_EQ(on_.table->become({change}).at(0), ErrorCode::NONE);
      coordinator_.lead(partition.index, LeaderEpoch(0));
    }
    if (leader.value < 0) update.topics.clear();
    view_.apply(update);
    topic_.on_view();
  }
  // Neighboring partitions have different coordinator partitions.
  static SharePartitionKey key(int32_t partition) {
    return {"g", Uuid{1, 2}, PartitionIndex(partition)};
  }
  ShareStateStore::Done note() {
    return [this](const Status& status) { results_.push_back(status.code()); };
  }
  void write(int32_t partition) {
    router_.write(key(partition), {1, LeaderEpoch(2), Offset(3), 4, {}}, note());
  }
  void respond(ErrorCode error) {
    WriteShareGroupStateResponse::WriteStateResult::PartitionResult partition;
    partition.error_code = error;
    WriteShareGroupStateResponse::WriteStateResult topic{{}, {&partition, 1}};
    remote_.answer(WriteShareGroupStateResponse{{&topic, 1}});
  }
  void wait(int64_t millis) {
    on_.run();
    on_.loop.advance(Duration::millis(millis));
    on_.run();
  }

  testing::ReplicasOnMemory on_;
  testing::ScriptedLeader remote_{on_.loop};
  ViewHolder view_;
  PartitionJournalLogs logs_{*on_.table, on_.loop};
  CoordinatorTopic topic_{kShareGroupStateTopic, view_, [](const std::string&, auto done) {
                            done(CoordinatorTopic::Assignment{TopicId(), 2});
                          }};
  ShareCoordinator coordinator_{ShareCoordinator::Settings(),
                                {std::vector<Loop*>(1, &on_.loop), on_.pool, logs_, topic_}};
  std::atomic<bool> is_offered_{true};
  int creations_ = 0;
  ShareStateRouter router_{
      {testing::kOne, LinkSettings{"PLAINTEXT", "broker-1"}, Duration::seconds(10), 3},
      {std::vector(1, ShareStateRouter::Network{on_.loop, remote_}), view_, coordinator_,
       is_offered_, nullptr, [this] { ++creations_; }}};
  std::vector<ErrorCode> results_;
};

TEST_F(ShareStateRouterTest, ReachesACoordinatorBehindACutThroughZookeeper) {
  give_leadership_to(testing::kTwo);
  struct Counter final : Random {
    uint64_t next() override { return ++last; }
    uint64_t last = 0;
  } random;
  FakeZookeeper zookeeper(on_.loop);
  zookeeper.put("/cluster", std::nullopt);
  FakeSession session(zookeeper, on_.loop), remote_session(zookeeper, on_.loop);
  const auto to_listener = [this](const std::string&, auto done) {
    remote_.connect("b", 9092, Duration::seconds(1), std::move(done));
  };
  ZookeeperRelay relay(testing::kOne, {on_.loop, session, random, {}});
  ZookeeperRelay remote_relay(testing::kTwo, {on_.loop, remote_session, random, to_listener});
  testing::ScriptedLeader silent(on_.loop);
  PeerRouter peers({on_.loop, view_, relay, silent, silent});
  peers.set_relayed({testing::kTwo});
  ShareStateRouter router({testing::kOne, LinkSettings{"PLAINTEXT", "broker-1"}},
                          {std::vector(1, ShareStateRouter::Network{on_.loop, silent}), view_,
                           coordinator_, is_offered_, nullptr, [] {}, &peers});
  const auto run = [&] {
    for (int i = 0; i < 10; ++i) {
      relay.tick();
      remote_relay.tick();
      wait(100);
    }
  };
  run();
  router.write(key(0), {1, LeaderEpoch(2), Offset(3), 4, {}}, note());
  run();
  respond(ErrorCode::NONE);
  run();
  EXPECT_EQ(results_, std::vector{ErrorCode::NONE});
}

TEST_F(ShareStateRouterTest, CreatesTheTopicAndCallsALocalCoordinatorDirectly) {
  give_leadership_to(kNoLeader);
  router_.initialize(key(0), 1, Offset(0), note());
  EXPECT_EQ(creations_, 1);
  give_leadership_to(testing::kOne);
  wait(100);
  write(0);
  write(1);
  EXPECT_EQ(results_.size(), 1u) << "no callback runs within the call";
  on_.run();
  EXPECT_EQ(std::multiset(results_.begin(), results_.end()),
            (std::multiset{ErrorCode::NONE, ErrorCode::NONE, ErrorCode::GROUP_ID_NOT_FOUND}));
  EXPECT_EQ(remote_.connections(), 0u);
}

TEST_F(ShareStateRouterTest, PrunesARealLog) {
  give_leadership_to(testing::kOne);
  coordinator_.start();
  router_.initialize(key(0), 1, Offset(0), note());
  wait(100);
  write(0);
  for (int round = 0; round < 5; ++round) wait(300'000);
  const PartitionPtr log =
      on_.table->find(kShareGroupStateTopic, *coordinator_.partition_of(key(0)));
  EXPECT_EQ(log->state().log_start, Offset(2));
  EXPECT_EQ(log->state().log_end, Offset(3));
}

TEST_F(ShareStateRouterTest, PipelinesWritesOnOneConnectionForEachShard) {
  give_leadership_to(testing::kTwo);
  for (const int32_t partition : {0, 1, 2, 3}) write(partition);
  const auto request = remote_.expect<WriteShareGroupStateRequest>();
  EXPECT_EQ(request.topics[0].partitions[0].delivery_complete_count, 4);
  EXPECT_EQ(remote_.unanswered(), 3u);
  EXPECT_EQ(remote_.connections(), 2u);
  EXPECT_EQ(results_, std::vector{ErrorCode::COORDINATOR_NOT_AVAILABLE}) << "the limit is 3";
}

TEST_F(ShareStateRouterTest, RetriesOnlyTransientErrors) {
  give_leadership_to(testing::kTwo);
  write(0);
  on_.run();
  respond(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  wait(100);
  remote_.hang_up();
  wait(1000);
  respond(ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(results_, std::vector{ErrorCode::FENCED_LEADER_EPOCH});
}

TEST_F(ShareStateRouterTest, LeavesASilentCoordinatorOnceItIsReplaced) {
  give_leadership_to(testing::kTwo);
  router_.initialize(key(0), 1, Offset(0), note());
  wait(2000);
  ASSERT_EQ(remote_.unanswered(), 1u);
  give_leadership_to(testing::kOne);
  wait(500);
  EXPECT_EQ(results_, std::vector{ErrorCode::NONE});
}

TEST_F(ShareStateRouterTest, ARemoteReadReturnsTheWholeState) {
  give_leadership_to(testing::kTwo);
  ShareState state;
  router_.read(key(0), LeaderEpoch(7), [&](Result<ShareState> result) { state = *result; });
  on_.run();
  using Partition = ReadShareGroupStateResponse::ReadStateResult::PartitionResult;
  Partition::StateBatch batch{Offset(6), Offset(8), 2, 1};
  Partition partition{{}, ErrorCode::NONE, std::nullopt, 3, Offset(5), {&batch, 1}};
  ReadShareGroupStateResponse::ReadStateResult topic{{}, {&partition, 1}};
  remote_.answer(ReadShareGroupStateResponse{{&topic, 1}});
  const StateBatch expected{Offset(6), Offset(8), DeliveryState::acknowledged, 1};
  EXPECT_EQ(state, (ShareState{3, LeaderEpoch(7), Offset(5), 3, {expected}}));
}

TEST_F(ShareStateRouterTest, OnlyUsesAnExistingTopicWhileShareGroupsAreNotOffered) {
  is_offered_ = false;
  give_leadership_to(kNoLeader);
  write(0);
  wait(1000);
  give_leadership_to(testing::kTwo);
  wait(1000);
  respond(ErrorCode::NONE);
  EXPECT_EQ(results_, std::vector{ErrorCode::NONE});
  EXPECT_EQ(creations_, 0);
}

TEST_F(ShareStateRouterTest, NamesTheMissingFeatureWhenSuchACoordinatorHangsUp) {
  is_offered_ = false;
  give_leadership_to(testing::kTwo);
  std::optional<Status> result;
  router_.initialize(key(0), 1, Offset(0), [&](const Status& status) { result = status; });
  int attempts = 0;
  for (int step = 0; step < 150 && !result; ++step) {
    wait(100);
    if (remote_.unanswered() == 0) continue;
    ++attempts;
    remote_.hang_up();
  }
  ASSERT_TRUE(result && !result->ok());
  EXPECT_NE(result->error().message.find("does not offer share groups"), std::string::npos);
  EXPECT_LE(attempts, 6);
}

}  // namespace
}  // namespace share_state_router_test
}  // namespace quokka
