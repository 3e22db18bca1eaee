// Tests which offsets a new coordinator accepts on a connection from before its leadership.
#include "broker/group/recent_rewinds.h"

#include <gtest/gtest.h>

#include "broker/group/testing/group_core_harness.h"

namespace quokka::recent_rewinds_test {
namespace {

constexpr WallTime kNow{1'700'000'000'000};

constexpr WallTime kLastMoment{kNow.ms + kRequestDelayMax.to_millis()};
constexpr WallTime kTooLate{kLastMoment.ms + 1};

StoredGroupRecord record_of(std::optional<int64_t> offset) {
  StoredGroupRecord record{"g", TopicPartition{"t", PartitionIndex(0)}, std::nullopt, std::nullopt};
  if (offset) record.offset = OffsetRecord{*offset, -1, "", 0, std::nullopt};
  return record;
}

// Returns what a new coordinator knows if compaction has left only the next offset.
RecentRewinds hand_over(const RecentRewinds& rewinds, bool is_rewind, WallTime now) {
  GroupHarness on;
  on.commit("g", "-", *record_of(0).partition, is_rewind ? 11 : 10);
  JournalEntry entry;
  rewinds.annotate(entry, record_of(10), on.core.find("g"), now);
  RecentRewinds loaded;
  loaded.apply({{}, std::nullopt, Offset(5), ProducerId(), entry.header_views(), now, Offset(5)},
               record_of(10), nullptr, MonoTime(), now);
  return loaded;
}

TEST(RecentRewinds, EveryOffsetOfTheNextHourTellsANewCoordinator) {
  EXPECT_FALSE(hand_over({}, false, kNow).contains("g", kNow));
  const RecentRewinds loaded = hand_over(hand_over({}, true, kNow), false, kLastMoment);
  EXPECT_TRUE(loaded.contains("g", kLastMoment));
  EXPECT_FALSE(loaded.contains("other", kLastMoment));
  EXPECT_FALSE(loaded.contains("g", kTooLate));
  EXPECT_FALSE(hand_over(loaded, false, kTooLate).contains("g", kTooLate));
}

TEST(RecentRewinds, ACommitIsComparedWithCommittedAndPendingOffsets) {
  GroupHarness on;
  const TopicPartition first{"t", PartitionIndex(0)}, second{"t", PartitionIndex(1)};
  on.commit("g", "-", first, 10);
  on.commit("g", "-", second, 10);
  on.core.apply({"g", second, OffsetRecord{20, -1, "", 0, std::nullopt}, std::nullopt},
                Offset(1000), ProducerId(7), on.now());
  const auto compare = [&](int64_t of_first, int64_t of_second, const std::string& metadata = "") {
    OffsetCommit commit;
    commit.group = "g";
    commit.transaction = OffsetTransaction{ProducerId(7), ProducerEpoch(0)};
    commit.partitions = {{first, {of_first, -1, metadata, 0, std::nullopt}},
                         {second, {of_second, -1, "", 0, std::nullopt}}};
    const GroupWrite write = on.core.on_offset_commit(commit, on.now()).effects.writes.at(0);
    return std::string(write.may_undo ? "may undo" : "harmless");
  };
  EXPECT_EQ(compare(10, 20), "harmless");
  EXPECT_EQ(compare(11, 20), "harmless");
  EXPECT_EQ(compare(11, 15), "harmless");
  EXPECT_EQ(compare(10, 15), "may undo");
  EXPECT_EQ(compare(10, 20, "older"), "may undo");
  on.core.apply({"g", first, OffsetRecord{30, -1, "", 0, std::nullopt}, std::nullopt}, Offset(1001),
                ProducerId(8), on.now());
  EXPECT_EQ(compare(10, 20), "may undo") << "another producer has a higher offset pending";
}

TEST(RecentRewinds, ARecordWithoutTheHeaderIsARewindUnlessTheLogShowsThatItRises) {
  GroupHarness on;
  const TopicPartition partition{"t", PartitionIndex(0)};
  Offset gapless_from(0);
  const auto is_rewind = [&](std::optional<int64_t> offset, WallTime now = kNow) {
    RecentRewinds rewinds;
    rewinds.apply({{}, std::nullopt, Offset(2000), ProducerId(), {}, kNow, gapless_from},
                  record_of(offset), on.core.find("g"), MonoTime(), now);
    return rewinds.contains("g", now);
  };
  EXPECT_TRUE(is_rewind(10)) << "compaction may have removed a higher offset";
  EXPECT_TRUE(is_rewind(10, kLastMoment));
  EXPECT_FALSE(is_rewind(10, kTooLate));
  on.commit("g", "-", partition, 10);
  EXPECT_FALSE(is_rewind(10));
  EXPECT_TRUE(is_rewind(9));
  EXPECT_TRUE(is_rewind(std::nullopt));
  EXPECT_FALSE(is_rewind(std::nullopt, kTooLate));
  on.core.apply({"g", partition, OffsetRecord{20, -1, "", 0, std::nullopt}, std::nullopt},
                Offset(1000), ProducerId(7), on.now());
  EXPECT_TRUE(is_rewind(15)) << "it is below a pending offset";
  gapless_from = Offset(1000);
  EXPECT_FALSE(is_rewind(20));
  gapless_from = Offset(1001);
  EXPECT_TRUE(is_rewind(20)) << "the gap may have held a higher offset";
}

}  // namespace
}  // namespace quokka::recent_rewinds_test
