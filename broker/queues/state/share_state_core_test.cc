#include "broker/queues/state/share_state_core.h"

#include <gtest/gtest.h>

#include "broker/queues/state/share_coordinator.h"
#include "broker/queues/state/share_state_records.h"

namespace quokka {
namespace share_state_core_test {
namespace {

using Kind = ShareStateOperation::Kind;
const SharePartitionKey kKey{"g", Uuid{1, 2}, PartitionIndex(3)};

StateBatch accepted(int64_t first, int64_t last) {
  return {Offset(first), Offset(last), DeliveryState::acknowledged, 1};
}

class ShareStateCoreTest : public ::testing::Test {
 protected:
  ErrorCode run(Kind kind, ShareState state, const SharePartitionKey& key = kKey) {
    const auto record = core_.decide({kind, key, std::move(state)}, now_);
    if (record && *record) core_.apply(**record, Offset(end_++));
    return record.code();
  }
  ErrorCode write(int64_t start, std::vector<StateBatch> batches) {
    return run(Kind::write, {0, LeaderEpoch(0), Offset(start), -1, std::move(batches)});
  }
  size_t snapshot_idle_keys_after(int64_t seconds) {
    now_.ms += seconds * 1000;
    const auto records = core_.idle_snapshots(std::nullopt, 10, now_);
    for (const ShareStateRecord& each : records) core_.apply(each, Offset(end_++));
    return records.size();
  }

