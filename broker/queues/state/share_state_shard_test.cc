#include "broker/queues/state/share_state_shard.h"

#include <gtest/gtest.h>

#include <map>

#include "broker/journal/testing/log_in_memory.h"
#include "broker/log/testing/test_log.h"
#include "protocol/base/invariants.h"
#include "protocol/base/log.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka {
namespace share_state_shard_test {
namespace {

using Kind = ShareStateOperation::Kind;
using Reply = std::shared_ptr<std::optional<Result<ShareState>>>;
const SharePartitionKey kKey{"g", Uuid{1, 2}, PartitionIndex(0)};

// One shard whose log commits and changes its leader when the test says so.
struct ShardOnMemory final : JournalLogs {
  ShardOnMemory() {
    log->batches_a_read = 3;
    shard.journal().lead(log->epoch);
    run();
  }
  JournalLogPtr find(const TopicPartition&) override { return log; }

  void run() { testing::run_all(pool, loop); }
  void commit() {
    log->commit_all();
    run();
  }
  Reply begin(const ShareStateOperation& operation) {
    auto reply = std::make_shared<Reply::element_type>();
    shard.run(operation, [reply](Result<ShareState> result) { *reply = std::move(result); });
    run();
    return reply;
  }
  Result<ShareState> complete(Kind kind, ShareState state) {
    const Reply reply = begin({kind, kKey, std::move(state)});
    commit();
    return reply->value();
  }
  // The new coordinator has only the committed records.
  void fail_over() {
    log->lose_leadership();
    shard.journal().resign(log->epoch);
    run();
    log->gain_leadership();
    shard.journal().lead(log->epoch);
    run();
  }

  LogCapture messages;
  ManualLoop loop;
  testing::ManualPool pool;
  std::shared_ptr<LogInMemory> log = std::make_shared<LogInMemory>();
  ShareStateShard shard{{4, Duration::seconds(1)}, {}, {loop, pool, *this}};
};

ShareState epochs(int32_t state_epoch, int32_t leader_epoch, int64_t start = -1) {
  return {state_epoch, LeaderEpoch(leader_epoch), Offset(start), -1, {}};
}

class ShareStateShardTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(on_.complete(Kind::initialize, epochs(2, -1, 10))); }
  Offset start() { return on_.complete(Kind::summarize, {})->start_offset; }

  ShardOnMemory on_;
};

TEST_F(ShareStateShardTest, Q1OnlyAHigherStateEpochReplacesTheState) {
  ASSERT_TRUE(on_.complete(Kind::write, epochs(2, 0, 20)));
  EXPECT_TRUE(on_.complete(Kind::initialize, epochs(2, -1, 10)));
  EXPECT_EQ(on_.complete(Kind::initialize, epochs(1, -1, 5)).code(), ErrorCode::FENCED_STATE_EPOCH);
  EXPECT_EQ(start(), Offset(20));
  EXPECT_TRUE(on_.complete(Kind::initialize, epochs(3, -1, 0)));
  EXPECT_EQ(on_.complete(Kind::write, epochs(2, 0, 30)).code(), ErrorCode::FENCED_STATE_EPOCH);
  EXPECT_EQ(start(), Offset(0));
}

TEST_F(ShareStateShardTest, Q2TheFenceOfAReadSurvivesAFailover) {
  ASSERT_TRUE(on_.complete(Kind::read, epochs(0, 5)));
  on_.fail_over();
  EXPECT_EQ(on_.complete(Kind::write, epochs(2, 4, 20)).code(), ErrorCode::FENCED_LEADER_EPOCH);
  EXPECT_EQ(on_.complete(Kind::read, epochs(0, 4)).code(), ErrorCode::FENCED_LEADER_EPOCH);
}

TEST_F(ShareStateShardTest, Q2AReplacedCoordinatorReturnsNoState) {
  ASSERT_TRUE(on_.complete(Kind::read, epochs(0, 5)));
  const Reply again = on_.begin({Kind::read, kKey, epochs(0, 5)});
  on_.fail_over();
  EXPECT_EQ(again->value().code(), ErrorCode::NOT_COORDINATOR);
}

