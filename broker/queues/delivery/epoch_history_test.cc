#include "broker/queues/delivery/epoch_history.h"

#include <gtest/gtest.h>

namespace quokka {
namespace epoch_history_test {
namespace {

using Starts = std::vector<std::pair<int32_t, int64_t>>;

LeaderEpochs epochs_from(const Starts& starts) {
  LeaderEpochs epochs;
  for (const auto& [epoch, start] : starts) epochs.assign(LeaderEpoch(epoch), Offset(start));
  return epochs;
}

TEST(EpochHistory, FindsWhereTheConsumedLogDivergesFromTheCurrentOne) {
  const auto shared_end = [](const Starts& consumed) {
    return end_of_shared_history(epoch_history_of(epochs_from(consumed)),
                                 epochs_from({{0, 0}, {2, 15}}), Offset(20))
        .value;
  };
  EXPECT_EQ(shared_end({}), 20);
  EXPECT_EQ(shared_end({{0, 0}, {2, 15}}), 20);
  EXPECT_EQ(shared_end({{0, 0}, {1, 15}}), 15) << "epoch 1 had no records";
  EXPECT_EQ(shared_end({{0, 0}, {1, 5}}), 5) << "epoch 1 had other records";
  EXPECT_EQ(shared_end({{1, 5}}), 0) << "the logs have no epoch in common";
  EXPECT_EQ(shared_end({{1, 15}}), 15) << "the consumed log was empty";
}

TEST(EpochHistory, HasOnlyTheNewestEpochs) {
  Starts starts(1000);
  for (int32_t epoch = 0; auto& each : starts) {
    each = {epoch, epoch};
    ++epoch;
  }
  const auto stored = LeaderEpochs::decode(epoch_history_of(epochs_from(starts)));
  EXPECT_EQ(stored->entries().size(), 32U);
  EXPECT_EQ(stored->latest(), LeaderEpoch(999));
}

}  // namespace
}  // namespace epoch_history_test
}  // namespace quokka
