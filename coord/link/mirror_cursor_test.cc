// Drives MirrorCursor with two logs in memory.
#include "coord/link/mirror_cursor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

#include "coord/link/source_batches.h"
#include "protocol/base/invariants.h"
#include "protocol/base/testing/schedules.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/testing/test_records.h"

namespace quokka::links::mirror_cursor_test {
namespace {

using Step = MirrorCursor::Step;
using Batch = std::vector<uint8_t>;
const MirrorCursor::History kNoHistory;

struct ModelLog {
  // Appends batches of `records` each. Batches with the same offset and `author` are equal.
  ModelLog& add(int count, uint32_t author, int records = 1) {
    for (int i = 0; i < count; ++i) {
      BatchBuilder builder({.base_offset = end, .leader_epoch = LeaderEpoch(7)});
      for (int record = 0; record < records; ++record) builder.add(author, {}, {});
      batches.push_back(builder.build());
      end = end + records;
    }
    return *this;
  }
  ModelLog& delete_below(int64_t offset) {
    start = Offset(offset);
    std::erase_if(batches,
                  [this](const Batch& each) { return BatchView(each).next_offset() <= start; });
    return *this;
  }
  Batch at(Offset offset) const {
    Batch read;
    for (const Batch& each : batches)
      if (read.size() < 2000 && BatchView(each).next_offset() > offset)
        read.insert(read.end(), each.begin(), each.end());
    return read;
  }