TEST_F(ShareStateShardTest, Q3NoResultShowsAnUncommittedRecord) {
  const std::vector replies{on_.begin({Kind::initialize, kKey, epochs(3, -1, 0)}),
                            on_.begin({Kind::initialize, kKey, epochs(3, -1, 0)}),
                            on_.begin({Kind::summarize, kKey, {}}),
                            on_.begin({Kind::write, kKey, epochs(2, 0, 20)})};
  on_.fail_over();
  for (const Reply& reply : replies) EXPECT_EQ(reply->value().code(), ErrorCode::NOT_COORDINATOR);
  EXPECT_EQ(start(), Offset(10));
}

TEST_F(ShareStateShardTest, Q4PruningWaitsForCommittedSnapshots) {
  ASSERT_TRUE(on_.complete(Kind::write, epochs(2, 0, 20)));
  on_.loop.advance(Duration::seconds(1));
  on_.shard.snapshot_idle_keys();
  on_.shard.prune();
  on_.shard.prune();
  on_.fail_over();
  EXPECT_EQ(start(), Offset(20));

  on_.shard.snapshot_idle_keys();
  on_.commit();
  on_.shard.prune();
  EXPECT_EQ(on_.log->log_start, Offset(0)) << "the snapshot may not be on the disks yet";
  on_.shard.prune();
  EXPECT_EQ(on_.log->log_start, Offset(2));
  on_.fail_over();
  EXPECT_EQ(start(), Offset(20));
}

TEST_F(ShareStateShardTest, TheLogsEpochErrorDoesNotFenceTheCaller) {
  on_.log->epoch = on_.log->epoch.next();
  EXPECT_EQ(on_.complete(Kind::write, epochs(2, 0, 20)).code(), ErrorCode::NOT_COORDINATOR);
}

// The port's contract, with one entry for each offset.
class NaiveStore {
 public:
  Result<ShareState> run(const ShareStateOperation& operation) {
    const ShareState& given = operation.state;
    const bool exists = keys_.contains(operation.key);
    if (operation.kind == Kind::erase) keys_.erase(operation.key);
    if (operation.kind == Kind::erase || (operation.kind == Kind::summarize && !exists))
      return ShareState();
    if (operation.kind != Kind::initialize && !exists)
      return Error{ErrorCode::GROUP_ID_NOT_FOUND, ""};
    Key& key = keys_[operation.key];
    ShareState& state = key.state;
    if (operation.kind == Kind::summarize) return state;
    if (operation.kind == Kind::initialize) {
      if (given.state_epoch < state.state_epoch) return Error{ErrorCode::FENCED_STATE_EPOCH, ""};
      const bool keeps_epoch =
          given.start_offset.value > 0 && given.start_offset <= state.start_offset;
      const LeaderEpoch epoch = keeps_epoch ? state.leader_epoch : LeaderEpoch(-1);
      if (!exists || given.state_epoch > state.state_epoch)
        key = {{given.state_epoch, epoch, given.start_offset, 0, {}}, {}};
      return ShareState();
    }
    if (given.leader_epoch < state.leader_epoch) return Error{ErrorCode::FENCED_LEADER_EPOCH, ""};
    if (operation.kind == Kind::write && given.state_epoch != state.state_epoch)
      return Error{ErrorCode::FENCED_STATE_EPOCH, ""};
    state.leader_epoch = given.leader_epoch;
    if (operation.kind == Kind::read) return with_batches(key);
    if (given.start_offset > state.start_offset) state.delivery_complete_count = -1;
    if (given.start_offset >= state.start_offset) {
      state.start_offset = given.start_offset;
      state.delivery_complete_count =
          std::max(state.delivery_complete_count, given.delivery_complete_count);
    }
    for (const StateBatch& batch : given.batches) {
      for (Offset at = batch.first; at <= batch.last; at = at + 1)
        key.offsets[at] = std::max(key.offsets[at], std::pair(batch.delivery_count, batch.state));
    }
    return ShareState();
  }

