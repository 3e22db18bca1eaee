#include <algorithm>

#include "broker/log/log_directories.h"
#include "broker/log/testing/test_log.h"

namespace quokka {
namespace {

// A started broker's log directories /a and /b, with ten logs in /a and one in /b.
class FlushingBroker {
 public:
  static constexpr size_t kLogs = 10;

  explicit FlushingBroker(MemoryDisk& disk, const LogConfig& config = {},
                          Duration flush_interval = Duration::seconds(1))
      : directories(disk, pool, loop, random_, settings(flush_interval)), disk_(disk) {
    const auto shared_config = std::make_shared<const LogConfig>(config);
    EXPECT_TRUE(directories.open().ok());
    EXPECT_TRUE(directories.bind_identity("cluster", BrokerId(1)).ok());
    directories.load([&](const std::string&) { return shared_config; }, [](const auto&) {},
                     [](const auto& report) { EXPECT_TRUE(report.ok()); });
    run();
    directories.start([this](const FailedDirectory& each) { failed.push_back(each.directory); });
    const auto create = [&](const char* topic, size_t index, const char* directory) {
      const TopicPartition partition{topic, PartitionIndex(static_cast<int32_t>(index))};
      return *directories.logs().create(partition, std::nullopt, shared_config, directory);
    };
    for (size_t i = 0; i < kLogs; ++i) logs.push_back(create("t", i, "/a"));
    other = create("other", 0, "/b");
  }

  void run() { testing::run_all(pool, loop); }
  void pass_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      loop.advance(Duration::seconds(1));
      run();
    }
  }
  void append(const PartitionLogPtr& log, int epoch = 0) {
    BatchToAppend batch = testing::to_append(testing::batch_of({}));
    MutexLock lock(*log->mutex);
    (void)testing::append_as_leader(*log->log, batch, LeaderEpoch(epoch), AppendOrigin::CLIENT,
                                    loop.wall_now());
  }
  // Appends a batch to each of the first `count` logs and has them flushed.
  void write(bool group_commit, size_t count = kLogs, int epoch = 0) {
    for (size_t i = 0; i < count; ++i) {
      append(logs[i], epoch);
      if (group_commit) directories.upkeep().flush_soon(logs[i]);
    }
    if (!group_commit) directories.upkeep().flush_all();
    run();
  }
  // The first round syncs the logs separately, and starts the trial of the shared sync.
  void warm_up(bool group_commit) {
    write(group_commit);
    disk_.forget_operations();
  }
  size_t count(std::string_view name, std::string_view suffix = "") const {
    return static_cast<size_t>(std::ranges::count_if(disk_.operations(), [&](const auto& each) {
      return each.name == name && each.path.ends_with(suffix);
    }));
  }
  static Offset recovery_point(const PartitionLogPtr& log) {
    MutexLock lock(*log->mutex);
    return log->log->local().recovery_point();
  }
  static Offset log_end(const PartitionLogPtr& log) {
    MutexLock lock(*log->mutex);
    return log->log->log_end();
  }

  testing::ManualPool pool;
  ManualLoop loop;

 private:
  testing::SeededRandom random_{7};

 public:
  LogDirectories directories;
  std::vector<PartitionLogPtr> logs;
  PartitionLogPtr other;
  std::vector<std::string> failed;

 private:
  static LogDirectories::Settings settings(Duration flush_interval) {
    LogDirectories::Settings settings;
    settings.log_dirs = {"/a", "/b"};
    settings.flush_interval = flush_interval;
    return settings;
  }

  MemoryDisk& disk_;
};

void expect_log_ends_after_power_loss(MemoryDisk& disk, Offset expected) {
  disk.lose_power();
  const FlushingBroker restarted(disk);
  for (const PartitionLogPtr& log : restarted.logs)
    EXPECT_EQ(FlushingBroker::log_end(log), expected) << log->partition.str();
}

TEST(GroupCommitQueueTest, ItsWaitBeginsAgainWheneverItAdvances) {
  MemoryDisk disk;
  disk.disable_file_system_sync();
  LogConfig durable;
  durable.flush_messages = 1;
  FlushingBroker broker(disk, durable);
  broker.run();
  for (const PartitionLogPtr& log : broker.logs) {
    broker.append(log);
    broker.directories.upkeep().flush_soon(log);
  }
  PendingOperations& waits = broker.logs.front()->health()->activity().compound;
  for (int64_t age = 0; age < 2; ++age) EXPECT_EQ(waits.sample(), age);
  while (broker.pool.run_one()) EXPECT_LE(waits.sample(), 3);
}

// The parameter is true for group commit, and false for the background flush.
class SharedFlushTest : public ::testing::TestWithParam<bool> {
 protected:
  MemoryDisk disk_;
};

TEST_P(SharedFlushTest, ManyLogsAreDurableAfterOneSync) {
  FlushingBroker broker(disk_);
  broker.warm_up(GetParam());
  broker.write(GetParam());
  EXPECT_EQ(broker.count("sync_all"), 1U);
  EXPECT_EQ(broker.count("sync", ".log"), 0U);
  for (const auto& log : broker.logs) EXPECT_EQ(FlushingBroker::recovery_point(log), Offset(2));
  expect_log_ends_after_power_loss(disk_, Offset(2));
}

