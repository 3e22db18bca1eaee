// Recovery after a power failure or a failed fsync: it finds lost tails and keeps legal gaps.
#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "broker/log/gap_evidence.h"
#include "broker/log/log_names.h"
#include "broker/log/testing/test_log.h"

namespace quokka::segment_gap_test {
namespace {

using testing::batch_of;
using testing::kNow;
using testing::LogOnMemory;
using testing::SeededRandom;

LogConfig config_of(bool compacted) {
  LogConfig config;
  config.segment_bytes = static_cast<int32_t>(4 * batch_of({}).size());
  config.index_interval_bytes = 100;
  config.cleanup_compact = compacted;
  return config;
}

// A log whose segments hold four batches of one record each.
struct GapLog : LogOnMemory {
  explicit GapLog(bool compacted = false) : LogOnMemory(config_of(compacted)) {
    has_checkpoint = true;
    EXPECT_TRUE(log->topic().set(TopicId(Uuid::from_random(1, 2))).ok());
  }
  void copy(int64_t offset) {
    const auto batch = batch_of({.timestamp = kNow.ms + (has_equal_times ? 0 : offset),
                                 .leader_epoch = LeaderEpoch(0),
                                 .base_offset = Offset(offset)});
    ASSERT_TRUE(log->append_as_follower(batch, kNow).ok());
  }
  void fill_to(int64_t end) {
    for (int64_t offset = log->log_end().value; offset < end; ++offset) copy(offset);
  }
  static std::string name(int64_t base, std::string_view suffix) {
    return segment_file_name(Offset(base), suffix);
  }
  void shorten(int64_t base, size_t batches) {
    write_file(name(base, ".log"),
               file(name(base, ".log")).substr(0, batches * batch_of({}).size()));
  }
  void remove_all(std::string_view suffix) {
    for (const std::string& each : names()) {
      if (!each.ends_with(suffix)) continue;
      ASSERT_TRUE(disk.remove(directory + "/" + each).ok());
    }
  }
  // Leaves segment 4 as a cleaner does that has removed offsets 6 and 7.
  void clean_tail() {
    shorten(4, 2);
    TimeIndex times;
    times.append(kNow.ms + 5, 1);
    write_file(name(4, ".timeindex"), times.encode());
    write_file(name(4, ".index"), "");
  }
  int64_t end_after_crash(int64_t recovery_point) {
    open(false, Offset(recovery_point));
    return log->log_end().value;
  }