 private:
  struct Key {
    ShareState state;
    std::map<Offset, std::pair<int16_t, DeliveryState>> offsets;
  };
  static ShareState with_batches(const Key& key) {
    ShareState state = key.state;
    for (const auto& [at, rank] : key.offsets) {
      if (at < state.start_offset) continue;
      StateBatch* last = state.batches.empty() ? nullptr : &state.batches.back();
      if (last != nullptr && last->last + 1 == at &&
          std::pair(last->delivery_count, last->state) == rank)
        last->last = at;
      else
        state.batches.push_back({at, at, rank.second, rank.first});
    }
    return state;
  }

  std::map<SharePartitionKey, Key> keys_;
};

ShareStateOperation random_operation(Random& random, int32_t era) {
  const auto below = [&](uint64_t end) { return static_cast<int32_t>(random.next() % end); };
  const int32_t dice = below(20);
  ShareStateOperation operation{dice == 0    ? Kind::erase
                                : dice <= 3  ? Kind::initialize
                                : dice <= 5  ? Kind::summarize
                                : dice <= 10 ? Kind::read
                                             : Kind::write,
                                kKey,
                                {}};
  operation.key.partition = PartitionIndex(below(3));
  operation.state = {
      era / 4 + below(8) / 7, LeaderEpoch(era + below(8) / 7), Offset(below(8)), below(5), {}};
  for (int32_t count = operation.kind == Kind::write ? below(4) : 0; count > 0; --count) {
    const Offset first(below(25));
    const int32_t state = below(4);
    operation.state.batches.push_back({first, first + below(6),
                                       static_cast<DeliveryState>(state == 0 ? 0 : state + 1),
                                       static_cast<int16_t>(below(3))});
  }
  return operation;
}

std::string describe(const Result<ShareState>& result) {
  if (!result) return std::string(name(result.code()));
  std::string text = fmt::format("epochs {} and {}, start {}, completed {}", result->state_epoch,
                                 result->leader_epoch.value, result->start_offset.value,
                                 result->delivery_complete_count);
  for (const StateBatch& batch : result->batches)
    text += fmt::format(", {}-{} in state {} after {}", batch.first.value, batch.last.value,
                        static_cast<int>(batch.state), batch.delivery_count);
  return text;
}

// A failover loses the log's uncommitted tail, and the model goes back to the same point.
TEST(ShareStateSchedules, Q4MatchANaiveModelThroughFailoversAndPruning) {
  const InvariantChecks invariants;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    testing::SeededRandom random(seed);
    ShardOnMemory on;
    std::map<Offset, NaiveStore> model_at{{Offset(0), {}}};  // by the log end offset
    std::vector<std::pair<Reply, Result<ShareState>>> replies;
    for (int32_t step = 0; step < 400; ++step) {
      const uint64_t dice = random.next() % 20;
      if (dice == 0) {
        on.fail_over();
        model_at.erase(model_at.upper_bound(on.log->end()), model_at.end());
      } else if (dice == 1) {
        on.loop.advance(Duration::seconds(1));
        on.shard.snapshot_idle_keys();
      } else if (dice <= 3) {
        on.shard.prune();
      } else if (dice <= 8) {
        on.log->commit(on.log->high_watermark + static_cast<int64_t>(random.next() % 8));
      } else {
        const ShareStateOperation operation = random_operation(random, step / 20);
        const Offset end = on.log->end();
        NaiveStore model = model_at.rbegin()->second;
        replies.emplace_back(on.begin(operation), model.run(operation));
        if (on.log->end() > end) model_at[end + 1] = std::move(model);
      }
      on.run();
    }
    on.commit();
    EXPECT_GT(on.log->log_start, Offset(0));
    for (const auto& [reply, expected] : replies) {
      const Result<ShareState>& result = reply->value();
      if (result.code() == ErrorCode::NOT_COORDINATOR ||
          result.code() == ErrorCode::COORDINATOR_NOT_AVAILABLE)
        continue;
      ASSERT_EQ(describe(result), describe(expected));
    }
  }
}

}  // namespace
}  // namespace share_state_shard_test
}  // namespace quokka
