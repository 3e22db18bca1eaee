// Drives MirrorCursor with two logs in memory.
#include "coord/link/mirror_cursor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <random>
#include <string>
#include <vector>

#include "coord/link/source_batches.h"
#include "protocol/base/invariants.h"
#include "protocol/base/testing/schedules.h"
#include "protocol/records/control_record.h"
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
  // Appends a record for each letter, which is its key. A dot is a record that compaction has
  // removed, and a capital letter is a tombstone.
  ModelLog& add_keys(std::string_view keys, ProducerId transaction = ProducerId()) {
    is_compacted = true;
    for (const char letter : keys) {
      BatchBuilder builder({.base_offset = end,
                            .leader_epoch = LeaderEpoch(7),
                            .producer_id = transaction,
                            .is_transactional = transaction.value >= 0});
      const std::string key(1, static_cast<char>(std::tolower(letter)));
      builder.add(0, bytes_of(key), key[0] == letter ? std::optional(bytes_of("v")) : std::nullopt);
      if (letter != '.') batches.push_back(builder.build());
      end = end + 1;
    }
    return *this;
  }
  ModelLog& add_marker(ProducerId transaction, ControlRecordType type) {
    const Batch marker = write_end_transaction_marker(transaction, ProducerEpoch(0), {type}, 0);
    BatchBuilder builder({.base_offset = end,
                          .producer_id = transaction,
                          .is_transactional = true,
                          .is_control = true});
    DecompressionScratch scratch;
    EXPECT_TRUE(visit_records(BatchView(marker), scratch,
                              [&](const RecordView& record) { builder.add_at(end, record); }));
    batches.push_back(builder.build());
    end = end + 1;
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
  Offset start{0}, end{0}, compacted_end{0};
  bool is_compacted = false, is_outdated = false, is_purged = false;
};

// Returns the number of comparisons. They read `later`, if the source has changed since the bounds.
int check(MirrorCursor& cursor, const ModelLog& local, const ModelLog& source,
          const ModelLog* later = nullptr) {
  const ModelLog& read = later != nullptr ? *later : source;
  cursor.on_bounds(
      {local.start, local.end, local.is_compacted, false, local.is_outdated, local.compacted_end,
       local.is_purged, local.start, local.start == local.end && local.start > source.start},
      source.start, source.end);
  int probes = 0;
  for (; cursor.step() == Step::compare && probes < 100; ++probes) {
    EXPECT_GE(cursor.offset(), std::max(local.start, source.start));
    const std::shared_ptr<SuccessorSearch> search = cursor.successor_search();
    EXPECT_LT(cursor.offset(), search ? read.end : std::min(local.end, source.end));
    const Batch ours = local.at(cursor.offset()), theirs = read.at(cursor.offset());
    cursor.on_compared(search ? *search->read(ours, theirs, cursor.offset(), read.end)
                              : *compare_records(ours, theirs, cursor.range()));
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
      cursor.on_rejected(is_diverging ? Offset(7) : Offset());
    }
    check(cursor, local, source);
    EXPECT_EQ(cursor.step(), Step::stopped);
  }
}

ModelLog table(std::string_view keys) { return ModelLog().add_keys(keys); }

// Returns what a new leader does once the source has rejected the stored epoch, which ends at
// `epoch_end`.
Step after_rejection(const ModelLog& local, const ModelLog& source, const ModelLog* later = nullptr,
                     int64_t epoch_end = 2) {
  const InvariantChecks invariants;
  MirrorCursor cursor({.source_epoch = LeaderEpoch(3)});
  check(cursor, local, source);
  EXPECT_FALSE(cursor.is_proven());
  cursor.on_rejected(Offset(epoch_end));
  check(cursor, local, source, later);
  if (cursor.step() == Step::copy) {
    EXPECT_TRUE(cursor.is_proven());
    EXPECT_EQ(cursor.offset(), local.end);
    EXPECT_EQ(cursor.source_epoch(), LeaderEpoch()) << "the source would reject it again";
  }
  return cursor.step();
}

TEST(MirrorCursor, AStaleEpochDoesNotStopALogWhoseLastRecordsWereCompacted) {
  EXPECT_EQ(after_rejection(table("abcd"), table("ab..xdc")), Step::copy);
  EXPECT_EQ(after_rejection(table("abab"), table("....bA")), Step::copy) << "no common record";
  EXPECT_EQ(after_rejection(table("abc"), table("ab.").add_keys(std::string(200, 'x') + "c")),
            Step::copy);
  const ModelLog later = table("ab.").add_keys(std::string(100, 'x') + "c");
  EXPECT_EQ(after_rejection(table("abc"), table("ab.xc"), &later), Step::copy)
      << "the successor is replaced during the search";
}