  bool has_equal_times = false;
};

TEST(SegmentGap, H71ATailThatIsLostAfterARollTakesTheLaterSegmentsAlong) {
  for (const bool compacted : {false, true}) {
    for (const bool has_checkpoint : {false, true}) {
      GapLog on(compacted);
      on.fill_to(6);
      ASSERT_TRUE(on.flush().ok());
      on.fill_to(14);
      on.shorten(4, 2);
      on.has_checkpoint = has_checkpoint;
      EXPECT_EQ(on.end_after_crash(has_checkpoint ? 6 : 0), 6) << compacted << has_checkpoint;
      EXPECT_EQ(on.log->local().segment_count(), 2u);
      EXPECT_FALSE(on.recovery.marked_deleted.empty());
    }
  }
}

TEST(SegmentGap, H71ASegmentThatIsLostEntirelyIsFoundInANewLog) {
  GapLog on(/*compacted=*/true);
  on.has_checkpoint = false;
  on.fill_to(10);
  ASSERT_TRUE(on.disk.remove(on.directory + "/" + GapLog::name(4, ".log")).ok());
  EXPECT_EQ(on.end_after_crash(0), 4);
}

TEST(SegmentGap, H71TheIndexOfACleanShutdownDoesNotProveALaterRoll) {
  GapLog on(/*compacted=*/true);
  on.fill_to(6);
  ASSERT_TRUE(on.log->flusher().close().ok());
  on.open(true, Offset(6));
  on.fill_to(10);
  on.shorten(4, 2);
  EXPECT_EQ(on.end_after_crash(6), 6);
}

// The batch after the restart has no later timestamp, so the index still fits the segment.
TEST(SegmentGap, H71TheIndexOfACleanShutdownCanFitLaterBatchesToo) {
  for (const bool compacted : {false, true}) {
    GapLog on(compacted);
    on.has_equal_times = true;
    on.fill_to(6);
    ASSERT_TRUE(on.log->flusher().close().ok());
    on.open(true, Offset(6));
    on.fill_to(10);
    on.shorten(4, 3);
    EXPECT_EQ(on.end_after_crash(6), 7) << compacted;
  }
}

TEST(SegmentGap, H71TheIndexOfAShutdownThatWasKilledDoesNotProveALaterRoll) {
  for (const bool has_checkpoint : {false, true}) {
    GapLog on(/*compacted=*/true);
    on.has_checkpoint = has_checkpoint;
    on.fill_to(6);
    ASSERT_TRUE(on.log->flusher().close().ok());
    const int64_t checkpoint = has_checkpoint ? 5 : 0;
    ASSERT_EQ(on.end_after_crash(checkpoint), 6);
    on.fill_to(10);
    on.shorten(4, 2);
    EXPECT_EQ(on.end_after_crash(checkpoint), 6) << has_checkpoint;
  }
}

TEST(SegmentGap, H71TheCleanerOffsetOfAMovingLogDoesNotExcuseAGapInItsCopy) {
  GapLog on(/*compacted=*/true);
  on.directory = "/data/topic-0.0123456789abcdef0123456789abcdef-future";
  ASSERT_TRUE(on.disk.make_directories(on.directory).ok());
  on.open(false, Offset(0));
  on.fill_to(10);
  on.shorten(4, 2);
  on.first_dirty = Offset(1000);
  EXPECT_EQ(on.end_after_crash(0), 6);
}

TEST(SegmentGap, AnIndexThatReachesTheRecoveryPointIsFromARoll) {
  GapLog on(/*compacted=*/true);
  on.fill_to(10);
  ASSERT_TRUE(on.flush().ok());
  on.clean_tail();
  on.remove_all(".snapshot");
  EXPECT_EQ(on.end_after_crash(5), 10);
}

// Kafka writes indexes and snapshots before it syncs the segment.
TEST(SegmentGap, H71ALostTailIsFoundInADirectoryOfKafka) {
  GapLog listed(/*compacted=*/true);
  listed.fill_to(10);
  ASSERT_TRUE(listed.flush().ok());
  listed.shorten(4, 2);
  listed.has_checkpoint = false;
  EXPECT_EQ(listed.end_after_crash(0), 6);

  GapLog padded;
  padded.fill_to(10);
  ASSERT_TRUE(padded.flush().ok());
  padded.shorten(4, 2);
  for (const char* suffix : {".index", ".timeindex"})
    padded.write_file(GapLog::name(4, suffix), std::string(240, '\0'));
  EXPECT_EQ(padded.end_after_crash(4), 6);
}

TEST(SegmentGap, H71TheIndexesThatKafkaWroteRevealALostTail) {
  for (const bool has_checkpoint : {false, true}) {
    const testing::TemporaryDirectory directory;
    std::filesystem::copy("broker/log/testdata/unclean/data/samples-0", directory.path());
    PosixDisk disk;
    const std::string path = directory.path() + "/" + GapLog::name(68, ".log");
    const std::string bytes = **disk.read_file(path);
    const BatchView first = BatchCursor(bytes_of(bytes)).next().value();
    ASSERT_LT(first.size(), bytes.size());
    std::filesystem::resize_file(path, first.size());

    Log::Opening opening;
    opening.directory = directory.path();
    opening.config = std::make_shared<LogConfig>();
    opening.health = std::make_shared<DirectoryHealth>(directory.path());
    opening.has_recovery_point = has_checkpoint;
    opening.recovery_point = Offset(has_checkpoint ? 60 : 0);
    const auto log = open_log(disk, std::move(opening));
    ASSERT_TRUE(log.ok()) << log.error().message;
    EXPECT_EQ((*log)->log_end(), first.next_offset());
  }
}

TEST(SegmentGap, ATailThatACleanerRemovedIsKeptWhateverTheCheckpointsSay) {
  for (const bool compacted : {false, true}) {
    for (const int recovery_point : {-1, 0, 4, 6, 8, 10}) {
      GapLog on(compacted);
      on.fill_to(10);
      ASSERT_TRUE(on.flush().ok());
      on.clean_tail();
      on.has_checkpoint = recovery_point >= 0;
      EXPECT_EQ(on.end_after_crash(std::max(recovery_point, 0)), 10)
          << compacted << " " << recovery_point;
    }
  }
}

TEST(SegmentGap, NothingIsDeletedIfSomebodyHasRemovedTheEvidence) {
  GapLog on(/*compacted=*/true);
  on.fill_to(10);
  ASSERT_TRUE(on.flush().ok());
  on.clean_tail();
  on.remove_all("index");
  on.remove_all(".snapshot");
  on.has_checkpoint = false;
  EXPECT_EQ(on.end_after_crash(0), 10);
  ASSERT_EQ(on.recovery.notes.size(), 1u);
  EXPECT_NE(on.recovery.notes[0].find("keeping a gap"), std::string::npos);
}

// Returns false if the start and its first flush take no more than `crash_at` operations.
bool crash_while_reindexing(const std::vector<std::string_view>& deleted, int crash_at) {
  GapLog on(/*compacted=*/true);
  on.fill_to(10);
  EXPECT_TRUE(on.flush().ok());
  on.clean_tail();
  for (const std::string_view suffix : deleted) on.remove_all(suffix);
  on.has_checkpoint = false;
  on.log.reset();

  int operations = 0;
  on.disk.set_fault([&](const MemoryDisk::Operation&) { return operations++ >= crash_at; });
  if (const auto log = on.try_open(false, Offset(0)))
    if (auto flush = (*log)->flusher().begin_flush()) (void)flush->run();
  on.disk.set_fault(nullptr);

  EXPECT_EQ(on.end_after_crash(0), 10) << "crash at operation " << crash_at;
  EXPECT_EQ(on.file(std::string(kReindexingFile)), "(none)");
  return operations > crash_at;
}

TEST(SegmentGap, AGapSurvivesACrashWhileDeletedFilesAreWrittenAgain) {
  for (int at = 0; crash_while_reindexing({"index", ".snapshot"}, at);) ++at;
  for (int at = 0; crash_while_reindexing({".snapshot"}, at);) ++at;
}

TEST(SegmentGap, H71APowerFailureWhileDeletedFilesAreWrittenAgainLeavesNoHole) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    GapLog on(/*compacted=*/true);
    on.fill_to(10);
    ASSERT_TRUE(on.flush().ok());
    on.clean_tail();
    ASSERT_TRUE(on.disk
                    .replace_file(on.directory + "/" + GapLog::name(4, ".log"),
                                  bytes_of(on.file(GapLog::name(4, ".log"))))
                    .ok());
    on.fill_to(18);
    on.remove_all("index");
    on.remove_all(".snapshot");
    on.has_checkpoint = false;
    on.log.reset();
    on.disk.set_fault([](const MemoryDisk::Operation& operation) {
      return operation.name == "open" && operation.path.ends_with(".index");
    });
    ASSERT_FALSE(on.try_open(false, Offset(0)).ok());
    on.disk.set_fault(nullptr);
    SeededRandom random(seed);
    on.disk.lose_power_at_random(random);
    const int64_t end = on.end_after_crash(0);
    EXPECT_EQ(std::ssize(on.all()), end - 2) << "seed " << seed;
  }
}