TEST_P(SharedFlushTest, TwoLogsAreSyncedSeparately) {
  FlushingBroker broker(disk_);
  broker.warm_up(GetParam());
  broker.write(GetParam(), 2);
  EXPECT_EQ(broker.count("sync_all"), 0U);
  EXPECT_EQ(broker.count("sync", ".log"), 2U);
}

TEST_P(SharedFlushTest, LogsAreSyncedSeparatelyWhereSharingIsUnsafe) {
  disk_.disable_file_system_sync();
  FlushingBroker broker(disk_);
  broker.warm_up(GetParam());
  broker.write(GetParam());
  EXPECT_EQ(broker.count("sync_all"), 0U);
  expect_log_ends_after_power_loss(disk_, Offset(2));
}

TEST_P(SharedFlushTest, ALogOnAnotherFileSystemGetsItsOwnSync) {
  FlushingBroker(disk_).directories.close();
  disk_.mount_elsewhere("/a/t-3");
  FlushingBroker broker(disk_);
  broker.warm_up(GetParam());
  broker.write(GetParam());
  EXPECT_EQ(broker.count("sync_all"), 1U);
  expect_log_ends_after_power_loss(disk_, Offset(2));
}

TEST_P(SharedFlushTest, AFailedSharedSyncTakesTheDirectoryOffline) {
  FlushingBroker broker(disk_);
  broker.warm_up(GetParam());
  disk_.set_fault([](const MemoryDisk::Operation& each) { return each.name == "sync_all"; });
  broker.write(GetParam());
  EXPECT_EQ(broker.failed, std::vector<std::string>{"/a"});
  for (const auto& log : broker.logs) EXPECT_EQ(FlushingBroker::recovery_point(log), Offset(1));
}

TEST_P(SharedFlushTest, AnErrorFromBeforeTheStartOnlyEndsSharing) {
  FlushingBroker broker(disk_);
  disk_.set_fault([](const MemoryDisk::Operation& each) { return each.name == "sync_all"; });
  broker.warm_up(GetParam());
  broker.write(GetParam());
  EXPECT_TRUE(broker.failed.empty());
  EXPECT_EQ(broker.count("sync_all"), 0U);
  expect_log_ends_after_power_loss(disk_, Offset(2));
}

TEST_P(SharedFlushTest, ASlowSharedSyncIsNotRepeated) {
  FlushingBroker broker(disk_, {}, Duration::seconds(300));
  broker.warm_up(GetParam());
  disk_.set_fault([&](const MemoryDisk::Operation& each) {
    if (each.name == "sync_all") broker.loop.advance(Duration::millis(50));
    return false;
  });
  broker.write(GetParam());
  broker.write(GetParam());
  EXPECT_EQ(broker.count("sync_all"), 1U);
  broker.pass_seconds(11);
  broker.write(GetParam());
  EXPECT_EQ(broker.count("sync_all"), 2U);
}

// Every round rolls the segments and begins a leader epoch, so it also writes the small files.
TEST_P(SharedFlushTest, APowerLossAtAnyStepKeepsWhatWasReportedAsFlushed) {
  LogConfig config;
  config.segment_bytes = static_cast<int32_t>(testing::batch_of({}).size());
  bool has_failed = true;
  for (uint64_t steps = 0; has_failed; ++steps) {
    MemoryDisk disk;
    FlushingBroker broker(disk, config);
    broker.warm_up(GetParam());
    uint64_t step = 0;
    disk.set_fault([&](const MemoryDisk::Operation& each) {
      return (each.name.starts_with("sync") ? ++step : step) > steps;
    });
    broker.write(GetParam(), FlushingBroker::kLogs, 1);
    has_failed = step > steps;
    disk.set_fault(nullptr);
    testing::SeededRandom random(steps);
    disk.lose_power_at_random(random);
    const FlushingBroker restarted(disk, config);
    for (size_t i = 0; i < FlushingBroker::kLogs; ++i)
      ASSERT_GE(FlushingBroker::log_end(restarted.logs[i]),
                has_failed ? FlushingBroker::recovery_point(broker.logs[i]) : Offset(2))
          << "log " << i << " after " << steps << " syncs";
  }
}

INSTANTIATE_TEST_SUITE_P(GroupCommitOrBackground, SharedFlushTest, ::testing::Bool());

TEST(DirectoryFlusherTest, ABatchThatArrivesDuringASharedSyncNeedsTheNextOne) {
  MemoryDisk disk;
  FlushingBroker broker(disk);
  broker.warm_up(true);
  {
    MutexLock lock(*broker.logs.front()->mutex);
    broker.logs.front()->on_flushed = [&] { broker.append(broker.logs.back()); };
  }
  broker.write(true);
  EXPECT_EQ(FlushingBroker::log_end(broker.logs.back()), Offset(3));
  EXPECT_EQ(FlushingBroker::recovery_point(broker.logs.back()), Offset(2));
}