TEST(MirrorCursor, L17ARecordWithoutASuccessorShowsATruncation) {
  EXPECT_EQ(after_rejection(table("abcd"), table("ab..xd")), Step::stopped);
  EXPECT_EQ(after_rejection(table("abA"), table("ab.x")), Step::stopped) << "a lost tombstone";
  EXPECT_EQ(after_rejection(table("ab.d"), table("abx.d")), Step::stopped) << "x would be missing";
  EXPECT_EQ(after_rejection(table("ab.d"), table("abx.dx")), Step::copy);
  EXPECT_EQ(after_rejection(table("abxry"), table("ab.r.y")), Step::stopped) << "r is a retry";
  EXPECT_EQ(after_rejection(table("abxy"), table("ab..y"), nullptr, 3), Step::stopped)
      << "the epoch ends later in the source than in the mirror";
}

TEST(MirrorCursor, L17ATombstoneThatOneLogHasRemovedNeedsTheWholeLogs) {
  ModelLog purged = table(".b.d");
  purged.compacted_end = Offset(3);
  EXPECT_EQ(after_rejection(purged, table("ab..d")), Step::stopped) << "the mirror has deleted a";
  EXPECT_EQ(after_rejection(purged, table("Ab..d")), Step::copy);
  ModelLog deleted = table(".b.A.d");
  deleted.compacted_end = Offset(5);
  EXPECT_EQ(after_rejection(deleted, table("ab....d")), Step::stopped) << "a lost tombstone";
  ModelLog outdated = table("kbxy");
  outdated.is_outdated = true;
  EXPECT_EQ(after_rejection(outdated, table(".b..xy")), Step::stopped)
      << "the source has deleted k";
}

TEST(MirrorCursor, ASearchThatNeverReachesTheSourcesEndStops) {
  MirrorCursor cursor({.source_epoch = LeaderEpoch(3)});
  const ModelLog local = table("abc");
  ModelLog source = table("ab.x");
  cursor.on_rejected(Offset(2));
  cursor.on_bounds({local.start, local.end, true}, source.start, source.end);
  for (int reads = 0; reads < 1000 && cursor.step() == Step::compare; ++reads) {
    const Batch ours = local.at(cursor.offset()), theirs = source.at(cursor.offset());
    source.add_keys("x");
    const std::shared_ptr<SuccessorSearch> search = cursor.successor_search();
    cursor.on_compared(search ? *search->read(ours, theirs, cursor.offset(), source.end)
                              : *compare_records(ours, theirs, cursor.range()));
  }
  EXPECT_EQ(cursor.step(), Step::stopped);
}

TEST(MirrorCursor, ASearchThatKeepsFailingEnds) {
  MirrorCursor cursor({.source_epoch = LeaderEpoch(3)});
  const ModelLog local = table("abc"), source = table("ab.c");
  cursor.on_rejected(Offset(2));
  for (int errors = 0; errors < 100 && cursor.step() != Step::stopped; ++errors) {
    cursor.on_bounds({local.start, local.end, true}, source.start, source.end);
    while (cursor.step() == Step::compare && !cursor.successor_search())
      cursor.on_compared(
          *compare_records(local.at(cursor.offset()), source.at(cursor.offset()), cursor.range()));
    cursor.check_again();
  }
  EXPECT_EQ(cursor.step(), Step::stopped);
}

TEST(MirrorCursor, L17OnlyACommittedRecordIsASuccessor) {
  const ProducerId producer(5);
  const ModelLog open = table("ab.").add_keys("c", producer);
  const auto ended = [&](ModelLog log, ControlRecordType type) {
    return log.add_marker(producer, type);
  };
  EXPECT_EQ(after_rejection(table("abc"), open), Step::stopped);
  EXPECT_EQ(after_rejection(table("abc"), ended(open, ControlRecordType::ABORT)), Step::stopped);
  EXPECT_EQ(after_rejection(table("abc"), ended(open, ControlRecordType::COMMIT)), Step::copy);
  const ModelLog begun = table("a").add_keys("b", producer);
  EXPECT_EQ(after_rejection(ended(begun, ControlRecordType::COMMIT),
                            ended(ModelLog(begun).add_keys("."), ControlRecordType::ABORT)),
            Step::stopped)
      << "the source has lost the commit marker";
}

TEST(MirrorCursor, L17AnEpochThatTheSourceOnceAcceptedIsNotStale) {
  MirrorCursor cursor({.source_epoch = LeaderEpoch(3)});
  check(cursor, table("abc"), table("ab.c"));
  cursor.on_accepted();
  cursor.on_rejected(Offset(2));
  check(cursor, table("abc"), table("ab.c"));
  EXPECT_EQ(cursor.step(), Step::stopped);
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
