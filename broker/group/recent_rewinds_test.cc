// Tests which offsets a new coordinator accepts on a connection from before its leadership.
#include "broker/group/recent_rewinds.h"

#include <gtest/gtest.h>

#include "broker/group/testing/group_core_harness.h"

namespace quokka::recent_rewinds_test {
namespace {

constexpr WallTime kNow{1'700'000'000'000};

JournalEntry write(RecentRewinds& rewinds, bool is_rewind, WallTime now) {
  JournalEntry entry;
  rewinds.annotate(entry, "g", is_rewind, now);
  rewinds.apply("g", entry.header_views(), MonoTime());
  return entry;
}

TEST(RecentRewinds, EveryRecordOfTheNextHourTellsANewCoordinator) {
  RecentRewinds rewinds, loaded;
  EXPECT_TRUE(write(rewinds, false, kNow).headers.empty());
  write(rewinds, true, kNow);
  const WallTime last{kNow.ms + kRequestDelayMax.to_millis()}, later{last.ms + 1};
  const JournalEntry after_compaction = write(rewinds, false, last);
  loaded.apply("g", after_compaction.header_views(), MonoTime());
  EXPECT_TRUE(loaded.contains("g", last));
  EXPECT_FALSE(loaded.contains("other", last));
  EXPECT_FALSE(loaded.contains("g", later));
  EXPECT_TRUE(write(rewinds, false, later).headers.empty());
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
    return std::string(write.may_undo ? "may undo" : "harmless") + (write.rewinds ? ", lower" : "");
  };
  EXPECT_EQ(compare(10, 20), "harmless");
  EXPECT_EQ(compare(11, 20), "harmless");
  EXPECT_EQ(compare(11, 15), "harmless, lower");
  EXPECT_EQ(compare(10, 15), "may undo, lower");
  EXPECT_EQ(compare(10, 20, "older"), "may undo");
  on.core.apply({"g", first, OffsetRecord{30, -1, "", 0, std::nullopt}, std::nullopt}, Offset(1001),
                ProducerId(8), on.now());
  EXPECT_EQ(compare(10, 20), "may undo, lower") << "another producer has a higher offset pending";
}

TEST(RecentRewinds, ALowerOffsetWithoutTheHeaderIsARewind) {
  GroupHarness on;
  const TopicPartition partition{"t", PartitionIndex(0)};
  on.commit("g", "-", partition, 10);
  RecentRewinds rewinds;
  const auto is_rewind = [&](int64_t offset) {
    const StoredGroupRecord record{
        "g", partition, OffsetRecord{offset, -1, "", kNow.ms, std::nullopt}, std::nullopt};
    rewinds.compare(record, on.core.find("g"), MonoTime(), kNow);
    return rewinds.contains("g", kNow);
  };
  EXPECT_FALSE(is_rewind(10));
  EXPECT_TRUE(is_rewind(9));
  rewinds = {};
  on.core.apply({"g", partition, OffsetRecord{20, -1, "", 0, std::nullopt}, std::nullopt},
                Offset(1000), ProducerId(7), on.now());
  EXPECT_TRUE(is_rewind(15)) << "it is below a pending offset";
}

}  // namespace
}  // namespace quokka::recent_rewinds_test
