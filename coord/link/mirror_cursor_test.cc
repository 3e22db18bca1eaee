// Drives MirrorCursor with two logs in memory.
#include "coord/link/mirror_cursor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <random>
#include <set>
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
using ::testing::HasSubstr;
using Batch = std::vector<uint8_t>;
const MirrorCursor::History kNoHistory;

struct ModelLog {
  // Appends batches of `records` each. Batches with the same offset and `author` are equal. The
  // author is their timestamp.
  ModelLog& add(int count, int64_t author, int records = 1) {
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
  Offset local_start{0};  // The batches below it are only in remote storage.
  int64_t unexpired = 0;  // The mirror's retention would delete the records below it.
  LeaderEpoch leader_epoch{9};
  bool checks_epochs = true;
  bool is_compacted = false, is_outdated = false, is_purged = false;
};

void compare_once(MirrorCursor& cursor, const ModelLog& local, const ModelLog& source) {
  const Batch ours = local.at(cursor.offset()), theirs = source.at(cursor.offset());
  const std::shared_ptr<SuccessorSearch> search = cursor.successor_search();
  cursor.on_compared(search ? Comparison{*search->read(ours, theirs, cursor.offset(), source.end)}
                            : *compare_records(ours, theirs, cursor.range()));
}

void check_expiry(MirrorCursor& cursor, const ModelLog& source, int64_t unexpired) {
  while (cursor.step() == Step::ask_expiry) {
    cursor.on_expiry(Offset(unexpired));
    while (cursor.step() == Step::compare) compare_once(cursor, {}, source);
  }
}

// Returns the number of comparisons. They read `later`, if the source has changed since the bounds.
int check(MirrorCursor& cursor, const ModelLog& local, const ModelLog& source,
          const ModelLog* later = nullptr) {
  const ModelLog& read = later != nullptr ? *later : source;
  cursor.on_bounds({std::max(local.start, local.local_start), local.end, local.is_compacted, false,
                    local.is_outdated, local.compacted_end, local.is_purged, local.start,
                    local.start == local.end && local.start > source.start},
                   {source.start, source.end, source.leader_epoch, source.checks_epochs});
  int probes = 0;
  for (; cursor.step() == Step::compare && probes < 100; ++probes) {
    EXPECT_GE(cursor.offset(), std::max(local.start, source.start));
    EXPECT_LT(cursor.offset(),
              cursor.successor_search() ? read.end : std::min(local.end, source.end));
    compare_once(cursor, local, read);
  }
  check_expiry(cursor, source, source.unexpired);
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
    MirrorCursor cursor({.source_epoch = LeaderEpoch(3), .source_epoch_end = local.end});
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

// Returns what a new leader does if the source rejects the stored epoch, which ends at `epoch_end`.
Step after_rejection(const ModelLog& local, const ModelLog& source, const ModelLog* later = nullptr,
                     int64_t epoch_end = 2) {
  const InvariantChecks invariants;
  MirrorCursor cursor({.source_epoch = LeaderEpoch(3)});
  cursor.on_rejected(Offset(epoch_end));
  check(cursor, local, source, later);
  if (cursor.step() == Step::copy) {
    EXPECT_TRUE(cursor.is_proven());
    EXPECT_EQ(cursor.offset(), local.end);
    EXPECT_EQ(cursor.source_epoch(), LeaderEpoch()) << "the source would reject it again";
  }
  return cursor.step();
}

// Expects the same step of a new leader if the stored epoch is missing, rejected or not rejected.
Step after_compaction(const ModelLog& local, const ModelLog& source) {
  const Step step = after_rejection(local, source);
  const InvariantChecks invariants;
  for (const LeaderEpoch epoch : {LeaderEpoch(), LeaderEpoch(3)}) {
    MirrorCursor cursor({.source_epoch = epoch});
    check(cursor, local, source);
    EXPECT_EQ(cursor.step(), step) << "with epoch " << epoch.value;
    EXPECT_EQ(cursor.source_epoch(), epoch);
    EXPECT_EQ(cursor.is_proven(), step == Step::copy && epoch.value < 0);
  }
  return step;
}

TEST(MirrorCursor, AStaleEpochDoesNotStopALogWhoseLastRecordsWereCompacted) {
  EXPECT_EQ(after_compaction(table("abcd"), table("ab..xdc")), Step::copy);
  EXPECT_EQ(after_compaction(table("abab"), table("....bA")), Step::copy) << "no common record";
  EXPECT_EQ(after_compaction(table("abc"), table("ab.").add_keys(std::string(200, 'x') + "c")),
            Step::copy);
  EXPECT_EQ(after_compaction(table("ab.d"), table("abx.dx")), Step::copy);
  const ModelLog later = table("ab.").add_keys(std::string(100, 'x') + "c");
  EXPECT_EQ(after_rejection(table("abc"), table("ab.xc"), &later), Step::copy)
      << "the successor is replaced during the search";
}

TEST(MirrorCursor, L17ARecordWithoutASuccessorShowsATruncation) {
  EXPECT_EQ(after_compaction(table("abcd"), table("ab..xd")), Step::stopped);
  EXPECT_EQ(after_compaction(table("ab.d"), table("abx.d")), Step::stopped) << "x would be missing";
  EXPECT_EQ(after_rejection(table("abxry"), table("ab.r.y")), Step::stopped) << "r is a retry";
  EXPECT_EQ(after_rejection(table("abxy"), table("ab..y"), nullptr, 3), Step::stopped)
      << "the epoch ends later in the source than in the mirror";
  EXPECT_EQ(outcome(table("abcd"), table("ab..xd"), true), at(Step::truncate, 2));
}

TEST(MirrorCursor, L17AnotherLastRecordShowsATruncationAlthoughBothHaveSuccessors) {
  EXPECT_EQ(outcome(table("abc"), table("abxxc"), false), at(Step::stopped));
}

TEST(MirrorCursor, L17ATombstoneMayExpireOnlyWithItsEarlierValues) {
  EXPECT_EQ(after_compaction(table("abA"), table(".b.x")), Step::copy);
  EXPECT_EQ(after_compaction(table("abA"), table("ab.x")), Step::stopped);
  EXPECT_EQ(after_compaction(table("abA"), table("ab.xa")), Step::copy);
  EXPECT_EQ(after_compaction(table(".b.d"), table(".bA.d")), Step::copy);
  EXPECT_EQ(after_compaction(table("ab.d"), table("abA.d")), Step::stopped);
  ModelLog purged = table(".b.d");
  purged.compacted_end = Offset(3);
  EXPECT_EQ(after_compaction(purged, table("ab..d")), Step::stopped) << "the mirror has deleted a";
  EXPECT_EQ(after_compaction(purged, table("Ab..d")), Step::copy);
  ModelLog outdated = table("kbxy");
  outdated.is_outdated = true;
  EXPECT_EQ(after_compaction(outdated, table(".b..xy")), Step::stopped) << "k was deleted";
}

// Compacts the letters below `end`, and lets the tombstones below `expired_end` expire.
std::string compacted(std::string keys, size_t end, size_t expired_end) {
  std::set<int> later;
  for (size_t i = end; i-- > 0;) {
    const bool is_latest = later.insert(std::tolower(keys[i])).second;
    if (!is_latest || (i < expired_end && std::isupper(keys[i]) != 0)) keys[i] = '.';
  }
  return keys;
}

// Maps each key that has a value to the offset of that value.
std::map<int, size_t> values_of(const std::string& keys) {
  std::map<int, size_t> values;
  for (size_t i = 0; i < keys.size(); ++i) {
    values.erase(std::tolower(keys[i]));
    if (std::islower(keys[i]) != 0) values[keys[i]] = i;
  }
  return values;
}

TEST(MirrorCursor, L17ACompactedMirrorStopsOnlyAfterATruncationAndContinuesOnlyIfEqual) {
  for (uint32_t seed = 1; seed <= testing::schedules(2000); ++seed) {
    std::mt19937 random(seed);
    const auto letters = [&](size_t count) {
      std::string keys;
      while (keys.size() < count) keys += "aabbccddeABCDE"[random() % 14];
      return keys;
    };
    const std::string shared = letters(random() % 12), tail = letters(1 + random() % 6);
    const size_t end = shared.size() + tail.size();
    const bool is_truncated = seed % 2 == 0;
    const std::string history =
        shared + (is_truncated ? letters(tail.size()) : tail) + letters(20) + "z";
    const size_t local_compacted = random() % end;
    const std::string ours = compacted(shared + tail, local_compacted, random() % end);
    const std::string theirs = compacted(history, end + random() % 20,
                                         random() % (1 + (is_truncated ? shared.size() : end)));
    // The records of both histories would be equal here, which counts as proof.
    bool has_coincidence = false;
    for (size_t i = shared.size(); i < end && is_truncated; ++i)
      has_coincidence = has_coincidence || (ours[i] != '.' && ours[i] == theirs[i]);
    if (has_coincidence) continue;
    ModelLog local = table(ours);
    local.compacted_end = Offset(static_cast<int64_t>(local_compacted));
    SCOPED_TRACE(::testing::Message() << ours << " against " << theirs);
    if (outcome(local, table(theirs), false).first == Step::copy)
      EXPECT_EQ(values_of(ours + theirs.substr(end)), values_of(theirs));
    else
      EXPECT_TRUE(is_truncated);
  }
}

ModelLog ended(ModelLog log, ControlRecordType type) { return log.add_marker(ProducerId(5), type); }
ModelLog committed(const ModelLog& log) { return ended(log, ControlRecordType::COMMIT); }
ModelLog aborted(const ModelLog& log) { return ended(log, ControlRecordType::ABORT); }

TEST(MirrorCursor, L17OnlyACommittedRecordIsASuccessor) {
  const ModelLog open = table("ab.").add_keys("c", ProducerId(5));
  EXPECT_EQ(after_compaction(table("abc"), open), Step::stopped);
  EXPECT_EQ(after_compaction(table("abc"), aborted(open)), Step::stopped);
  EXPECT_EQ(after_compaction(table("abc"), committed(open)), Step::copy);
  EXPECT_EQ(after_compaction(table("abc"), ModelLog(open).add_keys("c")), Step::copy);
  EXPECT_EQ(after_compaction(table("ab").add_keys("cA", ProducerId(5)), aborted(table("ab.."))),
            Step::copy)
      << "aborted records need no successor";
  EXPECT_EQ(after_compaction(table("a.").add_keys("k", ProducerId(5)), aborted(table("aK."))),
            Step::copy)
      << "an expired tombstone does not apply to a later record";
}

TEST(MirrorCursor, ASuccessorMayPrecedeTheCommitOfTheRecordThatItReplaces) {
  EXPECT_EQ(after_compaction(table("ab").add_keys("k", ProducerId(5)), committed(table("ab.k"))),
            Step::copy);
}

TEST(MirrorCursor, L17ATransactionMustEndAlikeInBothLogs) {
  const ModelLog shared = ModelLog().add_keys("k", ProducerId(5)).add_keys("b");
  EXPECT_EQ(after_compaction(ModelLog(shared).add_keys(".c"), aborted(table(".b")).add_keys(".c")),
            Step::stopped)
      << "the mirror would never get the abort marker";
  EXPECT_EQ(after_compaction(committed(shared), aborted(table(".b."))), Step::stopped);
  EXPECT_EQ(after_compaction(table("ab").add_keys("K", ProducerId(5)), table("ab.k")),
            Step::stopped)
      << "the transaction would stay open";
}

TEST(MirrorCursor, AFinishedSearchIsNotRepeatedAfterAnError) {
  MirrorCursor cursor(kNoHistory);
  const int probes = check(cursor, table("abc"), table("ab.c"));
  cursor.check_again();
  EXPECT_LT(check(cursor, table("abc"), table("ab.c")), probes);
  EXPECT_EQ(cursor.step(), Step::copy);
}

TEST(MirrorCursor, L17AMarkerMayExpireOnlyWithItsRecords) {
  const ModelLog begun = table("a").add_keys("b", ProducerId(5));
  EXPECT_EQ(after_compaction(committed(begun), table("a..b")), Step::copy);
  EXPECT_EQ(after_compaction(committed(begun), aborted(ModelLog(begun).add_keys("."))),
            Step::stopped);
}

TEST(MirrorCursor, L17ASearchThatDoesNotEndStopsTheMirror) {
  for (const bool is_rejected : {true, false}) {
    for (const bool has_errors : {true, false}) {
      MirrorCursor cursor({.source_epoch = LeaderEpoch(3)});
      const ModelLog local = table("abc");
      ModelLog source = table("ab.x");
      if (is_rejected) cursor.on_rejected(Offset(2));
      cursor.on_bounds({local.start, local.end, true}, {source.start, source.end});
      for (int reads = 0; reads < 20'000 && cursor.step() == Step::compare; ++reads) {
        if (has_errors && cursor.successor_search()) {
          cursor.check_again();
          cursor.on_bounds({local.start, local.end, true}, {source.start, source.end});
        }
        if (cursor.offset() > local.end) source.delete_below(cursor.offset().value);
        ModelLog read = source;
        read.end = source.add_keys("x").end;
        compare_once(cursor, local, read);
      }
      EXPECT_EQ(cursor.step(), Step::stopped);
      EXPECT_THAT(cursor.reason(), HasSubstr("may also agree"));
    }
  }
}

// Returns the step after one check.
Step step_of(const MirrorCursor::History& history, const ModelLog& local, const ModelLog& source) {
  const InvariantChecks invariants;
  MirrorCursor cursor(history);
  check(cursor, local, source);
  return cursor.step();
}

const MirrorCursor::History kStale{.source_epoch = LeaderEpoch(3)};

TEST(MirrorCursor, L17ATruncationIsFoundFarBeforeTheEnd) {
  const std::string gap(SuccessorSearch::kKeysMax + 1, '.');
  EXPECT_EQ(step_of(kStale, table("abc" + gap + "d"), table("ab." + gap + ".d")), Step::stopped);
}

TEST(MirrorCursor, L17TheEpochDecidesAloneOnlyIfItIsKnownToBeTheLastOne) {
  // Records without keys cannot be compared by key.
  const ModelLog local = table("ab").add(1, 1);
  ModelLog source = table("ab.x");
  const auto ending_at = [](int64_t end, int32_t epoch = 3) {
    return MirrorCursor::History{.source_epoch = LeaderEpoch(epoch),
                                 .source_epoch_end = Offset(end)};
  };
  EXPECT_EQ(step_of(kStale, local, source), Step::stopped);
  EXPECT_EQ(step_of(ending_at(3), local, source), Step::copy);
  EXPECT_EQ(step_of(ending_at(2), local, source), Step::stopped);
  EXPECT_EQ(step_of(ending_at(3, -1), local, source), Step::stopped);
  source.checks_epochs = false;
  EXPECT_EQ(step_of(ending_at(3), local, source), Step::stopped);
  source.leader_epoch = LeaderEpoch(3);
  EXPECT_EQ(step_of(kStale, local, source), Step::copy) << "the source has had no election";
  source.leader_epoch = LeaderEpoch();
  EXPECT_EQ(step_of(kNoHistory, local, source), Step::stopped) << "the source reports no epochs";
}

TEST(MirrorCursor, L17AnElectionAfterASearchNeedsAnotherOne) {
  MirrorCursor cursor(kNoHistory);
  check(cursor, table("abc"), table("ab.c"));
  ASSERT_EQ(cursor.step(), Step::copy);
  ModelLog truncated = table("ab.x");
  truncated.leader_epoch = LeaderEpoch(10);
  cursor.check_again();
  check(cursor, table("abc"), truncated);
  EXPECT_EQ(cursor.step(), Step::stopped);
}

TEST(MirrorCursor, L17ATieredLogIsComparedInRemoteStorageIfItsEpochMayBeStale) {
  ModelLog local = ModelLog().add(8, 1);
  local.local_start = local.end;
  const ModelLog equal = ModelLog().add(9, 1), truncated = ModelLog().add(5, 1).add(4, 2);
  EXPECT_EQ(step_of(kStale, local, equal), Step::copy);
  EXPECT_EQ(step_of(kStale, local, truncated), Step::stopped);
  EXPECT_EQ(outcome(local, truncated, true), at(Step::truncate, 5));
  MirrorCursor cursor({.source_epoch = LeaderEpoch(7), .source_epoch_end = local.end});
  EXPECT_EQ(check(cursor, local, equal), 0) << "a known epoch needs no download";
  EXPECT_EQ(cursor.step(), Step::copy);
}

TEST(MirrorCursor, ATieredLogKeepsTheCommonRecordsThatAreOnlyInRemoteStorage) {
  const InvariantChecks invariants;
  ModelLog local = ModelLog().add(8, 1);
  for (const int64_t local_start : {7, 8}) {
    local.local_start = Offset(local_start);
    for (const int new_records : {0, 4}) {
      MirrorCursor cursor({.source_epoch = LeaderEpoch(7), .source_epoch_end = local.end});
      cursor.allow_differences(true);
      cursor.on_rejected(Offset(5));
      check(cursor, local, ModelLog().add(5, 1).add(new_records, 2).delete_below(2));
      EXPECT_EQ(at(cursor.step(), cursor.offset().value), at(Step::truncate, 5));
    }
  }
}

// The log starts and ends at offset 15.
Step check_empty(MirrorCursor& cursor, const ModelLog& source, int64_t unexpired) {
  const Offset end(15);
  cursor.on_bounds({.start = end, .end = end, .first = end},
                   {source.start, source.end, source.leader_epoch});
  check_expiry(cursor, source, unexpired);
  return cursor.step();
}

TEST(MirrorCursor, L17AnEmptyLogNeedsAKnownEpochIfTheSourcesRecordsHaveNotExpired) {
  const InvariantChecks invariants;
  const ModelLog source = ModelLog().add(18, 1);
  MirrorCursor expired(kStale), stale(kStale);
  MirrorCursor known({.source_epoch = LeaderEpoch(3), .source_epoch_end = Offset(15)});
  EXPECT_EQ(check_empty(expired, source, 15), Step::copy);
  EXPECT_EQ(check_empty(known, source, 10), Step::copy);
  EXPECT_EQ(check_empty(stale, source, 14), Step::stopped);
  stale.allow_differences(true);
  EXPECT_EQ(check_empty(stale, source, 10), Step::truncate);
  EXPECT_EQ(stale.differs_from(), Offset(10));
}

TEST(MirrorCursor, L17RecordsWithoutTimestampsHaveExpiredOnlyIfALaterOneHas) {
  const InvariantChecks invariants;
  ModelLog undated = ModelLog().add(5, 1).add(10, -1).add(3, 1).delete_below(2);
  MirrorCursor followed(kStale), last(kStale), compacted(kStale), gone(kStale);
  EXPECT_EQ(check_empty(followed, ModelLog().add(14, -1).add(4, 1), 15), Step::copy);
  EXPECT_EQ(check_empty(last, undated, 15), Step::stopped);
  last.allow_differences(true);
  EXPECT_EQ(check_empty(last, undated, 15), Step::truncate);
  EXPECT_EQ(last.differs_from(), Offset(2));

  undated.batches.erase(undated.batches.begin() + 4, undated.batches.begin() + 13);
  EXPECT_EQ(check_empty(compacted, undated, 15), Step::stopped);
  undated.batches.erase(undated.batches.begin(), undated.batches.begin() + 4);
  EXPECT_EQ(check_empty(gone, undated, 15), Step::copy);
}

TEST(MirrorCursor, AnEmptyLogThatWasWritableWaitsForThePermissionToCopyAgain) {
  ModelLog source = ModelLog().add(18, 1);
  MirrorCursor reversing({.fork = Offset(15)}), reversed({.fork = Offset(15)});
  EXPECT_EQ(check_empty(reversing, source, 0), Step::detached);
  reversing.allow_differences(true);
  EXPECT_EQ(check_empty(reversing, source, 0), Step::truncate);
  EXPECT_EQ(reversing.differs_from(), Offset(0));

  ASSERT_EQ(check_empty(reversed, source, 15), Step::copy);
  source.leader_epoch = LeaderEpoch(10);
  EXPECT_EQ(check_empty(reversed, source, 10), Step::stopped);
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
    MirrorCursor cursor({.source_epoch = LeaderEpoch(3), .source_epoch_end = Offset(5)});
    cursor.allow_differences(is_allowed);
    cursor.on_bounds(
        {.start = Offset(5), .end = Offset(5), .first = Offset(5), .lacks_start = true},
        {Offset(0), Offset(9)});
    check_expiry(cursor, ModelLog().add(9, 1), 2);
    EXPECT_EQ(at(cursor.step(), cursor.offset().value),
              is_allowed ? at(Step::truncate, 0) : at(Step::copy, 5));
    EXPECT_EQ(cursor.differs_from(), is_allowed ? Offset(2) : Offset())
        << "The source has not accepted the epoch, and may have replaced these records.";
  }
}

TEST(MirrorCursor, SkipsWhatWasPurgedOnPurpose) {
  ModelLog local = ModelLog().add(3, 1);
  local.is_purged = true;
  EXPECT_EQ(outcome(local, ModelLog().add(9, 1).delete_below(6), false), at(Step::copy, 6));
}

TEST(MirrorCursor, ATieredLogIsTruncatedAtItsFork) {
  ModelLog local = ModelLog().add(5, 1).add(4, 2);
  local.local_start = Offset(7);
  EXPECT_EQ(outcome(local, ModelLog().add(5, 1), true, Offset(5)), at(Step::truncate, 5));
}

TEST(MirrorCursor, ADifferenceIsNotPlacedBelowTheSourcesLogStart) {
  for (const bool is_adopted : {false, true}) {
    MirrorCursor cursor({Offset(is_adopted ? 0 : 10), is_adopted});
    cursor.allow_differences(true);
    check(cursor, ModelLog().add(10, 1).add(3, 2), ModelLog().add(20, 1).delete_below(12));
    EXPECT_EQ(cursor.differs_from(), Offset(12)) << "adopted: " << is_adopted;
  }
}

TEST(MirrorCursor, AnOutdatedLogThatIsCopiedAgainSaysWhereItMayDiffer) {
  ModelLog local = ModelLog().add_keys("abc");
  local.is_outdated = true;
  MirrorCursor cursor(kNoHistory);
  cursor.allow_differences(true);
  check(cursor, local, ModelLog().add_keys("ab.d"));
  EXPECT_EQ(at(cursor.step(), cursor.offset().value), at(Step::truncate, 0));
  EXPECT_EQ(cursor.differs_from(), Offset(2));
}

TEST(MirrorCursor, WithoutACommonRecordTheLogsMayDifferInAllUnexpiredRecords) {
  const InvariantChecks invariants;
  const auto differs_from = [](std::optional<Offset> fork, int64_t unexpired, int64_t timestamp) {
    ModelLog source = ModelLog().add(3, 1).add(12, timestamp).delete_below(2);
    source.unexpired = unexpired;
    MirrorCursor cursor({fork});
    cursor.allow_differences(true);
    check(cursor, ModelLog().add(12, 1).delete_below(7), source);
    EXPECT_EQ(at(cursor.step(), cursor.offset().value), at(Step::truncate, 0));
    return cursor.differs_from().value;
  };
  for (const std::optional<Offset> fork : {std::optional<Offset>(), std::optional(Offset(7))}) {
    EXPECT_EQ(differs_from(fork, 0, 2), 2);
    EXPECT_EQ(differs_from(fork, 4, 2), 4);
    EXPECT_EQ(differs_from(fork, 9, 2), 7);
    EXPECT_EQ(differs_from(fork, 9, -1), 2) << "Records without timestamps may be new.";
  }
}

TEST(MirrorCursor, OnlyLookupsThatKeepFailingDuringACommandPutTheCutAtTheSourcesLogStart) {
  const InvariantChecks invariants;
  const ModelLog source = ModelLog().add(18, 1).delete_below(2);
  const auto fail_lookups = [&](MirrorCursor& cursor, int count) {
    for (int i = 0; i < count && cursor.step() != Step::truncate; ++i) {
      cursor.on_bounds({.start = Offset(15), .end = Offset(15), .first = Offset(15)},
                       {source.start, source.end, source.leader_epoch});
      while (cursor.step() == Step::ask_expiry)
        if (!cursor.on_unknown_expiry()) cursor.check_again();
    }
  };
  MirrorCursor transient(kStale), lasting(kStale);
  transient.allow_differences(true);
  fail_lookups(transient, 2);
  ASSERT_EQ(transient.step(), Step::ask_bounds);
  EXPECT_EQ(check_empty(transient, source, 10), Step::truncate);
  EXPECT_EQ(transient.differs_from(), Offset(10));

  fail_lookups(lasting, 20);
  ASSERT_EQ(lasting.step(), Step::ask_bounds);
  lasting.allow_differences(true);
  fail_lookups(lasting, 20);
  EXPECT_EQ(at(lasting.step(), lasting.offset().value), at(Step::truncate, 0));
  EXPECT_EQ(lasting.differs_from(), Offset(2));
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
