// Tests share groups through their shard, with a real journal over a log in memory.
#include "broker/queues/groups/share_shard.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "broker/group/testing/fake_topics.h"
#include "broker/journal/testing/memory_journal_log.h"
#include "broker/queues/groups/share_records.h"
#include "broker/queues/groups/state_calls.h"
#include "broker/queues/state/testing/memory_share_state_store.h"
#include "protocol/base/invariants.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka::share_shard_test {
namespace {

using Topics = std::set<std::string>;

class ShareGroupShardTest : public testing::Test,
                            private JournalState,
                            private JournalLogs,
                            private Pool {
 protected:
  ShareGroupShardTest() {
    topics_.set("t", 2);
    reload();
  }

  void reload() {
    journal_.resign(std::nullopt);
    journal_.lead(LeaderEpoch(0));
    loop_.run_ready();
  }
  // Sends a heartbeat as a client would, and remembers the member's epoch and assignment.
  ErrorCode beat(const std::string& id, std::optional<Topics> topics = std::nullopt,
                 std::optional<int32_t> epoch = std::nullopt) {
    ShareHeartbeat request;
    request.group = group_;
    request.member_id = id;
    request.member_epoch = epoch.value_or(clients_[id].member_epoch);
    request.topics = std::move(topics);
    request.why_not_offered = why_not_offered_;
    shard_.heartbeat(request, [this, id](Result<ShareHeartbeatReply> reply) {
      error_ = reply.code();
      if (!reply) return;
      if (!reply->assignment) reply->assignment = clients_[id].assignment;
      clients_[id] = *reply;
    });
    return settled();
  }
  ErrorCode join(const std::string& id, Topics topics = {"t"}) { return beat(id, topics, 0); }
  ErrorCode leave(const std::string& id) { return beat(id, std::nullopt, -1); }
  ShareGroupShard::Changed changed() {
    return [this](Result<std::vector<Status>> results) {
      error_ = results ? results->front().code() : results.code();
    };
  }
  ErrorCode alter(int32_t partition, int64_t offset) {
    shard_.alter_offsets(
        {group_, {{{"t", PartitionIndex(partition)}, Offset(offset)}}, std::nullopt}, changed());
    return settled();
  }
  // Makes the change of a link.
  ErrorCode copy(int64_t offset, int64_t since_ms = 0) {
    shard_.alter_offsets(
        {group_, {{{"t", PartitionIndex(0)}, Offset(offset)}}, std::nullopt, {{"t", since_ms}}},
        changed());
    return settled();
  }
  ErrorCode delete_group() {
    shard_.delete_group(group_, changed());
    return settled();
  }
  // kPending if there is no response yet.
  ErrorCode settled() {
    loop_.run_ready();
    return std::exchange(error_, kPending);
  }
  size_t assigned(const std::string& id) {
    size_t count = 0;
    for (const auto& [topic, indexes] : clients_[id].assignment.value()) count += indexes.size();
    return count;
  }
  ShareState& state(int32_t partition) {
    return store_.states.at({"g", topics_.find("t")->id, PartitionIndex(partition)});
  }
  void expect_assignments_have_state();
  void take_random_step(std::mt19937& random);

  static constexpr ErrorCode kPending = ErrorCode::UNKNOWN_SERVER_ERROR;
  LogCapture capture_{LogLevel::warn};
  ManualLoop loop_;
  FakeTopics topics_;
  std::shared_ptr<MemoryJournalLog> log_ = std::make_shared<MemoryJournalLog>();
  MemoryShareStateStore store_{loop_};
  std::string group_ = "g";
  bool zookeeper_confirms_ = true;
  std::optional<std::string> why_not_offered_;
  std::map<std::string, ShareHeartbeatReply> clients_;
  ErrorCode error_ = kPending;
  Journal journal_{{}, {loop_, *this, *this}, *this};
  ShareGroupShard shard_{ShareGroupSettings{.members_max = 300, .groups_max = 2}, ports()};

 private:
  ShareGroupShard::Ports ports() {
    const auto find_deleted = [this](const std::map<TopicId, std::string>& missing,
                                     Function<void(std::set<TopicId>)> done) {
      std::set<TopicId> deleted;
      for (const auto& [id, topic] : missing) {
        if (zookeeper_confirms_ && !topics_.name_of(id)) deleted.insert(id);
      }
      done(deleted);
    };
    const auto read_ends = [](const std::vector<TopicPartition>& partitions,
                              Function<void(EndOffsets)> done) {
      EndOffsets ends;
      for (const TopicPartition& each : partitions) ends[each] = Offset(7);
      done(ends);
    };
    const ShareGroupPorts broker{[this]() -> ShareStateStore& { return store_; }, read_ends};
    return {loop_,  journal_,     topics_,
            broker, find_deleted, [](const std::string&) { return false; }};
  }
  void apply(const JournalRecord& record) override { EXPECT_TRUE(shard_.apply(record)); }
  void apply_marker(ProducerId, bool) override {}
  void on_loaded() override { shard_.on_loaded(); }
  void on_unloaded() override { shard_.on_unloaded(); }
  JournalLogPtr find(const TopicPartition&) override { return log_; }
  void run(Task work) override { loop_.post(std::move(work)); }
};

TEST_F(ShareGroupShardTest, AssignsAPartitionOnlyAfterItsStateIsAnnouncedAndInitialized) {
  log_->holds = store_.holds = true;
  EXPECT_EQ(join("a"), kPending);
  EXPECT_TRUE(store_.held.empty());
  log_->holds = false;
  log_->commit();
  EXPECT_EQ(settled(), ErrorCode::NONE);
  EXPECT_EQ(beat("a"), ErrorCode::NONE);
  EXPECT_EQ(assigned("a"), 0U);
  EXPECT_EQ(clients_["a"].heartbeat_interval_ms, 100);
  store_.release();
  settled();
  EXPECT_EQ(beat("a"), ErrorCode::NONE);
  EXPECT_EQ(assigned("a"), 2U);
  EXPECT_EQ(clients_["a"].heartbeat_interval_ms, 5000);
}

TEST_F(ShareGroupShardTest, OnlyAddedPartitionsStartAtZeroEvenAfterFailuresAndAFailover) {
  store_.failure = ErrorCode::REQUEST_TIMED_OUT;
  join("a");
  topics_.set("t", 3);
  reload();
  store_.failure = ErrorCode::NONE;
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(state(0).start_offset, Offset(-1));
  EXPECT_EQ(state(1).start_offset, Offset(-1));
  EXPECT_EQ(state(2).start_offset, Offset(0));
  beat("a");
  EXPECT_EQ(assigned("a"), 3U);
}

TEST_F(ShareGroupShardTest, AResetStoresTheLeaderEpochThatRevealsALaterTruncation) {
  topics_.set_leader_epoch(LeaderEpoch(4));
  ASSERT_EQ(alter(0, 100), ErrorCode::NONE);
  EXPECT_EQ(state(0).start_offset, Offset(100));
  EXPECT_EQ(state(0).leader_epoch, LeaderEpoch(4));
  topics_.set_leader_epoch(LeaderEpoch(6));
  ASSERT_EQ(alter(0, 100), ErrorCode::NONE);
  EXPECT_EQ(state(0).leader_epoch, LeaderEpoch(4)) << "the offset still refers to the older log";
}

TEST_F(ShareGroupShardTest, DescribesAPartitionThatWasAddedWhileTheGroupWasEmpty) {
  join("a");
  leave("a");
  topics_.set("t", 3);
  ShareOffsets offsets;
  shard_.describe_offsets({group_, std::nullopt, true},
                          [&](Result<ShareOffsets> read) { offsets = read.value(); });
  settled();
  ASSERT_EQ(offsets.size(), 3U);
  EXPECT_EQ(offsets[1].start, Offset(-1));
  EXPECT_EQ(offsets[2].start, Offset(0));
  EXPECT_EQ(offsets[2].lag, 7);
}

TEST_F(ShareGroupShardTest, ChecksMembersAndTheirEpochs) {
  EXPECT_EQ(beat("a", std::nullopt, 3), ErrorCode::GROUP_ID_NOT_FOUND);
  EXPECT_EQ(join("a", {}), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(join(std::string(37, 'a')), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(join("a", {std::string(600'000, 't')}), ErrorCode::INVALID_REQUEST);
  join("a");
  const int32_t first = clients_["a"].member_epoch;
  beat("a");
  ASSERT_GT(clients_["a"].member_epoch, first);
  // The response with the assignment was lost.
  clients_["a"].assignment->clear();
  EXPECT_EQ(beat("a", std::nullopt, first), ErrorCode::NONE);
  EXPECT_EQ(assigned("a"), 2U);
  EXPECT_EQ(beat("a", std::nullopt, 99), ErrorCode::FENCED_MEMBER_EPOCH);
  EXPECT_EQ(beat("b", std::nullopt, first), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST_F(ShareGroupShardTest, ASilentMemberLosesItsPartitionsAlsoAfterAFailover) {
  join("a");
  join("b");
  reload();
  loop_.advance(Duration::seconds(44));
  EXPECT_EQ(beat("a"), ErrorCode::NONE);
  EXPECT_EQ(assigned("a"), 1U);
  loop_.advance(Duration::seconds(1));
  beat("a");
  EXPECT_EQ(assigned("a"), 2U);
  EXPECT_EQ(beat("b"), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST_F(ShareGroupShardTest, AClosedGateStopsOnlyTheFirstMember) {
  join("a");
  why_not_offered_ = "broker 3 runs Kafka";
  EXPECT_EQ(join("b"), ErrorCode::NONE);
  leave("a");
  leave("b");
  EXPECT_EQ(join("a"), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(delete_group(), ErrorCode::NONE);
}

TEST_F(ShareGroupShardTest, StateEpochsRiseAcrossDeletionFailoverAndCompaction) {
  int32_t highest = 0;
  for (const bool compacts : {false, false, true, false}) {
    ASSERT_EQ(alter(0, 7), ErrorCode::NONE);
    EXPECT_GT(state(0).state_epoch, std::exchange(highest, state(0).state_epoch));
    ASSERT_EQ(delete_group(), ErrorCode::NONE);
    EXPECT_TRUE(store_.states.empty());
    if (compacts) {
      log_ = std::make_shared<MemoryJournalLog>();
      loop_.advance(Duration::seconds(60));
    }
    reload();
    EXPECT_FALSE(shard_.has("g"));
  }
}

TEST_F(ShareGroupShardTest, AdministrationAndMembersExcludeEachOther) {
  join("a");
  EXPECT_EQ(alter(0, 7), ErrorCode::NON_EMPTY_GROUP);
  EXPECT_EQ(delete_group(), ErrorCode::NON_EMPTY_GROUP);
  leave("a");
  store_.holds = true;
  EXPECT_EQ(alter(0, 7), kPending);
  EXPECT_EQ(join("a"), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  EXPECT_EQ(delete_group(), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  store_.release();
  EXPECT_EQ(settled(), ErrorCode::NONE);
  EXPECT_EQ(join("a"), ErrorCode::NONE);
  EXPECT_EQ(state(0).start_offset, Offset(7));
}

TEST_F(ShareGroupShardTest, ALinkLeavesATopicThatWasUsedSinceItBecameAMirror) {
  ASSERT_EQ(copy(3), ErrorCode::NONE);
  reload();
  ASSERT_EQ(copy(4), ErrorCode::NONE);
  join("a");
  loop_.advance(Duration::seconds(2));
  const int64_t left_ms = loop_.wall_now().ms;
  EXPECT_EQ(copy(5, left_ms), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
  leave("a");
  loop_.advance(Duration::seconds(2));
  reload();
  EXPECT_EQ(copy(5, left_ms), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
  EXPECT_EQ(state(0).start_offset, Offset(4));
  EXPECT_EQ(copy(5, left_ms + 1), ErrorCode::NONE);
  ASSERT_EQ(alter(1, 2), ErrorCode::NONE);
  EXPECT_EQ(copy(6, left_ms + 1), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
  shard_.delete_offsets(group_, {"t"}, changed());
  ASSERT_EQ(settled(), ErrorCode::NONE);
  EXPECT_EQ(copy(6), ErrorCode::NONE);
}

TEST_F(ShareGroupShardTest, ALinkCopiesBesideTheMembersOfOtherTopics) {
  topics_.set("u", 1);
  join("a", {"u"});
  store_.holds = true;
  EXPECT_EQ(copy(3), kPending);
  EXPECT_EQ(beat("a"), ErrorCode::NONE);
  EXPECT_EQ(beat("a", Topics{"t"}), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  store_.release();
  EXPECT_EQ(settled(), ErrorCode::NONE);
  EXPECT_EQ(state(0).start_offset, Offset(3));
}

TEST_F(ShareGroupShardTest, StateOfAnEarlierReleaseCountsAsUsedUntilItIsLoaded) {
  ASSERT_EQ(copy(3), ErrorCode::NONE);
  JournalEntry old =
      encode_share_group_record("g", ShareTopicsRecord{shard_.groups().at("g").state});
  old.headers.pop_back();
  journal_.append({old}, {}, [](ErrorCode) {});
  reload();
  loop_.advance(Duration::seconds(1));
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(copy(4), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
  EXPECT_EQ(copy(4, loop_.wall_now().ms), ErrorCode::NONE);
}

TEST_F(ShareGroupShardTest, ARejectedWriteCreatesNoGroup) {
  log_->rejects = [] { return true; };
  EXPECT_EQ(join("a"), ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(alter(0, 7), ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_FALSE(shard_.has("g"));
  EXPECT_TRUE(store_.states.empty());
}

TEST_F(ShareGroupShardTest, ErasesTheStateOfATopicOnlyWhenZookeeperConfirmsItsDeletion) {
  join("a");
  leave("a");
  topics_.remove("t");
  zookeeper_confirms_ = false;
  shard_.check_topics();
  loop_.advance(Duration::seconds(20));
  EXPECT_EQ(store_.states.size(), 2U);
  zookeeper_confirms_ = true;
  store_.failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  loop_.advance(Duration::seconds(5));
  store_.failure = ErrorCode::NONE;
  reload();
  EXPECT_TRUE(store_.states.empty());
  EXPECT_TRUE(shard_.groups().at("g").state.topics.empty());
}

TEST_F(ShareGroupShardTest, AJoinWritesLittleAndAHeartbeatNothingInALargeGroup) {
  topics_.set("t", 600);
  store_.holds = true;
  join("0");
  EXPECT_EQ(store_.held.size(), kStateCallsInFlightMax);
  store_.release();
  for (int i = 1; i < 299; ++i) join(std::to_string(i));
  const auto bytes_of_heartbeats = [this] {
    const size_t before = log_->bytes.size();
    for (int i = 0; i < 299; ++i) beat(std::to_string(i));
    return log_->bytes.size() - before;
  };
  bytes_of_heartbeats();
  EXPECT_EQ(bytes_of_heartbeats(), 0U);
  const size_t before = log_->bytes.size();
  EXPECT_EQ(join("last"), ErrorCode::NONE);
  bytes_of_heartbeats();
  EXPECT_LT(log_->bytes.size() - before, 1000U);
  EXPECT_EQ(join("extra"), ErrorCode::GROUP_MAX_SIZE_REACHED);
}

TEST_F(ShareGroupShardTest, ANewGroupIsRejectedAtTheLimitUntilAnotherIsDeleted) {
  ASSERT_EQ(alter(0, 5), ErrorCode::NONE);
  group_ = "second";
  ASSERT_EQ(join("a"), ErrorCode::NONE);
  EXPECT_EQ(join("b"), ErrorCode::NONE);
  group_ = "third";
  EXPECT_EQ(join("c"), ErrorCode::GROUP_MAX_SIZE_REACHED);
  EXPECT_EQ(alter(0, 5), ErrorCode::GROUP_MAX_SIZE_REACHED);
  group_ = "g";
  ASSERT_EQ(delete_group(), ErrorCode::NONE);
  group_ = "third";
  EXPECT_EQ(join("c"), ErrorCode::NONE);
}

// --- A random schedule

void ShareGroupShardTest::expect_assignments_have_state() {
  if (!shard_.has("g")) return;
  for (const auto& [id, member] : shard_.groups().at("g").members) {
    for (const auto& [topic, indexes] : member.target) {
      if (!topics_.name_of(topic)) continue;
      for (const PartitionIndex index : indexes)
        EXPECT_TRUE(store_.states.contains({"g", topic, index})) << id;
    }
  }
}

void ShareGroupShardTest::take_random_step(std::mt19937& random) {
  const std::string member = std::to_string(random() % 3);
  const std::string topic = random() % 2 == 0 ? "t" : "u";
  const std::optional<TopicFacts> facts = topics_.find(topic);
  switch (random() % 16) {
    case 0:
      join(member, {topic});
      break;
    case 1:
      join(member, {"t", "u"});
      break;
    case 2:
    case 3:
    case 4:
      leave(member);
      break;
    case 5:
      topics_.set(topic, facts ? facts->partitions + 1 : 1);
      break;
    case 6:
      topics_.remove(topic);
      shard_.check_topics();
      break;
    case 7:
      alter(0, 5);
      break;
    case 8:
      shard_.delete_offsets("g", {topic}, changed());
      break;
    case 9:
      delete_group();
      break;
    case 10:
      loop_.advance(Duration::seconds(random() % 30));
      break;
    case 11:
      store_.failure = random() % 3 == 0 ? ErrorCode::REQUEST_TIMED_OUT : ErrorCode::NONE;
      store_.failures_take_effect = random() % 2 == 0;
      break;
    case 12:
      store_.holds = true;
      break;
    case 13:
      // The calls of the old coordinator arrive, but it does not see their results.
      journal_.resign(std::nullopt);
      store_.release();
      reload();
      break;
    default:
      store_.release();
      beat(member);
  }
  loop_.run_ready();
}

TEST_F(ShareGroupShardTest, ARandomScheduleConvergesAndLeavesNoState) {
  const InvariantChecks invariants;
  for (uint32_t seed = 1; seed <= 25 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    log_ = std::make_shared<MemoryJournalLog>();
    reload();
    log_->rejects = [&random] { return random() % 10 == 0; };
    for (int step = 0; step < 120; ++step) {
      take_random_step(random);
      expect_assignments_have_state();
    }
    log_->rejects = nullptr;
    store_.failure = ErrorCode::NONE;
    store_.release();
    loop_.advance(Duration::seconds(60));
    topics_.set("t", 40);
    ASSERT_EQ(join("a"), ErrorCode::NONE);
    ASSERT_EQ(join("b"), ErrorCode::NONE);
    const ShareGroupState before = shard_.groups().at("g").state;
    const size_t bytes = log_->bytes.size();
    reload();
    EXPECT_EQ(shard_.groups().at("g").state, before);
    EXPECT_EQ(log_->bytes.size(), bytes);
    for (const char* id : {"a", "b"}) {
      EXPECT_EQ(beat(id), ErrorCode::NONE);
      EXPECT_EQ(assigned(id), 20U);
    }
    leave("a");
    leave("b");
    EXPECT_EQ(delete_group(), ErrorCode::NONE);
    EXPECT_TRUE(store_.states.empty());
    topics_.remove("t");
  }
}

TEST(ShareGroupRecords, SurviveEncoding) {
  const TopicId one{1, 1}, two{2, 2};
  const std::set<PartitionIndex> first{PartitionIndex(0)}, second{PartitionIndex(1)};
  const ShareGroupState state{{{one, {"t", first, second, false}}, {two, {"u", first, {}, true}}},
                              9};
  const std::vector<ShareGroupRecord> records{
      ShareMemberRecord{"m", ShareSubscription{"rack", "client", "/host", {"t", "u"}}},
      ShareEpochRecord{3},
      ShareTargetEpochRecord{2},
      ShareTargetRecord{"m", AssignedPartitions{{one, first}}},
      ShareAssignmentRecord{"m", ShareAssignment{3, 2, {{two, second}}}},
      ShareTopicsRecord{state}};
  for (size_t i = 0; i < records.size(); ++i) {
    const JournalEntry entry = encode_share_group_record("g", records[i]);
    EXPECT_EQ(size_t{entry.key[1]}, 10 + i);
    const std::vector<HeaderView> headers = entry.header_views();
    JournalRecord stored{entry.key, Bytes(*entry.value), Offset(0), ProducerId(), headers};
    EXPECT_TRUE(decode_share_group_record(stored)->record == records[i]) << i;
    stored.value = stored.value->first(3);
    EXPECT_FALSE(decode_share_group_record(stored));
  }
}

}  // namespace
}  // namespace quokka::share_shard_test