TEST(SegmentGap, AGapWithoutIndexesSurvivesTheCorrectionOfItsCleanerOffset) {
  GapLog on(/*compacted=*/true);
  on.fill_to(10);
  ASSERT_TRUE(on.flush().ok());
  on.clean_tail();
  on.remove_all("index");
  on.remove_all(".snapshot");
  on.first_dirty = Offset(1000);
  ASSERT_EQ(on.end_after_crash(1), 10);
  on.first_dirty = on.log->compaction().first_dirty();
  EXPECT_EQ(on.end_after_crash(1), 10);
}

TEST(SegmentGap, H71ASnapshotThatRecoveryRemovedDoesNotComeBack) {
  GapLog on;
  on.fill_to(2);
  ASSERT_TRUE(on.flush().ok());
  const std::string snapshot = GapLog::name(4, ".snapshot");
  ASSERT_TRUE(on.disk.replace_file(on.directory + "/" + snapshot, bytes_of("stale")).ok());
  ASSERT_EQ(on.end_after_crash(2), 2);
  on.disk.lose_power();
  EXPECT_EQ(on.file(snapshot), "(none)");
}

TEST(SegmentGap, RecoveryLeavesAPaddedIndexAndRemovesAnUnreadableOne) {
  GapLog on;
  on.fill_to(2);
  on.has_checkpoint = false;
  const std::string index = GapLog::name(0, ".timeindex"), padding(240, '\0');
  on.write_file(index, padding);
  ASSERT_EQ(on.end_after_crash(0), 2);
  EXPECT_EQ(on.file(index), padding);

  on.disk.set_fault([](const MemoryDisk::Operation& operation) {
    return operation.name == "open" && operation.path.ends_with(".timeindex");
  });
  ASSERT_EQ(on.end_after_crash(0), 2);
  on.disk.set_fault(nullptr);
  EXPECT_EQ(on.file(index), "(none)");
}

