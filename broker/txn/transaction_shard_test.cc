#include "broker/txn/transaction_shard.h"

#include <gtest/gtest.h>

#include "broker/journal/testing/log_in_memory.h"
#include "broker/log/testing/test_log.h"
#include "broker/peers/testing/scripted_leader.h"

namespace quokka::transaction_shard_test {
namespace {

using Errors = std::vector<ErrorCode>;

// Each test begins while the previous transaction's PrepareCommit record is not yet replicated.
class TransactionShardTest : public ::testing::Test, JournalLogs {
 protected:
  void SetUp() override {
    shard_.journal().lead(LeaderEpoch(0));
    replicate();
    shard_.init({"id", 60'000, std::nullopt, producer_.id}, record());
    replicate();
    sender_ = connect();
    shard_.add_partitions("id", producer_, {}, sender_, record());
    replicate();
    ASSERT_EQ(std::exchange(responses_, {}), (Errors{ErrorCode::NONE, ErrorCode::NONE}));
    shard_.end({"id", producer_, true, sender_}, [](TransactionAnswer) {});
  }

  JournalLogPtr find(const TopicPartition&) override { return log_; }
  TransactionShard::Done record() {
    return [this](TransactionAnswer answer) { responses_.push_back(answer.error); };
  }
  Sender connect() {
    loop_.advance(Duration::millis(1));
    return {loop_.now(), true};
  }
  void add(const Sender& sender) {
    shard_.add_partitions("id", producer_, {{"orders", PartitionIndex(0)}}, sender, record());
  }
  void replicate() {
    do {
      log_->commit_all();
      testing::run_all(pool_, loop_);
    } while (log_->high_watermark < log_->end());
  }

  const TransactionalProducer producer_{ProducerId(7), ProducerEpoch(0)};
  Sender sender_;
  Errors responses_;
  ManualLoop loop_;
  testing::ScriptedLeader leader_{loop_};
  testing::ManualPool pool_;
  std::shared_ptr<LogInMemory> log_ = std::make_shared<LogInMemory>();
  ViewHolder view_;
  ProducerIds producer_ids_{[](auto) {}, loop_};
  MarkerSender markers_{loop_, leader_, view_, {}};
  TransactionShard shard_{{}, {}, {loop_, pool_, *this}, {producer_ids_, markers_}};
};

TEST_F(TransactionShardTest, TheNextTransactionBeginsAsSoonAsThePreviousOneIsComplete) {
  add(sender_);
  EXPECT_EQ(responses_, Errors{});
  replicate();
  EXPECT_EQ(responses_, Errors{ErrorCode::NONE});
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(responses_.size(), 1u);
}

TEST_F(TransactionShardTest, TheClientRetriesIfThePreviousTransactionTakesLong) {
  add(sender_);
  loop_.advance(Duration::millis(100));
  EXPECT_EQ(responses_, Errors{ErrorCode::CONCURRENT_TRANSACTIONS});
}

TEST_F(TransactionShardTest, ACoordinatorThatMayBeReplacedSendsTheWaitingClientOn) {
  add(sender_);
  log_->leads = false;
  loop_.advance(Duration::millis(100));
  EXPECT_EQ(responses_, Errors{ErrorCode::NOT_COORDINATOR});
}

TEST_F(TransactionShardTest, A10AHeldRequestIsRejectedAfterItsRetry) {
  add(sender_);
  add(connect());
  replicate();
  EXPECT_EQ(responses_, (Errors{ErrorCode::CONCURRENT_TRANSACTIONS, kLateRequest}));
}

TEST_F(TransactionShardTest, KafkajsNeedsNoRetryAfterASlowCommit) {
  sender_.may_be_kafkajs = true;
  add(sender_);
  loop_.advance(Duration::seconds(1));
  replicate();
  EXPECT_EQ(responses_, Errors{ErrorCode::NONE});
}

TEST_F(TransactionShardTest, AnAbortOfKafkajsWaitsUntilItIsComplete) {
  sender_.may_be_kafkajs = true;
  for (const bool completes : {true, false}) {
    replicate();
    shard_.add_partitions("id", producer_, {}, sender_, [](TransactionAnswer) {});
    replicate();
    shard_.end({"id", producer_, false, sender_}, record());
    log_->commit_all();
    testing::run_all(pool_, loop_);
    EXPECT_EQ(responses_, Errors());
    completes ? replicate() : loop_.advance(Duration::seconds(2));
    EXPECT_EQ(std::exchange(responses_, {}), Errors{ErrorCode::NONE});
  }
}

TEST_F(TransactionShardTest, LibrdkafkaBumpsItsEpochUnlessThatWouldBlockItsAbort) {
  sender_.is_librdkafka_2 = true;
  for (const bool completes : {true, false}) {
    replicate();
    shard_.add_partitions("id", producer_, {}, sender_, [](TransactionAnswer) {});
    replicate();
    shard_.end({"id", producer_, false, sender_}, record());
    log_->commit_all();
    testing::run_all(pool_, loop_);
    completes ? replicate() : loop_.advance(Duration::millis(500));
  }
  EXPECT_EQ(responses_, (Errors{ErrorCode::UNKNOWN_PRODUCER_ID, ErrorCode::NONE}));
}

TEST_F(TransactionShardTest, AHeldRequestLearnsThatTheCoordinatorHasMoved) {
  add(sender_);
  shard_.journal().resign(LeaderEpoch(1));
  loop_.advance(Duration::millis(100));
  EXPECT_EQ(responses_, Errors{ErrorCode::NOT_COORDINATOR});
}

}  // namespace
}  // namespace quokka::transaction_shard_test
