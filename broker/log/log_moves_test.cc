// Tests moves between log directories during appends, and recovery from a crash at any point of a
// move.
#include <gtest/gtest.h>

#include <set>

#include "broker/disk/testing/disk_death.h"
#include "broker/log/testing/test_log.h"

namespace quokka {
namespace log_moves {
namespace {

using testing::batch_of;
using testing::Death;
using testing::DiskDeath;
using testing::kNow;
using testing::ManualPool;
using testing::ReadBatch;
using testing::SeededRandom;
using testing::to_append;

const TopicPartition kT0{"t", PartitionIndex(0)};

LogConfig small_segments() {
  LogConfig config;
  config.segment_bytes = 600;
  return config;
}

// One run of a broker, from start to stop, with the log directories /a and /b.
class TwoDisks {
 public:
  explicit TwoDisks(Disk& disk, LogConfig config = small_segments())
      : disk_(disk),
        config_(std::make_shared<LogConfig>(config)),
        directories(disk, pool, loop, random, settings()) {}

  static LogDirectories::Settings settings() {
    LogDirectories::Settings settings;
    settings.log_dirs = {"/a", "/b"};
    return settings;
  }
  // False if the disk fails.
  bool start() {
    if (!directories.open() || !directories.bind_identity("HIuJn5rvRwCPXTkH59j3Fg", BrokerId(1)))
      return false;
    bool loaded = false;
    directories.load([this](const std::string&) { return config_; },
                     [](const LogDirectories::Progress&) {},
                     [&](Result<LogDirectories::LoadReport> result) {
                       loaded = result.ok();
                       if (loaded) offline = result->offline_logs.size();
                     });
    run();
    directories.start([this](const LogDirectories::Failed& failed) { failures.push_back(failed); });
    return loaded;
  }
  void run() { testing::run_all(pool, loop); }
  void advance(Duration span) {
    for (Duration passed; passed < span; passed = passed + Duration::millis(500)) {
      loop.advance(Duration::millis(500));
      run();
    }
  }
  PartitionLogPtr create(const std::string& directory = "/a") {
    auto created =
        directories.logs().create(kT0, PartitionMetadata(TopicId{1, 2}), config_, directory);
    return created ? *created : nullptr;
  }
  PartitionLogPtr find() { return directories.logs().find(kT0); }
  // No lock is needed, because the test has only one thread.
  Log& log() NO_THREAD_SAFETY_ANALYSIS { return *find()->log; }
  bool append(const testing::BatchSpec& spec = {}, int epoch = 0) {
    BatchToAppend batch = to_append(batch_of(spec));
    const auto appended =
        testing::append_as_leader(log(), batch, LeaderEpoch(epoch), AppendOrigin::CLIENT,
                                  loop.wall_now(), TransactionGuard::trusted());
    log().set_high_watermark(log().log_end());
    return appended.ok();
  }
  Status move(const std::string& directory) { return directories.moves().move(find(), directory); }
  std::vector<ReadBatch> all() {
    return testing::read_all(log(), log().log_start(), log().log_end());
  }
  std::vector<std::string> names(const std::string& directory) {
    std::vector<std::string> names;
    const auto entries = disk_.list(directory);
    for (const DirectoryEntry& entry : *entries)
      if (entry.is_directory) names.push_back(entry.name);
    return names;
  }

 private:
  Disk& disk_;

 public:
  const LogConfigPtr config_;
  ManualPool pool;
  ManualLoop loop{kNow};
  SeededRandom random{7};
  LogDirectories directories;
  size_t offline = 0;
  std::vector<LogDirectories::Failed> failures;
};

const std::vector<std::string> kOnlyT0{"t-0"};

// The fixture has one log, in /a.
class LogMoves : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(broker.start());
    ASSERT_NE(broker.create(), nullptr);
  }
  void append(int batches) {
    for (int i = 0; i < batches; ++i) ASSERT_TRUE(broker.append());
  }