TEST(SegmentGap, H71AGapThatAFollowerCopiesAtARollSurvivesAKill) {
  for (const int64_t next : {int64_t{20}, int64_t{1} << 33}) {
    GapLog on;
    on.fill_to(4);
    on.copy(next);
    on.copy(next + 1);
    const auto before = on.all();
    ASSERT_EQ(on.log->local().segment_count(), 2u);
    EXPECT_EQ(on.end_after_crash(0), next + 2);
    EXPECT_EQ(on.all(), before);
  }
}

TEST(SegmentGap, H71AClockThatWasSetDoesNotHideATornTail) {
  GapLog on;
  on.fill_to(8);
  on.write_file(GapLog::name(4, ".log"),
                on.file(GapLog::name(4, ".log")).substr(0, 2 * batch_of({}).size() + 5));
  on.disk.set_wall_clock([] { return int64_t{3'600'000}; });
  on.fill_to(10);
  EXPECT_EQ(on.end_after_crash(0), 6);
}

// The model of a follower, which is the list of its offsets.
class PowerFailures {
 public:
  explicit PowerFailures(uint64_t seed) : random_(seed), on_(seed % 2 == 0) {
    on_.has_equal_times = seed % 3 == 0;
  }

  void run() {
    for (int step = 0; step < 40 && !::testing::Test::HasFailure(); ++step) {
      const uint64_t dice = random_.below(10);
      if (dice < 5) append();
      if (dice == 5) flush();
      if (dice == 6) truncate();
      if (dice == 7) restart_cleanly();
      if (dice == 8) restart(/*loses_power=*/false);
      if (dice == 9) restart(/*loses_power=*/true);
    }
  }