  std::vector<Batch> batches;
  Offset start{0}, end{0};
  bool is_compacted = false, is_outdated = false, is_purged = false;
};

// Returns the number of comparisons.
int check(MirrorCursor& cursor, const ModelLog& local, const ModelLog& source) {
  cursor.on_bounds(
      {local.start, local.end, local.is_compacted, false, local.is_outdated, Offset(0),
       local.is_purged, local.start, local.start == local.end && local.start > source.start},
      source.start, source.end);
  int probes = 0;
  for (; cursor.step() == Step::compare && probes < 100; ++probes) {
    EXPECT_GE(cursor.offset(), std::max(local.start, source.start));
    EXPECT_LT(cursor.offset(), std::min(local.end, source.end));
    cursor.on_compared(
        *compare_records(local.at(cursor.offset()), source.at(cursor.offset()), cursor.range()));
  }
  return probes;
}

std::pair<Step, int64_t> outcome(const ModelLog& local, const ModelLog& source, bool is_allowed,
                                 std::optional<Offset> fork = std::nullopt,
                                 bool is_adopted = false) {
  MirrorCursor cursor({fork, is_adopted});
  cursor.allow_differences(is_allowed);
  check(cursor, local, source);
  const bool has_offset = cursor.step() != Step::stopped && cursor.step() != Step::detached;
  return {cursor.step(), has_offset ? cursor.offset().value : -1};
}

std::pair<Step, int64_t> at(Step step, int64_t offset = -1) { return {step, offset}; }

TEST(MirrorCursor, ContinuesAfterOneComparisonWithTheSourcesEpoch) {
  MirrorCursor cursor(kNoHistory);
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
  MirrorCursor cursor(kNoHistory);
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
  MirrorCursor cursor(kNoHistory);
  check(cursor, local, ModelLog().add(5, 1));
  EXPECT_EQ(cursor.step(), Step::detached);
  cursor.check_again();
  check(cursor, local, local);
  EXPECT_EQ(cursor.step(), Step::copy);
}

TEST(MirrorCursor, L17ADivergingEpochDecidesIfCompactionHasRemovedTheBatch) {
  const ModelLog local = ModelLog().add(8, 1);
  ModelLog source = ModelLog().add(7, 1).add(5, 2);
  source.batches.erase(source.batches.begin() + 7);
  for (const bool is_diverging : {true, false}) {
    MirrorCursor cursor({.source_epoch = LeaderEpoch(3)});
    // A source that does not know the epoch responds with OFFSET_OUT_OF_RANGE.
    for (int rejections = is_diverging ? 1 : 2; rejections > 0; --rejections) {
      check(cursor, local, source);
      ASSERT_EQ(cursor.step(), Step::copy);
      EXPECT_FALSE(cursor.is_proven());
      EXPECT_EQ(cursor.source_epoch(), LeaderEpoch(3));
      cursor.on_rejected(is_diverging);
    }
    check(cursor, local, source);
    EXPECT_EQ(cursor.step(), Step::stopped);
  }
}

TEST(MirrorCursor, L17EarlierRecordsShowATruncationWithoutAnEpoch) {
  ModelLog source = ModelLog().add(5, 1).add(90, 2);
  source.batches.erase(source.batches.begin() + 6, source.batches.begin() + 80);
  EXPECT_EQ(outcome(ModelLog().add(70, 1), source, false), at(Step::stopped));
  EXPECT_EQ(outcome(ModelLog().add(70, 1), source, true), at(Step::truncate, 5));
}

TEST(MirrorCursor, AnAdoptionComparesEveryRecord) {
  const ModelLog source = ModelLog().add(200, 1).delete_below(3);
  EXPECT_EQ(outcome(ModelLog().add(50, 1, 3), source, false, Offset(0), true), at(Step::copy, 150));
  EXPECT_EQ(outcome(ModelLog().add(50, 1).delete_below(50), source, false, Offset(0), true),
            at(Step::stopped));
  const ModelLog other = ModelLog().add(70, 1).add(1, 2).add(70, 1);
  EXPECT_EQ(outcome(other, source, false, Offset(0), true), at(Step::stopped));
  EXPECT_EQ(outcome(other, source, true, Offset(0), true), at(Step::truncate, 70));
}

TEST(MirrorCursor, ALogThatLacksTheSourcesOldestRecordsIsCopiedAgainOnlyOnRequest) {
  for (const bool is_allowed : {false, true}) {
    MirrorCursor cursor(kNoHistory);
    cursor.allow_differences(is_allowed);
    cursor.on_bounds({.start = Offset(5), .end = Offset(5), .lacks_start = true}, Offset(0),
                     Offset(9));
    EXPECT_EQ(at(cursor.step(), cursor.offset().value),
              is_allowed ? at(Step::truncate, 0) : at(Step::copy, 5));
  }
}

TEST(MirrorCursor, SkipsWhatWasPurgedOnPurpose) {
  ModelLog local = ModelLog().add(3, 1);
  local.is_purged = true;
  EXPECT_EQ(outcome(local, ModelLog().add(9, 1).delete_below(6), false), at(Step::copy, 6));
}

TEST(MirrorCursor, ATieredLogIsTruncatedAtItsFork) {
  EXPECT_EQ(outcome(ModelLog().add(5, 1).add(4, 2).delete_below(7), ModelLog().add(5, 1), true,
                    Offset(5)),
            at(Step::truncate, 5));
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
  MirrorCursor cursor(kNoHistory);
  cursor.on_purge_suspected();
  EXPECT_EQ(cursor.step(), Step::stopped);
}

TEST(MirrorCursor, APermissionThatEndsCancelsTheTruncation) {
  MirrorCursor cursor(kNoHistory);
  cursor.allow_differences(true);
  check(cursor, ModelLog().add(5, 1).add(2, 2), ModelLog().add(5, 1).add(4, 3));
  ASSERT_EQ(cursor.step(), Step::truncate);
  cursor.allow_differences(false);
  EXPECT_EQ(cursor.step(), Step::ask_bounds);
}

TEST(MirrorCursor, TruncatesExactlyTheDifferenceAndOnlyOnRequest) {
  for (uint32_t seed = 1; seed <= testing::schedules(200); ++seed) {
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
    MirrorCursor cursor(kNoHistory);
    cursor.allow_differences(true);
    EXPECT_LE(check(cursor, local, source), 20);
    EXPECT_EQ(std::pair(cursor.step(), cursor.offset().value), at(Step::truncate, common));
    EXPECT_EQ(cursor.differs_from(), Offset(common));
  }
}

}  // namespace
}  // namespace quokka::links::mirror_cursor_test
