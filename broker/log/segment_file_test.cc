// Tests that failed segment reads are reported, and that the number of open files is bounded.
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/log/log_names.h"
#include "broker/log/testing/test_log.h"

namespace quokka::segment_file_test {
namespace {

using testing::batch_of;
using testing::kNow;
using testing::LogOnMemory;

LogConfig one_batch_per_segment() {
  LogConfig config;
  config.segment_bytes = static_cast<int32_t>(batch_of({}).size());
  config.retention_ms = 1;
  return config;
}

// A log that was just loaded, so that the files of its sealed segments are closed.
struct LoadedLog : LogOnMemory {
  explicit LoadedLog(size_t files_max = 100) : LogOnMemory(one_batch_per_segment()) {
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(append().ok());
    EXPECT_TRUE(log->flusher().close().ok());
    open_segments = std::make_shared<OpenSegments>(files_max);
    open(true, Offset(10), Offset(0), Offset(10));
  }
  ReadPlan plan(int64_t offset) const {
    return *log->reader().plan_read({Offset(offset), log->log_end(), 1 << 20, true, true});
  }
  void fail(const std::string& operation, const std::string& suffix) {
    disk.set_fault([operation, suffix](const MemoryDisk::Operation& each) {
      return each.name == operation && each.path.ends_with(suffix);
    });
  }
};

ErrorCode read_all_of(const FileSlice& slice) {
  std::vector<uint8_t> bytes(static_cast<size_t>(slice.length));
  return read_slice(slice, bytes).code();
}

TEST(ReadErrors, H73AFailedLookupTakesTheDirectoryOffline) {
  const std::map<std::string, std::function<ErrorCode(LoadedLog&)>> readers{
      {"fetch", [](LoadedLog& on) { return on.plan(3).run().code(); }},
      {"timestamp",
       [](LoadedLog& on) { return on.log->reader().plan_timestamp_search(1).run().code(); }},
      {"largest timestamp", [](LoadedLog& on) {
         return on.log->reader().plan_timestamp_search(std::nullopt).run().code();
       }}};
  for (const auto& [name, read] : readers) {
    for (const char* operation : {"open", "read"}) {
      for (const char* suffix : {".log", ".index", ".timeindex"}) {
        LoadedLog on;
        on.fail(operation, suffix);
        EXPECT_EQ(read(on), ErrorCode::KAFKA_STORAGE_ERROR) << name << ", " << operation << suffix;
        EXPECT_NE(on.health->reason().find(suffix), std::string::npos)
            << name << ", " << operation << suffix;
      }
    }
  }
}

TEST(ReadErrors, H73AFailedReadOfASliceTakesTheDirectoryOffline) {
  LoadedLog on;
  const FileSlice slice = on.plan(9).run()->slice;
  on.fail("read", ".log");
  EXPECT_EQ(read_all_of(slice), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_TRUE(on.health->offline());
}

TEST(ReadErrors, AFileThatEndsInsideASliceIsAnError) {
  LoadedLog on;
  const FileSlice slice = on.plan(9).run()->slice;
  ASSERT_TRUE(on.log->truncation().truncate_to(Offset(9), kNow).ok());
  EXPECT_EQ(read_all_of(slice), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_FALSE(on.health->offline());
}

TEST(ReadErrors, ReadsThatLoseARaceOrLackADescriptorLeaveTheDirectoryOnline) {
  LoadedLog on;
  const ReadPlan plan = on.plan(3);
  on.disk.set_out_of_descriptors(true);
  EXPECT_EQ(plan.run().code(), ErrorCode::KAFKA_STORAGE_ERROR);
  on.disk.set_out_of_descriptors(false);
  ASSERT_GT(on.log->retention().apply(kNow)->segments, 3u);
  EXPECT_EQ(plan.run().code(), ErrorCode::OFFSET_OUT_OF_RANGE);
  EXPECT_FALSE(on.health->offline());

  LoadedLog deleted;
  ASSERT_TRUE(deleted.log->files().place()->rename(deleted.disk, "/data/topic-0.0-delete").ok());
  ASSERT_TRUE(deleted.disk.remove_tree("/data/topic-0.0-delete").ok());
  EXPECT_FALSE(deleted.plan(3).run().ok());
  EXPECT_FALSE(deleted.health->offline());
}

TEST(OpenSegments, ASliceOpensItsFileAgainButNeverAnotherOfTheSameName) {
  LoadedLog on(/*files_max=*/2);
  const FileSlice slice = on.plan(5).run()->slice;
  ASSERT_EQ(on.all().size(), 10u);
  ASSERT_FALSE(slice.file->is_cached(0, 1)) << "the file is closed";
  EXPECT_EQ(read_all_of(slice), ErrorCode::NONE);

  ASSERT_TRUE(on.log->truncation().truncate_to(Offset(4), kNow).ok());
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(on.append().ok());
  ASSERT_NE(on.file(segment_file_name(Offset(5), ".log")), "(none)");
  EXPECT_EQ(read_all_of(slice), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_FALSE(on.health->offline());
}

TEST(OpenSegments, AnAppendThatCannotOpenItsSegmentAcknowledgesNothingAndMayBeRepeated) {
  LogOnMemory on;
  on.log->local().segments()->back()->lazy_file()->close_if_possible();
  AppendRun run;
  BatchToAppend first = testing::to_append(batch_of({}));
  BatchToAppend second = testing::to_append(batch_of({}));
  ASSERT_TRUE(
      on.log->add_as_leader(first, LeaderEpoch(0), AppendOrigin::CLIENT, kNow, {}, run).ok());
  on.disk.set_out_of_descriptors(true);
  EXPECT_EQ(on.log->write(run, kNow).code(), ErrorCode::KAFKA_STORAGE_ERROR);
  on.disk.set_out_of_descriptors(false);
  ASSERT_TRUE(
      on.log->add_as_leader(second, LeaderEpoch(0), AppendOrigin::CLIENT, kNow, {}, run).ok());
  EXPECT_FALSE(on.log->write(run, kNow).ok());
  EXPECT_EQ(on.log->log_end(), Offset(0)) << "the second batch took the offset of the first";
  EXPECT_TRUE(on.append().ok());
}

// A broker's log directory, opened and loaded as at start-up.
struct LoadedDirectory {
  explicit LoadedDirectory(Disk& disk) : directories(disk, pool, loop, random, settings()) {
    EXPECT_TRUE(directories.open().ok());
    directories.load([this](const std::string&) { return config; }, nullptr,
                     [](Result<LogDirectories::LoadReport> report) { EXPECT_TRUE(report.ok()); });
    testing::run_all(pool, loop);
  }
  static LogDirectories::Settings settings() {
    LogDirectories::Settings settings;
    settings.log_dirs = {"/a"};
    return settings;
  }
  Log& log(int partition) {
    return *(*directories.logs().create({"t", PartitionIndex(partition)}, std::nullopt, config))
                ->log;
  }
  bool append(int partition) {
    BatchToAppend batch = testing::to_append(batch_of({}));
    Log& to = log(partition);
    const bool appended =
        testing::append_as_leader(to, batch, LeaderEpoch(0), AppendOrigin::CLIENT, kNow).ok();
    to.set_high_watermark(to.log_end());
    return appended;
  }

  const LogConfigPtr config = std::make_shared<LogConfig>(one_batch_per_segment());
  testing::ManualPool pool;
  ManualLoop loop{kNow};
  testing::SeededRandom random{1};
  LogDirectories directories;
};

TEST(OpenSegments, MoreSegmentsAndPartitionsThanDescriptorsAreWrittenRecoveredAndRead) {
  constexpr int kPartitions = 20;
  constexpr int64_t kFilesMax = 16;
  const auto batches_of = [](int partition) { return partition == 0 ? 40 : 2; };
  MemoryDisk disk;
  disk.set_open_files_max(kFilesMax);
  {
    LoadedDirectory first(disk);
    for (int partition = 0; partition < kPartitions; ++partition) {
      for (int i = 0; i < batches_of(partition); ++i) ASSERT_TRUE(first.append(partition));
    }
    EXPECT_LE(disk.open_files(), kFilesMax / 2);
  }
  disk.kill();
  {
    LoadedDirectory second(disk);
    second.directories.upkeep().flush_all();
    EXPECT_LE(disk.open_files(), kFilesMax / 2);
  }
  disk.lose_power();
  LoadedDirectory third(disk);
  std::vector<FileSlice> response;
  for (int partition = 0; partition < kPartitions; ++partition) {
    Log& log = third.log(partition);
    EXPECT_EQ(testing::read_all(log, Offset(0), log.log_end()).size(),
              static_cast<size_t>(batches_of(partition)));
    response.push_back(
        log.reader().plan_read({Offset(0), log.log_end(), 1 << 20, true, false})->run()->slice);
  }
  EXPECT_LE(disk.open_files(), kFilesMax / 2);
  for (const FileSlice& slice : response) EXPECT_EQ(read_all_of(slice), ErrorCode::NONE);
}

TEST(OpenSegments, AFileInUseStaysOpenWhileOthersComeAndGo) {
  LoadedLog on(/*files_max=*/4);
  const auto busy = on.log->local().segments()->back()->lazy_file();
  for (int offset = 0; offset < 9; ++offset) {
    ASSERT_TRUE(busy->write_at({}, 0).ok());
    on.disk.forget_operations();
    ASSERT_TRUE(on.plan(offset).run().ok());
    ASSERT_TRUE(busy->is_cached(0, 1)) << offset;
  }
}

TEST(Retention, H71APowerFailureBringsBackNoDeletedSegment) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    MemoryDisk disk;
    {
      LoadedDirectory before(disk);
      for (int i = 0; i < 6; ++i) ASSERT_TRUE(before.append(0));
      before.directories.upkeep().flush_all();
      before.directories.upkeep().write_checkpoints(Checkpoint::high_watermark);
      before.directories.upkeep().apply_retention(kNow);
      ASSERT_EQ(before.log(0).log_start(), Offset(6));
    }
    testing::SeededRandom random(seed);
    disk.lose_power_at_random(random);
    LoadedDirectory after(disk);
    EXPECT_EQ(after.log(0).log_start(), Offset(6)) << seed;
    EXPECT_EQ(after.log(0).log_end(), Offset(6)) << seed;
  }
}

}  // namespace
}  // namespace quokka::segment_file_test