TEST(DirectoryFlusherTest, AFewDurableLogsAreFlushedAtTheSameTime) {
  MemoryDisk disk;
  FlushingBroker broker(disk);
  broker.warm_up(true);
  broker.pass_seconds(1);
  for (size_t i = 0; i < 4; ++i) broker.directories.upkeep().flush_soon(broker.logs[i]);
  EXPECT_EQ(broker.pool.waiting(), 4U);
}

TEST(DirectoryFlusherTest, OneOfSeveralDirectoriesTakesAtMostHalfOfThePool) {
  MemoryDisk disk;
  FlushingBroker broker(disk);
  for (const auto& log : broker.logs) broker.directories.upkeep().flush_soon(log);
  EXPECT_EQ(broker.pool.waiting(), LogDirectories::Settings().pool_threads / 2);
}

TEST(DirectoryFlusherTest, ADirectoryThatHangsDelaysNoOther) {
  MemoryDisk disk;
  FlushingBroker broker(disk);
  bool has_hung = false;
  // The flush of /a does not return while this function lets the rest of the broker run.
  const auto hang = [&] {
    if (std::exchange(has_hung, true)) return;
    broker.run();
    broker.append(broker.other);
    broker.pass_seconds(2);
    EXPECT_EQ(disk.read_file("/b/recovery-point-offset-checkpoint")->value_or(""),
              "0\n1\nother 0 1\n");
    broker.other->health()->fail("pulled out");
    broker.pass_seconds(1);
    EXPECT_EQ(broker.failed, std::vector<std::string>{"/b"});
  };
  {
    MutexLock lock(*broker.logs.front()->mutex);
    broker.logs.front()->on_flushed = hang;
  }
  broker.append(broker.logs.front());
  broker.pass_seconds(1);
  EXPECT_TRUE(has_hung);
}

TEST(DirectoryFlusherTest, TheRemovalsOfADirectoryTakeOneThread) {
  MemoryDisk disk;
  FlushingBroker broker(disk);
  disk.forget_operations();
  for (const char* path :
       {"/a/t-0/x.deleted", "/a/t-1/x.deleted", "/a/t-2/x.deleted", "/b/other-0/x.deleted"})
    broker.directories.logs().remove_later({path}, Duration());
  broker.loop.run_ready();
  for (size_t left = broker.pool.waiting(); left > 0; --left) broker.pool.run_one();
  EXPECT_EQ(broker.pool.waiting(), 2U);
  broker.run();
  EXPECT_EQ(broker.count("remove", ".deleted"), 4U);
}

TEST(DirectoryFlusherTest, ALongIntervalDelaysOnlyBatches) {
  MemoryDisk disk;
  FlushingBroker broker(disk, {}, Duration::seconds(30));
  broker.warm_up(false);
  LogConfig urgent;
  urgent.flush_ms = 1000;
  {
    MutexLock lock(*broker.logs[2]->mutex);
    broker.logs[2]->log->set_config(std::make_shared<const LogConfig>(urgent));
  }
  broker.append(broker.logs[0]);
  broker.append(broker.logs[1], /*epoch=*/1);
  broker.append(broker.logs[2]);
  broker.other->health()->fail("pulled out");
  broker.pass_seconds(1);
  EXPECT_EQ(FlushingBroker::recovery_point(broker.logs[1]), Offset(2));
  EXPECT_EQ(FlushingBroker::recovery_point(broker.logs[2]), Offset(2));
  EXPECT_EQ(broker.failed, std::vector<std::string>{"/b"});
  broker.pass_seconds(28);
  EXPECT_EQ(FlushingBroker::recovery_point(broker.logs[0]), Offset(1));
  broker.pass_seconds(1);
  EXPECT_EQ(FlushingBroker::recovery_point(broker.logs[0]), Offset(2));
}

TEST(DirectoryFlusherTest, SmallFilesOfManyLogsAreDurableWhereSharingIsUnsafe) {
  MemoryDisk disk;
  disk.disable_file_system_sync();
  FlushingBroker broker(disk);
  std::vector<NewLog> logs;
  logs.reserve(80);
  for (int32_t i = 0; i < 80; ++i)
    logs.push_back({{"many", PartitionIndex(i)}, PartitionMetadata(Uuid::from_random(1, 1))});
  broker.directories.logs().prepare(logs);
  std::vector<std::string> paths;
  for (const NewLog& each : logs) {
    const PartitionLogPtr log = *broker.directories.logs().create(
        each.partition, each.topic, std::make_shared<const LogConfig>());
    MutexLock lock(*log->mutex);
    log->log->assign_epoch(LeaderEpoch(3));
    paths.push_back(log->log->files().directory());
  }
  broker.directories.upkeep().flush_all();
  disk.lose_power();
  for (const std::string& path : paths) {
    EXPECT_EQ(disk.read_file(path + "/leader-epoch-checkpoint")->value_or(""), "0\n1\n3 0\n");
    EXPECT_NE(disk.read_file(path + "/partition.metadata")->value_or(""), "");
  }
}

}  // namespace
}  // namespace quokka