 private:
  void append() {
    for (uint64_t batches = 1 + random_.below(9); batches > 0; --batches) {
      on_.copy(on_.log->log_end().value + (random_.below(8) == 0 ? 3 : 0));
      offsets_.push_back(on_.log->log_end().value - 1);
    }
  }
  void flush() {
    ASSERT_TRUE(on_.flush().ok());
    checkpoint_ = on_.log->local().recovery_point().value;
  }
  // The power may fail before the truncation is flushed.
  void truncate() {
    if (offsets_.empty()) return;
    const int64_t end = offsets_[random_.below(offsets_.size())];
    ASSERT_TRUE(on_.log->truncation().truncate_to(Offset(end), kNow).ok());
    if (random_.below(2) == 0) {
      restart(/*loses_power=*/true, end);
    } else {
      std::erase_if(offsets_, [end](int64_t offset) { return offset >= end; });
    }
    flush();
  }
  void restart_cleanly() {
    ASSERT_TRUE(on_.log->flusher().close().ok());
    checkpoint_ = on_.log->local().recovery_point().value;
    on_.open(true, Offset(checkpoint_));
  }
  void restart(bool loses_power, int64_t truncated_to = INT64_MAX) {
    on_.log.reset();
    if (loses_power) on_.disk.lose_power_at_random(random_);
    on_.open(false, Offset(checkpoint_));
    std::vector<int64_t> left;
    for (const auto& batch : on_.all()) left.push_back(batch.base_offset.value);
    const int64_t promised = loses_power ? std::min(checkpoint_, truncated_to) : INT64_MAX;
    ASSERT_LE(left.size(), offsets_.size());
    ASSERT_TRUE(std::equal(left.begin(), left.end(), offsets_.begin())) << "the log has a hole";
    ASSERT_TRUE(left.size() == offsets_.size() || offsets_[left.size()] >= promised)
        << "synced records are lost";
    offsets_ = left;
  }

  SeededRandom random_;
  GapLog on_;
  std::vector<int64_t> offsets_;
  int64_t checkpoint_ = 0;
};

TEST(SegmentGap, H71AnyPowerFailureLeavesAPrefixOfTheLog) {
  for (uint64_t seed = 1; seed <= 150 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    PowerFailures(seed).run();
  }
}

TEST(SegmentGap, H71AnInterruptedTruncationLeavesNoHole) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    GapLog on;
    on.fill_to(18);
    ASSERT_TRUE(on.flush().ok());
    on.disk.set_fault([](const MemoryDisk::Operation& operation) {
      return operation.name == "remove" && operation.path.ends_with("4.log");
    });
    ASSERT_FALSE(on.log->truncation().truncate_to(Offset(1), kNow).ok());
    on.disk.set_fault(nullptr);
    SeededRandom random(seed);
    on.disk.lose_power_at_random(random);
    const int64_t end = on.end_after_crash(18);
    EXPECT_EQ(on.all().size(), static_cast<size_t>(end)) << seed;
  }
}

TEST(SegmentGap, H71SegmentsThatRecoveryRemovedDoNotComeBack) {
  GapLog on;
  on.fill_to(10);
  ASSERT_TRUE(on.disk.sync_directory(on.directory).ok());
  on.shorten(4, 2);
  ASSERT_EQ(on.end_after_crash(0), 6);
  on.disk.lose_power();
  EXPECT_EQ(on.file(GapLog::name(8, ".log")), "(none)");
}

TEST(FailedSync, H72PagesThatWereNeverWrittenDoNotPassTheRecoveryPoint) {
  GapLog on;
  on.fill_to(1);
  ASSERT_TRUE(on.flush().ok());
  on.fill_to(3);
  on.disk.set_failed_syncs_drop(true);
  on.disk.set_fault(
      [](const MemoryDisk::Operation& operation) { return operation.name == "sync"; });
  ASSERT_FALSE(on.flush().ok());
  on.disk.set_fault(nullptr);
  on.disk.kill();

  on.open(false, Offset(1));
  on.fill_to(4);
  ASSERT_TRUE(on.flush().ok());
  const auto synced = on.all();
  on.disk.lose_power();
  EXPECT_EQ(on.end_after_crash(4), 4);
  EXPECT_EQ(on.all(), synced);
}

TEST(SegmentGap, AnUnfinishedIndexShowsNoLostTailWhileTheLogIsReindexed) {
  LogEvidence log;
  log.recovery_point = Offset(0);
  log.has_derived_files = true;
  SegmentEvidence segment;
  segment.base = Offset(4);
  segment.end = Offset(6);
  segment.next_base = Offset(8);
  segment.has_end_snapshot = true;
  EXPECT_EQ(cause_of_gap(log, segment), GapCause::lost_tail);
  log.is_being_reindexed = true;
  EXPECT_EQ(cause_of_gap(log, segment), GapCause::unknown);
}

}  // namespace
}  // namespace quokka::segment_gap_test
