// Tests the ledger through GroupShard, with a real journal over a log in memory.
#include "broker/group/session_ledger.h"

#include <gtest/gtest.h>

#include "broker/group/group_shard.h"
#include "broker/journal/testing/memory_journal_log.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka::session_ledger_test {
namespace {

// Each protocol has a group of its name. All sessions last 45 seconds.
class SessionLedgerTest : public ::testing::Test, private JournalLogs, private Pool {
 protected:
  using Counts = std::vector<size_t>;

  SessionLedgerTest() {
    PartitionView partition;
    partition.leader = BrokerId(1);
    ClusterUpdate update;
    update.topics.push_back({"__consumer_offsets", TopicId{7, 9}, {partition}});
    view_.apply(update);
    change_coordinator();
  }

  void change_coordinator() {
    shard_.journal().resign(std::nullopt);
    shard_.journal().lead(LeaderEpoch(0));
    loop_.run_ready();
    loop_.advance(Duration::millis(1));
  }
  void wait_s(int seconds) { loop_.advance(Duration::seconds(seconds)); }
  void join_classic(const std::string& client, const std::string& member_id = "") {
    JoinGroup join;
    join.group = "classic";
    join.member_id = member_id;
    join.client_id = client;
    join.unique = "1";
    join.session_timeout_ms = 45'000;
    join.rebalance_timeout_ms = 300'000;
    join.protocol_type = "consumer";
    join.protocols = {{"range", ""}};
    shard_.join(join, [](const JoinAnswer&) {});
  }
  void form_classic(const std::vector<std::string>& clients) {
    for (const std::string& client : clients) join_classic(client);
    wait_s(10);
    SyncGroup sync;
    sync.group = "classic";
    sync.member_id = "a-1";
    sync.generation = 1;
    shard_.sync(sync, [](const SyncAnswer& reply) { EXPECT_EQ(reply.error, ErrorCode::NONE); });
    loop_.run_ready();
  }
  void form_groups() {
    form_classic({"a"});
    send_heartbeats();
  }
  ErrorCode beat_classic() { return shard_.heartbeat("classic", {"a-1", std::nullopt, {}}, 1); }
  void send_heartbeats() {
    EXPECT_EQ(beat_classic(), ErrorCode::NONE);
    ConsumerHeartbeat consumer;
    consumer.group = "consumer";
    consumer.member_id = "a";
    consumer.member_epoch = consumer_epoch_;
    consumer.rebalance_timeout_ms = 300'000;
    consumer.topics = std::set<std::string>{"t"};
    consumer.owned.emplace();
    shard_.consumer_heartbeat(consumer, [this](const ConsumerHeartbeatAnswer& reply) {
      consumer_epoch_ = reply.member_epoch;
    });
    ShareHeartbeat share;
    share.group = "share";
    share.member_id = "a";
    share.member_epoch = share_epoch_;
    share.topics = consumer.topics;
    shard_.shares().heartbeat(
        share, [this](Result<ShareHeartbeatReply> reply) { share_epoch_ = reply->member_epoch; });
    loop_.run_ready();
  }
  Counts member_counts() const {
    Counts counts;
    for (const GroupOverview& group : shard_.list()) counts.push_back(group.members);
    return counts;
  }
  void expect_sessions_to_end_after_s(int seconds) {
    wait_s(seconds - 1);
    EXPECT_EQ(member_counts(), (Counts{1, 1, 1}));
    wait_s(1);
    EXPECT_EQ(member_counts(), (Counts{0, 0, 0}));
  }

  LogCapture capture_{LogLevel::warn};
  ManualLoop loop_;
  ViewHolder view_;
  DeletionHold hold_;
  std::shared_ptr<MemoryJournalLog> log_ = std::make_shared<MemoryJournalLog>();
  int32_t consumer_epoch_ = 0, share_epoch_ = 0;
  GroupShard shard_{{}, {}, {loop_, *this, *this}, {view_, {}, hold_}, {}};

 private:
  JournalLogPtr find(const TopicPartition&) override { return log_; }
  void run(Task work) override { loop_.post(std::move(work)); }
};

TEST_F(SessionLedgerTest, SilenceAddsUpAcrossCoordinators) {
  form_groups();
  change_coordinator();
  for (const int seconds : {12, 0, 18}) {
    wait_s(seconds);
    change_coordinator();
  }
  expect_sessions_to_end_after_s(15);
}

TEST_F(SessionLedgerTest, ASilentMemberHasTimeToFindTheNewCoordinator) {
  form_groups();
  change_coordinator();
  wait_s(44);
  change_coordinator();
  expect_sessions_to_end_after_s(10);
}

TEST_F(SessionLedgerTest, AHeartbeatRestoresTheWholeSessionEvenIfTheFirstWriteFails) {
  form_groups();
  change_coordinator();
  wait_s(30);
  send_heartbeats();
  log_->rejects = [] { return true; };
  wait_s(6);
  log_->rejects = nullptr;
  wait_s(6);
  change_coordinator();
  expect_sessions_to_end_after_s(45);
}

TEST_F(SessionLedgerTest, HealthyMembersCauseNoRecords) {
  form_groups();
  const Offset end = log_->end;
  change_coordinator();
  wait_s(5);
  send_heartbeats();
  wait_s(30);
  EXPECT_EQ(log_->end, end);
}

TEST_F(SessionLedgerTest, AMemberThatWaitsForARebalanceIsNotSilent) {
  form_classic({"a", "b"});
  change_coordinator();
  join_classic("a", "a-1");
  wait_s(30);
  change_coordinator();
  wait_s(15);
  EXPECT_EQ(member_counts(), Counts{1});
  EXPECT_EQ(beat_classic(), ErrorCode::REBALANCE_IN_PROGRESS);
}

TEST_F(SessionLedgerTest, AClassicMemberStaysRemovedIfTheRebalanceIsInterrupted) {
  form_classic({"a", "b"});
  change_coordinator();
  wait_s(6);
  shard_.leave("classic", {{"b-1", std::nullopt, {}}});
  for (int i = 0; i < 2; ++i) {
    wait_s(6);
    change_coordinator();
    EXPECT_EQ(member_counts(), Counts{1});
    EXPECT_EQ(beat_classic(), ErrorCode::REBALANCE_IN_PROGRESS);
  }
}

}  // namespace
}  // namespace quokka::session_ledger_test
