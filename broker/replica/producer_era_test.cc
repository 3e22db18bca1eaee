// The producer state of a replica whose leader epochs enter a new era.
#include "protocol/records/producer_era.h"

#include <gtest/gtest.h>

#include "broker/producer/producer_snapshot.h"
#include "broker/replica/testing/partition_for_test.h"
#include "protocol/records/producer_boundary.h"

namespace quokka::testing::producer_era_test {
namespace {

constexpr int32_t kOld = 1, kNew = kEpochsPerEra + 2;

struct ProducerEraTest : ::testing::Test {
  ProducerEraTest() { on.become(kTwo, kNew, {kOne, kTwo}, true); }

  Log& log() const NO_THREAD_SAFETY_ANALYSIS { return *on.partition()->log()->log; }
  std::vector<uint8_t> batch(int64_t id, int32_t sequence, int32_t epoch,
                             bool is_transactional = false) const {
    BatchSpec spec{.producer_id = ProducerId(id),
                   .producer_epoch = ProducerEpoch(0),
                   .base_sequence = sequence,
                   .transactional = is_transactional};
    spec.leader_epoch = LeaderEpoch(epoch);
    spec.base_offset = on.log_end();
    return batch_of(spec);
  }
  std::vector<uint8_t> commit(int64_t id, int32_t epoch) const {
    return build_producer_boundary({{ProducerId(id), ProducerEpoch(0), Offset(0), false}},
                                   on.log_end(), LeaderEpoch(epoch), kNow.ms, false)
        .batches;
  }
  void copy(Bytes batches) const {
    ASSERT_TRUE(on.partition()->follower().append_fetched(LeaderEpoch(kNew), batches, on.log_end(),
                                                          Offset(0)));
  }
  void restart_and_lead(int32_t epoch) {
    on.restart(false);
    on.become(kOne, epoch, {kOne});
  }
  bool knows(int64_t id) const { return log().producers().find(ProducerId(id)).has_value(); }
  bool is_duplicate(int64_t id, int32_t sequence) const {
    const std::vector<uint8_t> bytes = batch(id, sequence, -1);
    return log()
        .producers()
        .check(producer_batch(BatchView(bytes)), AppendOrigin::CLIENT)
        .value()
        .duplicate_of.has_value();
  }

  ReplicasOnMemory on;
};

TEST_F(ProducerEraTest, M1AFollowerAndItsRecoveryForgetTheSameBatches) {
  for (const int32_t sequence : {0, 1}) copy(batch(1, sequence, kOld));
  copy(batch(2, 0, kOld));
  copy(batch(3, 0, kOld, true));
  copy(batch(1, 0, kNew));
  for (const bool restarts : {false, true}) {
    if (restarts) restart_and_lead(kNew + 1);
    EXPECT_TRUE(is_duplicate(1, 0));
    EXPECT_FALSE(is_duplicate(1, 1));
    EXPECT_FALSE(knows(2));
    EXPECT_EQ(log().producers().oldest_open_transaction(), Offset(3));
  }
}

TEST_F(ProducerEraTest, ARestoreOfZookeeperThatReachesTheNextEraForgetsNothing) {
  for (const int64_t id : {1, 2}) copy(batch(id, 0, kEpochsPerEra - 1'500'000));
  copy(batch(2, 1, kNew));
  for (const bool restarts : {false, true}) {
    if (restarts) restart_and_lead(kNew + 1);
    EXPECT_TRUE(is_duplicate(1, 0));
    EXPECT_TRUE(is_duplicate(2, 0));
  }
  on.become(kOne, one_era_later(LeaderEpoch(kNew + 1)).value().value, {kOne});
  EXPECT_TRUE(log().producers().empty());
}

TEST_F(ProducerEraTest, M1ATruncationBelowTheEraReopensATransaction) {
  copy(batch(1, 0, kOld, true));
  copy(commit(1, kOld));
  copy(leader_batches(2, 1, kNew));
  ASSERT_TRUE(on.partition()->follower().truncate_diverging(LeaderEpoch(kNew),
                                                            {LeaderEpoch(kOld), Offset(1)}));
  EXPECT_EQ(log().producers().oldest_open_transaction(), Offset(0));
}

TEST_F(ProducerEraTest, ASnapshotKeepsTheEraOfProducersWhoseOffsetsProveNothing) {
  copy(batch(1, 0, kNew));
  copy(commit(2, kNew));
  std::vector<ProducerEntry> entries = log().producers().entries();
  // These have no era, as in a snapshot of Kafka. The first has only had a marker.
  entries.push_back({ProducerId(3), ProducerEpoch(0), -1, Offset(), 0, kNow.ms, 0, Offset()});
  entries.push_back({ProducerId(4), ProducerEpoch(0), 0, Offset(9), 0, kNow.ms, -1, Offset()});
  ProducerStates loaded;
  loaded.load(decode_producer_snapshot(bytes_of(encode_producer_snapshot(entries))).value(), kNow);
  loaded.enter_era(1, /*as after retention*/ Offset(9));
  EXPECT_EQ(loaded.size(), 3U);
  EXPECT_FALSE(loaded.find(ProducerId(3)));
}

TEST_F(ProducerEraTest, AFlippedBitInALeaderEpochForgetsNothing) {
  copy(batch(1, 0, kOld));
  copy(batch(2, 0, kOld));
  copy(batch(2, 1, kOld ^ (2 * kEpochsPerEra)));
  restart_and_lead(kOld + 1);
  EXPECT_TRUE(is_duplicate(1, 0));
  EXPECT_TRUE(is_duplicate(2, 0));
  on.become(kOne, kNew, {kOne});
  EXPECT_TRUE(log().producers().empty());
}

}  // namespace
}  // namespace quokka::testing::producer_era_test
