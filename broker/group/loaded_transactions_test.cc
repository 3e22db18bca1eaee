#include "broker/group/loaded_transactions.h"

#include <gtest/gtest.h>

#include "protocol/base/sender.h"

namespace quokka::loaded_transactions_test {
namespace {

constexpr ProducerId kProducer{7}, kNoTransaction{};

class LoadedTransactionsTest : public ::testing::Test {
 protected:
  static TopicPartition partition(int32_t index) { return {"t", PartitionIndex(index)}; }
  OffsetRecord record(int64_t offset) const { return {offset, -1, "", now_.ms, std::nullopt}; }
  void apply(int32_t index, std::optional<int64_t> offset, ProducerId transaction = kProducer) {
    StoredGroupRecord stored{"g", partition(index), std::nullopt, std::nullopt};
    if (offset) stored.offset = record(*offset);
    loaded_.apply(stored, transaction, now_);
  }
  // The offsets are those of the partitions from 0 on.
  bool is_harmless(std::initializer_list<int64_t> offsets) const {
    OffsetCommit commit;
    commit.group = "g";
    commit.transaction = OffsetTransaction{kProducer, ProducerEpoch(0)};
    for (const int64_t offset : offsets)
      commit.partitions.push_back(
          {partition(static_cast<int32_t>(commit.partitions.size())), record(offset)});
    return loaded_.is_harmless(commit, now_);
  }

  WallTime now_{1'700'000'000'000};
  LoadedTransactions loaded_;
};

TEST_F(LoadedTransactionsTest, AnEarlierCommitIsRecognizedAfterARewindOrADeletion) {
  apply(0, 100);
  apply(1, 100);
  apply(0, 5);
  apply(1, std::nullopt, kNoTransaction);
  loaded_.on_loaded();
  EXPECT_FALSE(is_harmless({100}));
  EXPECT_FALSE(is_harmless({5, 100}));
  EXPECT_TRUE(is_harmless({101}));
  EXPECT_TRUE(is_harmless({5, 101}));
}

TEST_F(LoadedTransactionsTest, ARetryIsHarmlessUntilAnotherCommitFollows) {
  apply(0, 10);
  loaded_.on_loaded();
  EXPECT_TRUE(is_harmless({10}));
  apply(0, 20);
  EXPECT_FALSE(is_harmless({10}));
  EXPECT_TRUE(is_harmless({15})) << "the order of connections covers this coordinator's requests";
  apply(0, 10, ProducerId(8));
  EXPECT_FALSE(is_harmless({10})) << "the other transaction may abort";
}

TEST_F(LoadedTransactionsTest, RecentCompactionMayHideAHigherOffset) {
  loaded_.on_gap();
  EXPECT_FALSE(is_harmless({100}));
  apply(0, 5);
  loaded_.on_loaded();
  EXPECT_FALSE(is_harmless({100}));
  EXPECT_TRUE(is_harmless({5}));
  now_.ms += kRequestDelayMax.to_millis() + 1;
  EXPECT_TRUE(is_harmless({100}));
}

}  // namespace
}  // namespace quokka::loaded_transactions_test