  MemoryDisk disk;
  TwoDisks broker{disk};
};

TEST_F(LogMoves, ALogMovesWithAllThatIsKnownOfIt) {
  for (int i = 0; i < 20; ++i)
    ASSERT_TRUE(broker.append({.records = 2,
                               .producer_id = ProducerId(7),
                               .producer_epoch = ProducerEpoch(0),
                               .base_sequence = 2 * i},
                              i / 10));
  ASSERT_TRUE(broker.append({.producer_id = ProducerId(8),
                             .producer_epoch = ProducerEpoch(0),
                             .base_sequence = 0,
                             .transactional = true},
                            2));
  ASSERT_TRUE(broker.log().retention().raise_log_start(Offset(5)).ok());
  broker.log().assign_epoch(LeaderEpoch(9));
  const auto before = broker.all();
  const auto epochs = broker.log().epochs().entries();
  const auto producers = broker.log().producers().entries();
  const Offset stable = broker.log().last_stable_offset();
  ASSERT_TRUE(broker.move("/b").ok());
  broker.run();
  EXPECT_EQ(broker.log().files().directory(), "/b/t-0");
  EXPECT_EQ(broker.find()->health()->path(), "/b");
  EXPECT_EQ(broker.all(), before);
  EXPECT_EQ(broker.log().log_start(), Offset(5));
  EXPECT_EQ(broker.log().high_watermark(), broker.log().log_end());
  EXPECT_EQ(broker.log().last_stable_offset(), stable);
  EXPECT_EQ(broker.log().epochs().entries(), epochs);
  EXPECT_EQ(broker.log().producers().entries(), producers);
  EXPECT_EQ(broker.log().topic().id(), (TopicId{1, 2}));
  EXPECT_EQ(broker.names("/b"), kOnlyT0);
  EXPECT_EQ(broker.directories.logs().find_future(kT0), nullptr);
  EXPECT_FALSE(*disk.exists("/b/t-0/replaced-directories"));
  // The old files stay as long as those of any deleted log.
  ASSERT_EQ(broker.names("/a").size(), 1u);
  EXPECT_TRUE(broker.names("/a").front().ends_with("-delete"));
  broker.advance(Duration::seconds(61));
  EXPECT_TRUE(broker.names("/a").empty());
  // A retry of the last batch is recognized as a duplicate.
  BatchToAppend again = to_append(batch_of({.records = 2,
                                            .producer_id = ProducerId(7),
                                            .producer_epoch = ProducerEpoch(0),
                                            .base_sequence = 38}));
  const auto duplicate = testing::append_as_leader(broker.log(), again, LeaderEpoch(9),
                                                   AppendOrigin::CLIENT, broker.loop.wall_now());
  ASSERT_TRUE(duplicate.ok());
  EXPECT_TRUE(duplicate->duplicate);
}

// The pool runs one task at a time, with an append after each.
TEST_F(LogMoves, ALogIsWrittenMeanwhile) {
  append(100);
  ASSERT_TRUE(broker.move("/b").ok());
  int appended = 100;
  while (broker.find()->health()->path() == "/a") {
    ASSERT_LT(appended, 10'000);
    ASSERT_TRUE(broker.append());
    ++appended;
    if (!broker.pool.run_one()) broker.loop.run_ready();
  }
  EXPECT_EQ(broker.log().log_end(), Offset(appended));
  EXPECT_EQ(broker.all().size(), static_cast<size_t>(appended));
  ASSERT_TRUE(broker.append());
}

// A read is planned before the move, and opens its files only afterwards.
TEST_F(LogMoves, ReadersGoOn) {
  append(100);
  broker.directories.upkeep().flush_all();
  const auto segments = broker.log().local().segments();
  ASSERT_GT(segments->size(), 5u);
  auto plan = broker.log().reader().plan_read({Offset(0), Offset(100), 1 << 20, true, true});
  for (int i = 0; i < 2; ++i)
    for (const SegmentPtr& segment : *segments) segment->drop_if_idle();
  ASSERT_TRUE(broker.move("/b").ok());
  broker.run();
  ASSERT_EQ(broker.log().files().directory(), "/b/t-0");
  const auto read = plan->run();
  ASSERT_TRUE(read.ok()) << read.error().message;
  EXPECT_GT(read->slice.length, 0);
  EXPECT_FALSE(testing::content(*read).empty());
}

TEST_F(LogMoves, H70TheCopyFollowsATruncation) {
  append(50);
  broker.find()->being_cleaned = true;  // lets the copy catch up but not replace the log
  ASSERT_TRUE(broker.move("/b").ok());
  broker.run();
  ASSERT_EQ(broker.directories.logs().find_future(kT0)->view().log_end, Offset(50));
  ASSERT_TRUE(broker.log().truncation().truncate_to(Offset(20), kNow).ok());
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(broker.append({.value_bytes = 30}));
  const auto wanted = broker.all();
  broker.find()->being_cleaned = false;
  broker.advance(Duration::seconds(2));
  ASSERT_EQ(broker.log().files().directory(), "/b/t-0");
  EXPECT_EQ(broker.all(), wanted);
}

TEST_F(LogMoves, ALogThatHasMovedIsTruncated) {
  append(50);
  ASSERT_TRUE(broker.move("/b").ok());
  broker.run();
  for (const int64_t end : {45, 20}) {
    const Status truncated = broker.log().truncation().truncate_to(Offset(end), kNow);
    ASSERT_TRUE(truncated.ok()) << truncated.error().message;
    EXPECT_EQ(broker.log().log_end(), Offset(end));
  }
  EXPECT_FALSE(broker.find()->health()->offline());
}

TEST_F(LogMoves, H70ASyncOfTheOriginalSyncsTheCopyToo) {
  const PartitionLogPtr original = broker.find();
  ASSERT_TRUE(broker.append());
  LogDirectory& to = broker.directories.logs().directory_of(broker.directories.directories()[1]);
  const auto future = broker.directories.logs().create_future(original, to);
  ASSERT_TRUE(future.ok());
  LogCopy copy(original, *future);
  while (*copy.step(kNow) != LogCopy::Outcome::caught_up) {
  }
  ASSERT_TRUE(broker.directories.upkeep().flush(original).ok());
  EXPECT_EQ(copy.finish(broker.log(), kNow).value(), false);
  ASSERT_TRUE(copy.flush().ok());
  EXPECT_EQ(copy.finish(broker.log(), kNow).value(), true);
  // The last records need no fsync, because a power failure could take them from the original too.
  ASSERT_TRUE(broker.append());
  EXPECT_EQ(copy.finish(broker.log(), kNow).value(), true);
  EXPECT_EQ((*future)->log().log_end(), Offset(2));
}

TEST(LogMoveLives, KeepToTheirRate) {
  MemoryDisk disk;
  LogConfig config;
  config.segment_bytes = 1 << 30;
  TwoDisks broker(disk, config);
  ASSERT_TRUE(broker.start());
  ASSERT_NE(broker.create(), nullptr);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(broker.append({.value_bytes = 100'000}));
  broker.directories.moves().set_rate(1'000'000);
  ASSERT_TRUE(broker.move("/b").ok());
  broker.advance(Duration::seconds(5));
  const int64_t copied = broker.directories.logs().find_future(kT0)->view().bytes;
  EXPECT_GE(copied, 3'000'000);
  EXPECT_LE(copied, 7'000'000);
  broker.directories.moves().set_rate(0);
  broker.advance(Duration::seconds(5));
  EXPECT_EQ(broker.directories.logs().find_future(kT0)->view().bytes, copied) << "0 stops them";
  broker.directories.moves().set_rate(INT64_MAX);
  broker.advance(Duration::seconds(2));
  EXPECT_EQ(broker.log().files().directory(), "/b/t-0");
}

TEST(LogMoveLives, B2KeepToTheBalancersRateUnlessTheOperatorHasSetOne) {
  MemoryDisk disk;
  LogConfig config;
  config.segment_bytes = 1 << 30;
  TwoDisks broker(disk, config);
  ASSERT_TRUE(broker.start());
  ASSERT_NE(broker.create(), nullptr);
  for (int i = 0; i < 60; ++i) ASSERT_TRUE(broker.append({.value_bytes = 100'000}));
  broker.directories.moves().set_balancer_rate(500'000);
  ASSERT_TRUE(broker.move("/b").ok());
  broker.advance(Duration::seconds(3));
  EXPECT_EQ(broker.log().files().directory(), "/a/t-0");
  broker.directories.moves().set_rate(100'000'000);
  broker.advance(Duration::seconds(5));  // at the balancer's rate, the rest takes 9 s
  EXPECT_EQ(broker.log().files().directory(), "/b/t-0");
}

TEST_F(LogMoves, AnotherDestinationReplacesAMoveAndTheCurrentOneEndsIt) {
  ASSERT_TRUE(broker.append());
  broker.directories.moves().set_rate(0);
  EXPECT_EQ(broker.move("/c").code(), ErrorCode::LOG_DIR_NOT_FOUND);
  ASSERT_TRUE(broker.move("/b").ok());
  broker.run();
  ASSERT_EQ(broker.names("/b").size(), 1u);
  EXPECT_TRUE(broker.names("/b").front().ends_with("-future"));
  ASSERT_TRUE(broker.move("/b").ok());
  EXPECT_EQ(broker.names("/b").size(), 1u) << "it is on its way";
  ASSERT_TRUE(broker.move("/a").ok());
  EXPECT_EQ(broker.directories.logs().find_future(kT0), nullptr);
  broker.directories.moves().set_rate(INT64_MAX);
  broker.advance(Duration::seconds(2));
  EXPECT_TRUE(broker.names("/b").empty());
  EXPECT_EQ(broker.log().files().directory(), "/a/t-0");
}

TEST_F(LogMoves, ADeletedLogLeavesNoCopy) {
  ASSERT_TRUE(broker.append());
  broker.directories.moves().set_rate(0);
  ASSERT_TRUE(broker.move("/b").ok());
  ASSERT_TRUE(broker.directories.logs().remove(kT0).ok());
  broker.advance(Duration::seconds(62));
  EXPECT_TRUE(broker.names("/a").empty());
  EXPECT_TRUE(broker.names("/b").empty());
}

TEST_F(LogMoves, ADirectoryThatFailsEndsTheMoveAndTheOriginalLivesOn) {
  ASSERT_TRUE(broker.append());
  ASSERT_TRUE(broker.move("/b").ok());
  disk.set_fault([](const MemoryDisk::Operation& each) {
    return each.name == "write" && each.path.starts_with("/b/");
  });
  broker.advance(Duration::seconds(2));
  disk.set_fault(nullptr);
  ASSERT_EQ(broker.failures.size(), 1u);
  EXPECT_EQ(broker.failures.front().directory, "/b");
  EXPECT_TRUE(broker.failures.front().partitions.empty()) << "no partition is offline for it";
  EXPECT_EQ(broker.directories.logs().find_future(kT0), nullptr);
  EXPECT_TRUE(broker.append());
  EXPECT_EQ(broker.move("/b").code(), ErrorCode::KAFKA_STORAGE_ERROR);
}

// The original is lost with its disk, and a partial copy is better than nothing.
TEST(LogMoveLives, ACopyWithoutItsOriginalIsUsed) {
  MemoryDisk disk;
  {
    TwoDisks broker(disk);
    ASSERT_TRUE(broker.start());
    ASSERT_NE(broker.create(), nullptr);
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(broker.append());
    ASSERT_TRUE(broker.move("/b").ok());
    broker.find()->being_cleaned = true;
    broker.run();
    broker.directories.stop();
    broker.directories.close();
  }
  ASSERT_TRUE(disk.remove_tree("/a/t-0").ok());
  TwoDisks broker(disk);
  ASSERT_TRUE(broker.start());
  ASSERT_EQ(broker.find(), nullptr);
  ASSERT_NE(broker.create("/b"), nullptr);
  EXPECT_EQ(broker.log().files().directory(), "/b/t-0");
  EXPECT_EQ(broker.log().log_end(), Offset(10));
  EXPECT_EQ(broker.names("/b"), kOnlyT0);
}

// A replica is recreated while its old directory is offline. When that directory comes back, the
// partition must not end up with two logs.
TEST(LogMoveLives, TheLogOfADirectoryThatComesBackIsRemovedIfItWasReplaced) {
  MemoryDisk disk;
  {
    TwoDisks broker(disk);
    ASSERT_TRUE(broker.start());
    ASSERT_NE(broker.create(), nullptr);
    ASSERT_TRUE(broker.append());
    broker.find()->health()->fail("the disk is gone");
    EXPECT_EQ(broker.create("/b")->health()->path(), "/a");
    broker.directories.logs().forget_offline(kT0);
    ASSERT_EQ(broker.create("/b")->health()->path(), "/b");
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(broker.append());
  }
  disk.kill();
  TwoDisks broker(disk);
  ASSERT_TRUE(broker.start());
  EXPECT_EQ(broker.offline, 0u);
  ASSERT_NE(broker.find(), nullptr);
  EXPECT_EQ(broker.log().files().directory(), "/b/t-0");
  EXPECT_EQ(broker.log().log_end(), Offset(3));
}

// --- Crashes

// Crashes a broker at one disk operation of a move, while records are being appended. Returns the
// names of the preceding operations.
std::vector<std::string> die_at(size_t operation, Death death) {
  MemoryDisk disk;
  std::optional<DiskDeath> dying;
  std::vector<ReadBatch> synced, written;
  {
    TwoDisks broker(disk);
    EXPECT_TRUE(broker.start());
    EXPECT_NE(broker.create(), nullptr);
    for (int i = 0; i < 12; ++i)
      EXPECT_TRUE(broker.append(
          {.producer_id = ProducerId(7), .producer_epoch = ProducerEpoch(0), .base_sequence = i}));
    broker.directories.upkeep().flush_all();
    synced = written = broker.all();
    EXPECT_TRUE(broker.move("/b").ok());
    dying.emplace(disk, operation, death);
    int sequence = 12;
    while (!dying->has_come() && broker.pool.run_one()) {
      while (broker.loop.run_ready() > 0) {
      }
      if (dying->has_come()) break;
      // Limit the appends, so that the move has a finite number of operations.
      if (sequence < 20 &&
          broker.append({.producer_id = ProducerId(7),
                         .producer_epoch = ProducerEpoch(0),
                         .base_sequence = sequence}) &&
          !dying->has_come()) {
        ++sequence;
        written = broker.all();
      }
      if (!dying->has_come() && sequence % 4 == 0 &&
          broker.directories.upkeep().flush(broker.find()) && !dying->has_come())
        if (broker.log().local().recovery_point() == broker.log().log_end()) synced = broker.all();
    }
    dying->bury({"/a", "/b"});
  }
  const std::string& where = dying->where();
  TwoDisks broker(disk);
  EXPECT_TRUE(broker.start()) << where;
  EXPECT_EQ(broker.offline, 0u) << where << ": two logs";
  if (broker.find() == nullptr) {
    ADD_FAILURE() << where << ": no log";
    return dying->names();
  }
  const auto& at_least = death == Death::killed ? written : synced;
  const auto left = broker.all();
  EXPECT_GE(left.size(), at_least.size()) << where;
  EXPECT_TRUE(
      std::equal(at_least.begin(),
                 at_least.begin() + static_cast<ptrdiff_t>(std::min(at_least.size(), left.size())),
                 left.begin()))
      << where;
  // An unfinished move resumes.
  EXPECT_TRUE(broker.append({}, 1)) << where;
  const auto wanted = broker.all();
  const bool unfinished = broker.directories.logs().find_future(kT0) != nullptr;
  broker.advance(Duration::seconds(62));
  if (unfinished) {
    EXPECT_EQ(broker.log().files().directory(), "/b/t-0") << where;
  }
  EXPECT_EQ(broker.all(), wanted) << where;
  EXPECT_EQ(broker.names("/a").size() + broker.names("/b").size(), 1u)
      << where << ": something is left: " << ::testing::PrintToString(broker.names("/a"))
      << ::testing::PrintToString(broker.names("/b"));
  return dying->names();
}

// These two files are part of format version 4, and its recorded clusters do not have them.
TEST(StoredLogMove, TheReplacementAndThePurgedOffsetOfFormatVersion4AreRead) {
  MemoryDisk disk;
  {
    TwoDisks broker(disk);
    ASSERT_TRUE(broker.start() && broker.create("/b"));
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(broker.append());
  }
  ASSERT_TRUE(disk.make_directories("/a/t-0"));
  ASSERT_TRUE(disk.replace_file("/b/t-0/replaced-directories", bytes_of("/a/t-0\n")));
  ASSERT_TRUE(disk.replace_file("/b/quokka-purged-offset-checkpoint", bytes_of("0\n1\nt 0 2\n")));
  TwoDisks broker(disk);
  ASSERT_TRUE(broker.start() && broker.find());
  EXPECT_EQ(broker.all().size(), 3u);
  EXPECT_EQ(broker.log().compaction().purged().end(), Offset(2));
  EXPECT_FALSE(*disk.exists("/a/t-0"));
}

TEST_F(LogMoves, H70NoOperationOfAMoveIsTheWrongOneToDieAt) {
  for (const Death death : {Death::killed, Death::power_lost, Death::power_lost_names_kept}) {
    const std::set<std::string> died_at = testing::die_at_each(death, die_at);
    if (HasFailure()) return;
    for (const char* name : {"write", "sync", "rename", "sync_directory", "remove"})
      EXPECT_TRUE(died_at.contains(name)) << name;
  }
}

}  // namespace
}  // namespace log_moves
}  // namespace quokka
