// Drives MirrorCursor with two logs in memory.
#include "coord/link/mirror_cursor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

#include "protocol/base/invariants.h"
#include "protocol/base/testing/schedules.h"

namespace quokka::links::mirror_cursor_test {
namespace {

using Step = MirrorCursor::Step;

struct ModelLog {
  // Appends batches of `records` each. Batches with the same offset and `author` are equal.
  ModelLog& add(int count, uint32_t author, int records = 1) {
    for (int i = 0; i < count; ++i) {
      batches.push_back({.base = end, .next = end + records, .crc = author});
      batches.back().leader_epoch = LeaderEpoch(7);
      end = end + records;
    }
    return *this;
  }
  ModelLog& delete_below(int64_t offset) {
    start = Offset(offset);
    std::erase_if(batches, [this](const BatchPrint& each) { return each.next <= start; });
    return *this;
  }
  std::optional<BatchPrint> at(Offset offset) const {
    const auto found =
        std::ranges::find_if(batches, [&](const BatchPrint& each) { return each.next > offset; });
    return found == batches.end() ? std::nullopt : std::optional(*found);
  }

  std::vector<BatchPrint> batches;
  Offset start{0}, end{0};
  bool is_compacted = false, is_outdated = false;
};

// Returns the number of comparisons.
int check(MirrorCursor& cursor, const ModelLog& local, const ModelLog& source) {
  cursor.on_bounds({local.start, local.end, local.is_compacted, false, local.is_outdated},
                   source.start, source.end);
  int probes = 0;
  for (; cursor.step() == Step::compare && probes < 100; ++probes) {
    EXPECT_GE(cursor.offset(), std::max(local.start, source.start));
    EXPECT_LT(cursor.offset(), std::min(local.end, source.end));
    cursor.on_compared(local.at(cursor.offset()), source.at(cursor.offset()));
  }
  return probes;
}

std::pair<Step, int64_t> outcome(const ModelLog& local, const ModelLog& source, bool is_allowed,
                                 std::optional<Offset> fork = std::nullopt) {
  MirrorCursor cursor(fork);
  cursor.allow_differences(is_allowed);
  check(cursor, local, source);
  const bool has_offset = cursor.step() != Step::stopped && cursor.step() != Step::detached;
  return {cursor.step(), has_offset ? cursor.offset().value : -1};
}

std::pair<Step, int64_t> at(Step step, int64_t offset = -1) { return {step, offset}; }

TEST(MirrorCursor, ContinuesAfterOneComparisonWithTheSourcesEpoch) {
  MirrorCursor cursor;
  EXPECT_EQ(check(cursor, ModelLog().add(5, 1, 3), ModelLog().add(9, 1, 3)), 1);
  EXPECT_EQ(cursor.step(), Step::copy);
  EXPECT_EQ(cursor.offset(), Offset(15));
  EXPECT_EQ(cursor.source_epoch(), LeaderEpoch(7));
}

TEST(MirrorCursor, AnEmptyMirrorStartsWhereTheSourceStarts) {
  EXPECT_EQ(outcome({}, ModelLog().add(9, 1).delete_below(4), false), at(Step::copy, 4));
  EXPECT_EQ(outcome({}, ModelLog().add(9, 1).delete_below(9), false), at(Step::fill, 9));
  EXPECT_EQ(outcome({}, {}, false), at(Step::copy, 0));
}

TEST(MirrorCursor, NamesTheMissingRangeAndSkipsItOnlyOnRequest) {
  const InvariantChecks invariants;
  ModelLog local = ModelLog().add(3, 1);
  const ModelLog source = ModelLog().add(9, 1).delete_below(6);
  MirrorCursor cursor;
  check(cursor, local, source);
  EXPECT_EQ(cursor.step(), Step::stopped);
  EXPECT_NE(cursor.reason().find("offsets 3 to 5"), std::string::npos) << cursor.reason();
  cursor.check_again();
  EXPECT_EQ(cursor.step(), Step::stopped);
  EXPECT_EQ(outcome(local, source, true), at(Step::copy, 6));
  local.is_compacted = true;
  EXPECT_EQ(outcome(local, source, true), at(Step::truncate, 0)) << "tombstones may be missing";
}

TEST(MirrorCursor, AShorterSourceMayBeAStaleLeader) {
  const ModelLog local = ModelLog().add(8, 1);
  MirrorCursor cursor;
  check(cursor, local, ModelLog().add(5, 1));
  EXPECT_EQ(cursor.step(), Step::detached);
  cursor.check_again();
  check(cursor, local, local);
  EXPECT_EQ(cursor.step(), Step::copy);
}

TEST(MirrorCursor, ADivergingEpochDecidesIfCompactionHasRemovedTheBatch) {
  const ModelLog local = ModelLog().add(8, 1);
  ModelLog source = ModelLog().add(12, 2);
  source.batches.erase(source.batches.begin() + 7);
  MirrorCursor cursor;
  cursor.on_appended(Offset(8), LeaderEpoch(3));
  check(cursor, local, source);
  ASSERT_EQ(cursor.step(), Step::copy);
  EXPECT_EQ(cursor.source_epoch(), LeaderEpoch(3));
  cursor.on_rejected(true);
  check(cursor, local, source);
  EXPECT_EQ(cursor.step(), Step::stopped);
}

TEST(MirrorCursor, AnEqualLastBatchDoesNotHideRecordsBehindTheFork) {
  // A producer has sent its last batch to both clusters, and it has offset 6 in both.
  const ModelLog old_source = ModelLog().add(5, 1).add(1, 2).add(1, 9);
  const ModelLog promoted = ModelLog().add(5, 1).add(1, 3).add(1, 9);
  EXPECT_EQ(outcome(old_source, promoted, false, Offset(5)), at(Step::detached));
  EXPECT_EQ(outcome(old_source, promoted, true, Offset(5)), at(Step::truncate, 5));
  EXPECT_EQ(outcome(promoted, promoted, true, Offset(5)), at(Step::copy, 7))
      << "a new leader does not truncate again";
}

TEST(MirrorCursor, AnUnknownForkNeedsTheLastBatchInBothLogs) {
  const Offset unknown;
  const ModelLog old_source = ModelLog().add(5, 1).add(2, 2);
  ModelLog promoted = ModelLog().add(5, 1).add(4, 3);
  promoted.batches.erase(promoted.batches.begin() + 6);  // by compaction
  EXPECT_EQ(outcome(old_source, promoted, false, unknown), at(Step::detached));
  EXPECT_EQ(outcome(old_source, promoted, true, unknown), at(Step::truncate, 5));
  EXPECT_EQ(outcome(ModelLog().add(5, 1), promoted, false, unknown), at(Step::copy, 5));
  EXPECT_EQ(outcome({}, promoted, false, unknown), at(Step::copy, 0));
}

TEST(MirrorCursor, AnOutdatedCompactedLogIsCopiedAgain) {
  ModelLog local = ModelLog().add(5, 1).add(2, 2);
  local.is_compacted = local.is_outdated = true;
  EXPECT_EQ(outcome(local, ModelLog().add(5, 1).add(4, 3), true), at(Step::truncate, 0));
  MirrorCursor cursor;
  cursor.on_purge_suspected();
  EXPECT_EQ(cursor.step(), Step::stopped);
}

TEST(MirrorCursor, APermissionThatEndsCancelsTheTruncation) {
  MirrorCursor cursor;
  cursor.allow_differences(true);
  check(cursor, ModelLog().add(5, 1).add(2, 2), ModelLog().add(5, 1).add(4, 3));
  ASSERT_EQ(cursor.step(), Step::truncate);
  cursor.allow_differences(false);
  EXPECT_EQ(cursor.step(), Step::ask_bounds);
}

TEST(MirrorCursor, TruncatesExactlyTheDifferenceAndOnlyOnRequest) {
  for (uint32_t seed = 1; seed <= testing::schedules(1000); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto up_to = [&](uint32_t most) { return static_cast<int>(random() % most) + 1; };
    const auto grow = [&](ModelLog& log, int count, uint32_t author) {
      for (int i = 0; i < count; ++i) log.add(1, author, up_to(5));
    };
    ModelLog local;
    grow(local, up_to(200), 1);
    const int64_t common = local.end.value;
    ModelLog source = local;
    grow(local, up_to(50), 2);
    grow(source, up_to(50) - 1, 3);
    const Step refusal = outcome(local, source, false).first;
    EXPECT_TRUE(refusal == Step::stopped || refusal == Step::detached);
    MirrorCursor cursor;
    cursor.allow_differences(true);
    EXPECT_LE(check(cursor, local, source), 14);
    EXPECT_EQ(std::pair(cursor.step(), cursor.offset().value), at(Step::truncate, common));
    EXPECT_EQ(cursor.differs_from(), Offset(common));
  }
}

}  // namespace
}  // namespace quokka::links::mirror_cursor_test