  ShareStateCore core_{{2, Duration::seconds(300), 2, 3}};
  WallTime now_{1'000'000};
  int64_t end_ = 0;
};

TEST_F(ShareStateCoreTest, LimitsTheKeysAndTheBatchesOfAKey) {
  EXPECT_EQ(run(Kind::initialize, {}), ErrorCode::NONE);
  EXPECT_EQ(run(Kind::initialize, {}, {"h", kKey.topic_id, {}}), ErrorCode::NONE);
  EXPECT_EQ(run(Kind::initialize, {}, {"i", kKey.topic_id, {}}), ErrorCode::POLICY_VIOLATION);
  EXPECT_EQ(write(0, {accepted(1, 1), accepted(3, 3), accepted(5, 5)}), ErrorCode::NONE);
  EXPECT_EQ(write(0, {accepted(7, 7)}), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(write(0, {accepted(2, 2), accepted(7, 7)}), ErrorCode::NONE);
  EXPECT_EQ(write(4, {accepted(9, 9)}), ErrorCode::NONE);
}

TEST_F(ShareStateCoreTest, OnlyAResetToAHigherOffsetDropsTheEpochHistory) {
  const auto history = [&] { return core_.result_of({Kind::read, kKey, {}}).epoch_history; };
  run(Kind::initialize, {});
  run(Kind::write, {0, LeaderEpoch(0), Offset(5), 0, {}, "history"});
  write(8, {});
  run(Kind::initialize, {1, {}, Offset(8), 0, {}});
  EXPECT_EQ(history(), "history");
  run(Kind::initialize, {2, {}, Offset(9), 0, {}});
  EXPECT_EQ(history(), "");
}

TEST_F(ShareStateCoreTest, ASnapshotFollowsASeriesOfUpdates) {
  run(Kind::initialize, {});
  write(0, {accepted(1, 1)});
  EXPECT_FALSE(core_.due_snapshot(kKey, now_));
  write(0, {accepted(2, 2)});
  const std::optional<ShareStateRecord> snapshot = core_.due_snapshot(kKey, now_);
  ASSERT_TRUE(snapshot);
  EXPECT_EQ(snapshot->state.batches, std::vector{accepted(1, 2)});
  EXPECT_EQ(snapshot->snapshot_epoch, 1);
}

TEST_F(ShareStateCoreTest, IdleSnapshotsEndWhenTheyFreeNothing) {
  run(Kind::initialize, {});
  run(Kind::initialize, {}, {"h", kKey.topic_id, {}});
  write(0, {});
  EXPECT_EQ(snapshot_idle_keys_after(299), 0u);
  EXPECT_EQ(core_.redundant_end(), Offset(0));
  EXPECT_EQ(snapshot_idle_keys_after(1), 2u);
  EXPECT_EQ(core_.redundant_end(), Offset(3));
  EXPECT_EQ(snapshot_idle_keys_after(3600), 0u);
  EXPECT_EQ(snapshot_idle_keys_after(86'400), 2u);
}

TEST(ShareStateOperations, InvalidOnesAreRejected) {
  const ShareState good{0, LeaderEpoch(0), Offset(0), 0, {accepted(0, 1)}};
  EXPECT_TRUE(validate({Kind::write, kKey, good}));
  for (const StateBatch& bad : {accepted(-1, 1), accepted(2, 1), accepted(0, INT64_MAX),
                                StateBatch{Offset(0), Offset(0), DeliveryState::acquired, 1},
                                StateBatch{Offset(0), Offset(0), DeliveryState{5}, 1},
                                StateBatch{Offset(0), Offset(0), DeliveryState::archived, -1}})
    EXPECT_FALSE(validate({Kind::write, kKey, {0, LeaderEpoch(0), Offset(0), 0, {bad}}}));
  EXPECT_FALSE(validate({Kind::write, {std::string(40'000, 'g'), kKey.topic_id, {}}, good}));
  EXPECT_FALSE(validate({Kind::read, kKey, ShareState()}));
  EXPECT_FALSE(
      validate({Kind::write, kKey, {0, LeaderEpoch(0), Offset(0), 0, {}, std::string(4097, '0')}}));
}

TEST(ShareStateRecords, KeepTheEpochHistory) {
  for (const auto kind : {ShareStateRecord::Kind::snapshot, ShareStateRecord::Kind::update}) {
    const JournalEntry entry =
        encode_share_state_record({kind, kKey, {0, {}, {}, 0, {}, "epochs"}});
    EXPECT_EQ(decode_share_state_record(entry.key, *entry.value)->state.epoch_history, "epochs");
  }
}

TEST(ShareStateRecords, HaveKafkasKeyTypesAndRejectTruncatedBytes) {
  for (const auto kind : {ShareStateRecord::Kind::snapshot, ShareStateRecord::Kind::update}) {
    const ShareStateRecord record{kind, kKey, {0, LeaderEpoch(4), Offset(5), 2, {accepted(6, 7)}}};
    const JournalEntry entry = encode_share_state_record(record);
    EXPECT_EQ(entry.key[1], kind == ShareStateRecord::Kind::update ? 1 : 0);
    const Bytes value(*entry.value);
    EXPECT_EQ(decode_share_state_record(entry.key, value)->state, record.state);
    for (size_t size = 0; size < value.size(); ++size)
      EXPECT_FALSE(decode_share_state_record(entry.key, value.first(size)));
    EXPECT_FALSE(decode_share_state_record(Bytes(entry.key).first(1), value));
  }
}

TEST(ShareCoordinatorKeys, AreKafkas) {
  const SharePartitionKey key{"a:b", Uuid{0, 2}, PartitionIndex(7)};
  EXPECT_EQ(share_coordinator_key(key), "a:b:AAAAAAAAAAAAAAAAAAAAAg:7");
  EXPECT_EQ(parse_share_coordinator_key(share_coordinator_key(key)), key);
  for (const char* bad : {"", "g", "g:1", "g:id:1", ":AAAAAAAAAAAAAAAAAAAAAg:7",
                          "g:AAAAAAAAAAAAAAAAAAAAAg:", "g:AAAAAAAAAAAAAAAAAAAAAg:7x"})
    EXPECT_FALSE(parse_share_coordinator_key(bad)) << bad;
}

}  // namespace
}  // namespace share_state_core_test
}  // namespace quokka
