#include "broker/log/log_directories.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <thread>

#include "broker/log/log_metrics.h"
#include "broker/log/log_names.h"
#include "broker/log/testing/test_log.h"

namespace quokka {
namespace {

using testing::batch_of;
using testing::BatchSpec;
using testing::ManualPool;
using testing::SeededRandom;
using testing::TemporaryDirectory;

constexpr const char* kCluster = "HIuJn5rvRwCPXTkH59j3Fg";

// One life of a broker's log directories on a disk that outlives it.
class Life {
 public:
  Life(Disk& disk, std::vector<std::string> dirs, LogConfig config = {})
      : disk_(disk), config_(std::make_shared<LogConfig>(config)), directories(disk, pool, loop, random, settings(std::move(dirs))) {}

  Life(Disk& disk, LogDirectories::Settings settings)
      : disk_(disk), config_(std::make_shared<LogConfig>()), directories(disk, pool, loop, random, std::move(settings)) {}

  static LogDirectories::Settings settings(std::vector<std::string> dirs) {
    LogDirectories::Settings settings;
    settings.log_dirs = std::move(dirs);
    settings.recovery_threads_per_directory = 2;
    return settings;
  }
  Result<LogDirectories::Identity> open() { return directories.open(); }
  void begin_load() {
    directories.load([this](const std::string&) { return config_; }, [this](const LogDirectories::Progress& p) { progress.push_back(p); },
                     [this](Result<LogDirectories::LoadReport> result) { report = std::move(result); });
  }
  // Open, bind, load; the report is there afterwards.
  Life& start() {
    auto identity = open();
    EXPECT_TRUE(identity.ok()) << identity.error().message;
    EXPECT_TRUE(directories.bind_identity(kCluster, BrokerId(1)).ok());
    begin_load();
    run();
    EXPECT_TRUE(report.has_value());
    directories.start([this](const LogDirectories::Failed& failed) { failures.push_back(failed); });
    return *this;
  }
  void run() { testing::run_all(pool, loop); }
  void advance(Duration span) {
    for (Duration passed; passed < span; passed = passed + Duration::millis(500)) {
      loop.advance(Duration::millis(500));
      run();
    }
  }
  PartitionLogPtr create(const std::string& topic, int partition = 0, std::optional<std::string> directory = std::nullopt) {
    auto log = directories.logs().create({topic, PartitionIndex(partition)}, std::nullopt, config_, directory);
    EXPECT_TRUE(log.ok()) << log.error().message;
    return log.ok() ? *log : nullptr;
  }
  Result<AppendResult> append(const PartitionLogPtr& log, int epoch = 0) {
    BatchToAppend batch = testing::to_append(batch_of({}));
    MutexLock lock(*log->mutex);
    auto result = testing::append_as_leader(*log->log, batch, LeaderEpoch(epoch), AppendOrigin::CLIENT, loop.wall_now());
    log->log->set_high_watermark(log->log->log_end());
    return result;
  }
  std::string file(const std::string& path) { return disk_.read_file(path)->value_or("(none)"); }
  void stop() {
    directories.stop();
    directories.close();
  }

 private:
  Disk& disk_;

 public:
  const LogConfigPtr config_;
  ManualPool pool;
  ManualLoop loop;
  SeededRandom random{7};
  LogDirectories directories;
  std::vector<LogDirectories::Progress> progress;
  std::optional<Result<LogDirectories::LoadReport>> report;
  std::vector<LogDirectories::Failed> failures;
};

TEST(LogDirectories, SeveralLogsRecoverAtATimeWhatIsStillInMemory) {
  MemoryDisk disk;
  {
    Life crashed(disk, {"/a"});
    crashed.start();
    for (int partition = 0; partition < 20; ++partition) crashed.create("empty", partition);
    for (int partition = 0; partition < 6; ++partition) ASSERT_TRUE(crashed.append(crashed.create("t", partition)).ok());
  }
  const auto logs_at_a_time = [&disk](int32_t threads) {
    LogDirectories::Settings settings = Life::settings({"/a"});
    settings.recovery_threads_per_directory = threads;
    Life life(disk, std::move(settings));
    EXPECT_TRUE(life.open().ok());
    EXPECT_TRUE(life.directories.bind_identity(kCluster, BrokerId(1)).ok());
    life.begin_load();
    while (life.pool.waiting() == 1) life.pool.run_one();
    return life.pool.waiting();
  };
  EXPECT_EQ(logs_at_a_time(1), 4u);
  EXPECT_EQ(logs_at_a_time(5), 5u);
  disk.set_cold(true);
  EXPECT_EQ(logs_at_a_time(2), 2u);
}

TEST(LogDirectories, ADirectoryIsPreparedAndClosedAsKafkaDoes) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    EXPECT_TRUE(*disk.exists("/a/.lock"));
    EXPECT_FALSE(*disk.exists("/a/.kafka_cleanshutdown"));
    const auto log = life.create("t", 3);
    ASSERT_TRUE(life.append(log).ok());
    life.stop();
  }
  auto meta = decode_meta_properties(**disk.read_file("/a/meta.properties"));
  ASSERT_TRUE(meta.ok());
  EXPECT_EQ(meta->cluster_id, kCluster);
  EXPECT_EQ(meta->broker_id, BrokerId(1));
  EXPECT_EQ(meta->version, 0);
  EXPECT_EQ(**disk.read_file("/a/.kafka_cleanshutdown"), R"({"version":0,"brokerEpoch":-1,"quokkaReplicas":1})");
  EXPECT_FALSE(*disk.exists("/a/.lock"));
  EXPECT_EQ(**disk.read_file("/a/recovery-point-offset-checkpoint"), "0\n1\nt 3 1\n");
  EXPECT_EQ(**disk.read_file("/a/replication-offset-checkpoint"), "0\n1\nt 3 1\n");
  EXPECT_EQ(**disk.read_file("/a/log-start-offset-checkpoint"), "0\n0\n");
  const auto entries = disk.list("/a/t-3");
  std::vector<std::string> names;
  for (const auto& entry : *entries) names.push_back(entry.name);
  EXPECT_EQ(names, (std::vector<std::string>{"00000000000000000000.index", "00000000000000000000.log", "00000000000000000000.timeindex",
                                             "00000000000000000001.snapshot", "leader-epoch-checkpoint"}));
  // What a clean stop leaves survives a power loss right after it.
  disk.lose_power();
  Life again(disk, {"/a"});
  again.start();
  ASSERT_EQ(again.progress.size(), 1u);
  EXPECT_FALSE(again.progress[0].recovery.recovered);
  const auto log = again.directories.logs().find({"t", PartitionIndex(3)});
  ASSERT_NE(log, nullptr);
  EXPECT_EQ(log->log->log_end(), Offset(1));
  EXPECT_EQ(log->log->high_watermark(), Offset(1));
}

TEST(OffsetCheckpointText, TellsWhetherAPartitionIsInIt) {
  OffsetCheckpoint offsets;
  EXPECT_FALSE(has_offset_of(encode_offset_checkpoint(offsets), {"a", PartitionIndex(0)}));
  for (const char* topic : {"a", "a-b", "b.c", "long-name-of-a-topic"})
    for (int i = 1; i < 30; i += 2) offsets[{topic, PartitionIndex(i)}] = Offset(i * 1000);
  const std::string text = encode_offset_checkpoint(offsets);
  for (const char* topic : {"0", "a", "a-b", "b", "b.c", "long-name-of-a-topic", "z"})
    for (int i = 0; i < 31; ++i) {
      const TopicPartition partition{topic, PartitionIndex(i)};
      EXPECT_EQ(has_offset_of(text, partition), offsets.contains(partition)) << partition.str();
    }
}

std::vector<NewLog> many_new_logs(const TopicId& topic) {
  std::vector<NewLog> logs;
  for (int i = 0; i < 50; ++i) logs.push_back({{"many", PartitionIndex(i)}, PartitionMetadata(topic, 7)});
  return logs;
}

TEST(LogDirectories, ManyNewLogsAreDurableAfterTwoSyncs) {
  MemoryDisk disk;
  const std::vector<NewLog> logs = many_new_logs({1, 2});
  {
    Life life(disk, {"/a"});
    life.start();
    disk.forget_operations();
    life.directories.logs().prepare(logs);
    for (const NewLog& each : logs) ASSERT_TRUE(life.directories.logs().create(each.partition, each.topic, life.config_).ok());
    const auto operations = disk.operations();
    EXPECT_EQ(std::ranges::count_if(operations, [](const auto& each) { return each.name.starts_with("sync"); }), 2);
  }
  disk.lose_power();
  Life again(disk, {"/a"});
  again.start();
  for (const NewLog& each : logs) {
    const PartitionLogPtr log = again.directories.logs().find(each.partition);
    ASSERT_NE(log, nullptr) << each.partition.str();
    EXPECT_EQ(log->log->topic().metadata(), each.topic);
  }
}

TEST(LogDirectories, APowerLossBetweenTheTwoSyncsLeavesNoHalfWrittenTopicId) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    disk.set_fault([](const MemoryDisk::Operation& each) { return each.name == "rename" || each.name == "remove_tree"; });
    life.directories.logs().prepare(many_new_logs({1, 2}));
    disk.set_fault(nullptr);
  }
  disk.lose_power();
  Life again(disk, {"/a"});
  again.start();
  const std::vector<NewLog> created_again = many_new_logs({3, 4});
  for (const NewLog& each : created_again) EXPECT_TRUE(again.directories.logs().create(each.partition, each.topic, again.config_).ok());
}

TEST(LogDirectories, LogsThatCannotBePreparedAreCreatedOneByOne) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  disk.set_fault([](const MemoryDisk::Operation& each) { return each.name == "sync_all"; });
  const std::vector<NewLog> logs = many_new_logs({1, 2});
  life.directories.logs().prepare(logs);
  EXPECT_FALSE(*disk.exists("/a/many-0"));
  for (const NewLog& each : logs) ASSERT_TRUE(life.directories.logs().create(each.partition, each.topic, life.config_).ok());
  disk.lose_power();
  EXPECT_EQ(**disk.read_file("/a/many-49/partition.metadata"), encode_partition_metadata(logs.back().topic));
}

TEST(LogDirectories, ALogIsNotCreatedInADirectoryThatFailedAfterItWasPrepared) {
  MemoryDisk disk;
  Life life(disk, {"/a", "/b"});
  life.start();
  const std::vector<NewLog> logs = many_new_logs({1, 2});
  life.directories.logs().prepare(logs);
  ASSERT_TRUE(*disk.exists("/a/many-0") || *disk.exists("/a/many-1"));
  life.directories.directories()[0]->fail("pulled out");
  for (const NewLog& each : logs) {
    const auto log = life.directories.logs().create(each.partition, each.topic, life.config_);
    ASSERT_TRUE(log.ok()) << log.error().message;
    EXPECT_EQ((*log)->health()->path(), "/b");
    EXPECT_FALSE(*disk.exists("/a/" + each.partition.str())) << "it would be a second log after the next start";
  }
}

// After a start each log has a new leader epoch to write, and at a stop its indexes.
TEST(LogDirectories, SmallFilesOfManyLogsAreDurableAfterTwoSyncs) {
  MemoryDisk disk;
  const std::vector<NewLog> logs = many_new_logs({1, 2});
  const auto count_syncs = [&disk] {
    const auto operations = disk.operations();
    disk.forget_operations();
    return std::ranges::count_if(operations,
                                 [](const auto& each) { return each.name.starts_with("sync") && each.path.find("/many-") != std::string::npos; });
  };
  {
    Life life(disk, {"/a"});
    life.start();
    life.directories.logs().prepare(logs);
    for (const NewLog& each : logs) {
      const auto log = life.directories.logs().create(each.partition, each.topic, life.config_);
      MutexLock lock(*(*log)->mutex);
      (*log)->log->assign_epoch(LeaderEpoch(3));
    }
    disk.forget_operations();
    life.directories.upkeep().flush_all();
    EXPECT_EQ(count_syncs(), 0);
    disk.lose_power();
    EXPECT_EQ(**disk.read_file("/a/many-49/leader-epoch-checkpoint"), "0\n1\n3 0\n");
  }
  {
    Life life(disk, {"/a"});
    life.start();
    ASSERT_TRUE(life.append(life.directories.logs().find(logs[7].partition), 4).ok());
    disk.forget_operations();
    life.stop();
    // The batch is synced for itself.
    EXPECT_GT(count_syncs(), 0);
  }
  disk.lose_power();
  Life again(disk, {"/a"});
  again.start();
  ASSERT_EQ(again.progress.size(), logs.size());
  for (const auto& each : again.progress) EXPECT_FALSE(each.recovery.recovered);
  EXPECT_EQ(again.directories.logs().find(logs[7].partition)->log->log_end(), Offset(1));
}

TEST(LogDirectories, ALogOnAnotherFileSystemIsNotLeftToTheSyncOfTheOthers) {
  MemoryDisk disk;
  const std::vector<NewLog> logs = many_new_logs({1, 2});
  {
    Life life(disk, {"/a"});
    life.start();
    for (const NewLog& each : logs) ASSERT_TRUE(life.directories.logs().create(each.partition, each.topic, life.config_).ok());
    life.stop();
  }
  disk.mount_elsewhere("/a/many-49");
  Life life(disk, {"/a"});
  life.start();
  const auto all_logs = life.directories.logs().all();
  for (const PartitionLogPtr& each : *all_logs) {
    MutexLock lock(*each->mutex);
    each->log->assign_epoch(LeaderEpoch(3));
  }
  life.directories.upkeep().flush_all();
  disk.lose_power();
  for (const char* log : {"/a/many-48", "/a/many-49"})
    EXPECT_EQ(disk.read_file(std::string(log) + "/leader-epoch-checkpoint")->value_or("(none)"), "0\n1\n3 0\n") << log;
}

TEST(LogDirectories, F41ALogThatFindsNoDescriptorLeavesItsDirectoryOnline) {
#ifdef QUOKKA_SANITIZED
  GTEST_SKIP() << "the sanitizer needs descriptors to look at objects, and reports good ones without";
#endif
  const TemporaryDirectory directory;
  PosixDisk disk;
  Life life(disk, {directory.path()});
  life.start();
  // One descriptor is left, which the segment takes: none is there for partition.metadata.
  const int next = ::open("/dev/null", O_RDONLY);
  ::close(next);
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit one_more{static_cast<rlim_t>(next) + 1, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &one_more), 0);
  const auto created = life.directories.logs().create({"t", PartitionIndex(0)}, PartitionMetadata({1, 2}, 7), life.config_);
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_EQ(created.code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(life.directories.any_offline());
  EXPECT_NE(life.create("t"), nullptr);
}

TEST(LogDirectories, F19ASecondProcessIsRefusedAndTouchesNothing) {
  MemoryDisk disk;
  Life first(disk, {"/a"});
  first.start();
  disk.forget_operations();
  Life second(disk, {"/a"});
  auto identity = second.open();
  ASSERT_FALSE(identity.ok());
  EXPECT_NE(identity.error().message.find("/a/.lock"), std::string::npos);
  for (const auto& operation : disk.operations())
    EXPECT_TRUE(operation.name == "lock" || operation.name == "make_directories" || operation.name == "exists") << operation.name;
}

TEST(LogDirectories, F20AForeignDirectoryIsRefused) {
  MemoryDisk disk;
  { Life(disk, {"/a"}).start().stop(); }
  Life other(disk, {"/a"});
  ASSERT_TRUE(other.open().ok());
  const auto wrong_cluster = other.directories.bind_identity("AAAAAAAAAAAAAAAAAAAAAQ", BrokerId(1));
  ASSERT_FALSE(wrong_cluster.ok());
  EXPECT_EQ(wrong_cluster.code(), ErrorCode::INCONSISTENT_CLUSTER_ID);
  EXPECT_NE(wrong_cluster.error().message.find("/a/meta.properties"), std::string::npos);
  const auto wrong_broker = other.directories.bind_identity(kCluster, BrokerId(2));
  ASSERT_FALSE(wrong_broker.ok());
  EXPECT_NE(wrong_broker.error().message.find("broker 1"), std::string::npos);
}

TEST(LogDirectories, F20DirectoriesThatContradictEachOtherAreRefused) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/a").ok());
  ASSERT_TRUE(disk.make_directories("/b").ok());
  ASSERT_TRUE(disk.replace_file("/a/meta.properties", bytes_of("version=0\nbroker.id=1\ncluster.id=x\n")).ok());
  ASSERT_TRUE(disk.replace_file("/b/meta.properties", bytes_of("version=0\nbroker.id=2\ncluster.id=x\n")).ok());
  EXPECT_FALSE(Life(disk, {"/a", "/b"}).open().ok());
  ASSERT_TRUE(disk.replace_file("/b/meta.properties", bytes_of("version=1\nnode.id=1\ncluster.id=x\n")).ok());
  disk.kill();
  EXPECT_FALSE(Life(disk, {"/a", "/b"}).open().ok());
}

TEST(LogDirectories, OneDirectoryWithTwoNamesIsRefused) {
  MemoryDisk disk;
  const auto identity = Life(disk, {"/a", "/b", "/a"}).open();
  ASSERT_FALSE(identity.ok());
  EXPECT_NE(identity.error().message.find("twice"), std::string::npos) << identity.error().message;
}

// As power cuts, editors and older brokers leave it.
TEST(LogDirectories, MetaPropertiesWithoutContentAreWrittenAnew) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/a").ok());
  const std::string whole = "version=0\r\nbroker.id=1\r\ncluster.id=" + std::string(kCluster) + "\r\n";
  for (const std::string& text : {std::string(), std::string(whole.size(), '\0'), whole, std::string("version=0\nbroker.id=1\n"),
                                  std::string("version=0\nbroker.id=1\ncluster.id=\n")}) {
    ASSERT_TRUE(disk.replace_file("/a/meta.properties", bytes_of(text)).ok());
    Life life(disk, {"/a"});
    const auto identity = life.open();
    ASSERT_TRUE(identity.ok()) << identity.error().message;
    EXPECT_FALSE(identity->has_empty_directory);
    EXPECT_EQ(identity->broker_id.has_value(), text.starts_with("version"));
    ASSERT_TRUE(life.directories.bind_identity(kCluster, BrokerId(1)).ok());
    const auto written = decode_meta_properties(life.file("/a/meta.properties"));
    EXPECT_EQ(written->broker_id, BrokerId(1));
    EXPECT_EQ(written->cluster_id, kCluster);
  }
}

TEST(LogDirectories, LogsWithoutAnOwnerAreTold) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/a/t-0").ok());
  EXPECT_TRUE(Life(disk, {"/a"}).open()->has_unowned_logs);
  ASSERT_TRUE(disk.replace_file("/a/meta.properties", bytes_of("version=0\nbroker.id=1\n")).ok());
  EXPECT_FALSE(Life(disk, {"/a"}).open()->has_unowned_logs);
}

// An empty directory where records should be is the mount point of a disk that is missing.
TEST(LogDirectories, H28AnEmptyDirectoryIsNotUsedInPlaceOfAMissingDisk) {
  const TopicPartition here{"here", PartitionIndex(0)}, missing{"missing", PartitionIndex(0)};
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    life.create("here");
    life.stop();
  }
  {
    Life life(disk, {"/a", "/b"});
    ASSERT_TRUE(life.open()->has_empty_directory);
    EXPECT_TRUE(life.directories.expect_logs({here}).ok());
    EXPECT_FALSE(life.directories.any_offline()) << "it is new";
    EXPECT_TRUE(life.directories.expect_logs({here, missing}).ok());
    EXPECT_TRUE(life.directories.any_offline());
  }
  {
    Life life(disk, {"/b"});
    ASSERT_TRUE(life.open()->has_empty_directory);
    const Status refused = life.directories.expect_logs({missing});
    ASSERT_FALSE(refused.ok());
    EXPECT_NE(refused.error().message.find("missing-0"), std::string::npos) << refused.error().message;
  }
  // What the message says to do.
  ASSERT_TRUE(disk.replace_file("/b/meta.properties", {}).ok());
  Life life(disk, {"/b"});
  EXPECT_FALSE(life.open()->has_empty_directory);
  EXPECT_TRUE(life.directories.expect_logs({missing}).ok());
}

TEST(LogDirectories, NewPartitionsAreSpreadByCount) {
  MemoryDisk disk;
  disk.set_free_bytes("/a", 300);
  disk.set_free_bytes("/b", 301);
  disk.set_free_bytes("/c", 200);
  Life life(disk, {"/a", "/b", "/c"});
  life.start();
  for (int32_t i = 0; i < 4; ++i) life.create("single", i);
  std::vector<NewLog> batch;
  for (int32_t i = 0; i < 8; ++i) batch.push_back({{"batch", PartitionIndex(i)}, {TopicId{1, 1}}});
  LogTable& logs = life.directories.logs();
  logs.prepare(batch);
  for (const NewLog& each : batch) ASSERT_TRUE(logs.create(each.partition, each.topic, life.config_).ok());
  for (const auto& directory : life.directories.describe()) EXPECT_EQ(directory.partitions.size(), 4u) << directory.path;
}

TEST(LogDirectories, ANewPartitionAvoidsMuchFullerDisks) {
  MemoryDisk disk;
  disk.set_free_bytes("/a", 90);
  disk.set_free_bytes("/b", 300);
  disk.set_free_bytes("/c", 200);
  Life life(disk, {"/a", "/b", "/c"});
  life.start();
  EXPECT_EQ(life.create("t")->log->files().directory(), "/b/t-0");
  disk.set_free_bytes("/b", 50);
  EXPECT_EQ(life.create("t", 1)->log->files().directory(), "/c/t-1");
  EXPECT_EQ(life.create("t", 2, "/a")->log->files().directory(), "/a/t-2");
  EXPECT_EQ(life.create("t", 1), life.directories.logs().find({"t", PartitionIndex(1)}));
  EXPECT_EQ(life.directories.logs().create({"t", PartitionIndex(9)}, std::nullopt, life.config_, "/nowhere").code(), ErrorCode::LOG_DIR_NOT_FOUND);
  EXPECT_EQ(life.directories.logs().create({"../etc", PartitionIndex(0)}, std::nullopt, life.config_).code(), ErrorCode::INVALID_TOPIC_EXCEPTION);
}

TEST(LogDirectories, ARecreatedTopicsOldLogIsNotGivenOut) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const TopicPartition name{"t", PartitionIndex(0)};
  ASSERT_TRUE(life.directories.logs().create(name, Uuid::from_random(1, 1), life.config_).ok());
  EXPECT_EQ(life.directories.logs().create(name, Uuid::from_random(2, 2), life.config_).code(), ErrorCode::INCONSISTENT_TOPIC_ID);
}

// KAFKA-10471, KAFKA-15375.
TEST(LogDirectories, H59TheCleanMarkGoesBeforeLoadingAndComesBackOnlyAfterIt) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(life.append(life.create("t", i)).ok());
    life.stop();
  }
  ASSERT_TRUE(*disk.exists("/a/.kafka_cleanshutdown"));
  {
    // A crash in the middle of loading.
    Life life(disk, {"/a"});
    ASSERT_TRUE(life.open().ok());
    ASSERT_TRUE(life.directories.bind_identity(kCluster, BrokerId(1)).ok());
    life.begin_load();
    for (int i = 0; i < 3; ++i) life.pool.run_one();
    EXPECT_FALSE(*disk.exists("/a/.kafka_cleanshutdown"));
    disk.lose_power();
    EXPECT_FALSE(*disk.exists("/a/.kafka_cleanshutdown"));
  }
  {
    Life life(disk, {"/a"});
    life.start();
    for (const auto& progress : life.progress) EXPECT_TRUE(progress.recovery.recovered);
    life.stop();
  }
  {
    // Stopped in the middle of loading a clean directory: it is still clean.
    Life life(disk, {"/a"});
    ASSERT_TRUE(life.open().ok());
    life.begin_load();
    for (int i = 0; i < 3; ++i) life.pool.run_one();
    life.stop();
    EXPECT_TRUE(*disk.exists("/a/.kafka_cleanshutdown"));
  }
  ASSERT_TRUE(disk.remove("/a/.kafka_cleanshutdown").ok());
  {
    // Stopped in the middle of recovering: it is not.
    Life life(disk, {"/a"});
    ASSERT_TRUE(life.open().ok());
    life.begin_load();
    for (int i = 0; i < 3; ++i) life.pool.run_one();
    life.stop();
    EXPECT_FALSE(*disk.exists("/a/.kafka_cleanshutdown"));
  }
}

TEST(LogDirectories, H66ADirectoryWhoseSyncFailsIsOfflineTheOthersLiveOn) {
  MemoryDisk disk;
  Life life(disk, {"/a", "/b"});
  life.start();
  const auto in_a = life.create("t", 0, "/a");
  const auto other_in_a = life.create("t", 1, "/a");
  const auto in_b = life.create("t", 2, "/b");
  for (const auto& log : {in_a, other_in_a, in_b}) ASSERT_TRUE(life.append(log).ok());
  disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.name == "sync" && operation.path.starts_with("/a/t-0"); });
  life.advance(Duration::seconds(2));
  disk.set_fault(nullptr);
  ASSERT_EQ(life.failures.size(), 1u);
  EXPECT_EQ(life.failures[0].directory, "/a");
  EXPECT_EQ(life.failures[0].partitions.size(), 2u);
  EXPECT_EQ(life.append(in_a).code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(life.append(other_in_a).code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_TRUE(life.append(in_b).ok());
  EXPECT_TRUE(life.directories.any_offline());
  EXPECT_EQ(life.create("u")->health()->path(), "/b");
  life.advance(Duration::seconds(2));
  EXPECT_EQ(in_b->log->local().recovery_point(), Offset(2));
  EXPECT_EQ(life.failures.size(), 1u);
  disk.forget_operations();
  life.stop();
  for (const auto& operation : disk.operations()) EXPECT_FALSE(operation.path.starts_with("/a/") && operation.name != "exists") << operation.name << operation.path;
  EXPECT_FALSE(*disk.exists("/a/.kafka_cleanshutdown"));
  EXPECT_TRUE(*disk.exists("/b/.kafka_cleanshutdown"));
}

TEST(LogDirectories, F41WithoutDescriptorsNoDirectoryGoesOffline) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const auto log = life.create("t");
  ASSERT_TRUE(life.append(log).ok());
  disk.set_out_of_descriptors(true);
  life.advance(Duration::seconds(61));
  EXPECT_EQ(life.directories.logs().create({"u", PartitionIndex(0)}, std::nullopt, life.config_).code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(life.directories.any_offline());
  EXPECT_TRUE(life.failures.empty());
  EXPECT_TRUE(life.append(log).ok());
  disk.set_out_of_descriptors(false);
  life.advance(Duration::seconds(61));
  EXPECT_EQ(log->log->local().recovery_point(), Offset(2));
  EXPECT_EQ(life.file("/a/recovery-point-offset-checkpoint"), "0\n1\nt 0 2\n");
  EXPECT_EQ(life.file("/a/replication-offset-checkpoint"), "0\n1\nt 0 2\n");
  EXPECT_NE(life.create("u"), nullptr);
}

TEST(LogDirectories, ADirectoryThatCannotBeReadAtStartIsOffline) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a", "/b"});
    life.start();
    life.create("t", 0, "/a");
    life.create("t", 1, "/b");
    life.stop();
  }
  disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.path.starts_with("/a") && operation.name == "list"; });
  Life life(disk, {"/a", "/b"});
  life.start();
  ASSERT_TRUE(life.report->ok());
  ASSERT_EQ((*life.report)->offline.size(), 1u);
  EXPECT_EQ((*life.report)->offline[0].directory, "/a");
  EXPECT_EQ((*life.report)->partitions, 1u);
  EXPECT_TRUE(life.directories.any_offline());
}

TEST(LogDirectories, WithoutAnyUsableDirectoryTheStartFails) {
  MemoryDisk disk;
  { Life(disk, {"/a"}).start().stop(); }
  disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.name == "lock"; });
  EXPECT_FALSE(Life(disk, {"/a"}).open().ok());
  disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.name == "list"; });
  Life life(disk, {"/a"});
  ASSERT_TRUE(life.open().ok());
  life.begin_load();
  life.run();
  ASSERT_TRUE(life.report.has_value());
  EXPECT_FALSE(life.report->ok());
}

TEST(LogDirectories, ACheckpointWithoutAnIntervalIsWrittenOnce) {
  MemoryDisk disk;
  LogDirectories::Settings settings = Life::settings({"/a"});
  settings.high_watermark_interval = Duration();
  Life life(disk, settings);
  life.start();
  size_t turns = 0;
  for (int i = 0; i < 20; ++i) {
    life.loop.advance(Duration());
    life.loop.run_ready();
    if (life.pool.run_one()) ++turns;
  }
  EXPECT_EQ(turns, 1u);
  EXPECT_EQ(life.file("/a/replication-offset-checkpoint"), "0\n0\n");
}

TEST(LogDirectories, RecoveryPointsAreWrittenAtTheirOwnIntervalIfThereIsOne) {
  MemoryDisk disk;
  LogDirectories::Settings settings = Life::settings({"/a"});
  settings.recovery_point_interval = Duration::seconds(5);
  Life life(disk, settings);
  life.start();
  const auto log = life.create("t");
  ASSERT_TRUE(life.append(log).ok());
  life.advance(Duration::seconds(4));
  EXPECT_EQ(log->log->local().recovery_point(), Offset(1)) << "the data is flushed as before";
  EXPECT_EQ(life.file("/a/recovery-point-offset-checkpoint"), "(none)");
  life.advance(Duration::seconds(2));
  EXPECT_EQ(life.file("/a/recovery-point-offset-checkpoint"), "0\n1\nt 0 1\n");
}

TEST(LogDirectories, DataReachesTheDeviceAboutOnceASecond) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const auto log = life.create("t");
  ASSERT_TRUE(life.append(log).ok());
  life.advance(Duration::seconds(2));
  EXPECT_EQ(life.file("/a/recovery-point-offset-checkpoint"), "0\n1\nt 0 1\n");
  life.advance(Duration::seconds(6));
  EXPECT_EQ(life.file("/a/replication-offset-checkpoint"), "0\n1\nt 0 1\n");
  // Nothing new, nothing written.
  disk.forget_operations();
  life.advance(Duration::seconds(10));
  for (const auto& operation : disk.operations()) EXPECT_NE(operation.name, "write") << operation.path;
  life.loop.run_ready();
  disk.lose_power();
  Life again(disk, {"/a"});
  again.start();
  EXPECT_EQ(again.directories.logs().find({"t", PartitionIndex(0)})->log->log_end(), Offset(1));
  EXPECT_EQ(again.directories.logs().find({"t", PartitionIndex(0)})->log->high_watermark(), Offset(1));
}

TEST(LogDirectories, ALogThatHasBeenIdleIsFlushedAndCheckpointedAgainAfterEachKindOfChange) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const auto log = life.create("t");
  life.advance(Duration::seconds(12));
  ASSERT_FALSE(*log->may_need_flush);
  log->log->assign_epoch(LeaderEpoch(4));
  life.advance(Duration::seconds(3));
  EXPECT_EQ(life.file("/a/t-0/leader-epoch-checkpoint"), "0\n1\n4 0\n");
  ASSERT_FALSE(*log->may_need_flush);
  ASSERT_TRUE(life.append(log, 4).ok());
  life.advance(Duration::seconds(6));
  EXPECT_EQ(log->log->local().recovery_point(), Offset(1));
  EXPECT_EQ(life.file("/a/replication-offset-checkpoint"), "0\n1\nt 0 1\n");
  life.create("u");
  life.advance(Duration::seconds(6));
  EXPECT_EQ(life.file("/a/replication-offset-checkpoint"), "0\n2\nt 0 1\nu 0 0\n");
}

// Epochs and recovery point of a truncated log are durable before new batches take the place of old ones.
TEST(LogDirectories, ATruncationIsDurableBeforeTheNextAppend) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const auto log = life.create("t");
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(life.append(log, i < 5 ? 1 : 5).ok());
  life.advance(Duration::seconds(2));
  ASSERT_EQ(life.file("/a/recovery-point-offset-checkpoint"), "0\n1\nt 0 10\n");
  {
    MutexLock lock(*log->mutex);
    ASSERT_TRUE(log->log->truncation().truncate_to(Offset(3), life.loop.wall_now()).ok());
  }
  ASSERT_TRUE(life.directories.upkeep().finish_truncation(log).ok());
  EXPECT_EQ(life.file("/a/recovery-point-offset-checkpoint"), "0\n1\nt 0 3\n");
  EXPECT_EQ(life.file("/a/t-0/leader-epoch-checkpoint"), "0\n1\n1 0\n");
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(life.append(log, 7).ok());
  disk.kill();
  Life again(disk, {"/a"});
  again.start();
  const auto& recovered = *again.directories.logs().find({"t", PartitionIndex(0)})->log;
  EXPECT_EQ(recovered.log_end(), Offset(13));
  EXPECT_EQ(recovered.epochs().entries(), (std::vector<EpochStart>{{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(7), Offset(3)}}));
}

TEST(LogDirectories, ADeletedPartitionIsRenamedAtOnceAndRemovedLater) {
  MemoryDisk disk;
  LogConfig config;
  config.file_delete_delay_ms = 5000;
  Life life(disk, {"/a"}, config);
  life.start();
  const auto log = life.create("t");
  ASSERT_TRUE(life.append(log).ok());
  ASSERT_TRUE(life.directories.logs().remove({"t", PartitionIndex(0)}).ok());
  EXPECT_EQ(life.directories.logs().find({"t", PartitionIndex(0)}), nullptr);
  EXPECT_FALSE(*disk.exists("/a/t-0"));
  const auto marked = [&] {
    const auto entries = disk.list("/a");
    for (const auto& entry : *entries) {
      const auto name = parse_directory_name(entry.name);
      if (name && name->kind == DirectoryName::Kind::deleted) return entry.name;
    }
    return std::string();
  };
  ASSERT_FALSE(marked().empty());
  EXPECT_EQ(life.append(log).code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(life.directories.logs().remove({"t", PartitionIndex(0)}).code(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  // A new one of the name begins empty beside it.
  EXPECT_EQ(life.create("t")->log->log_end(), Offset(0));
  life.advance(Duration::seconds(6));
  EXPECT_TRUE(marked().empty());
  EXPECT_TRUE(*disk.exists("/a/t-0"));
  // One that the broker did not live to remove goes at the next start.
  ASSERT_TRUE(life.directories.logs().remove({"t", PartitionIndex(0)}).ok());
  ASSERT_FALSE(marked().empty());
  disk.kill();
  Life again(disk, {"/a"}, config);
  again.start();
  again.advance(Duration::seconds(61));
  EXPECT_TRUE(marked().empty());
}

// It would find its files gone, and take the whole directory offline; or write into those of a new log of the name.
TEST(LogDirectories, TheListOfAllLogsFollowsTheirCreationAndDeletion) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const auto names = [&] {
    std::string all;
    const auto logs = life.directories.logs().all();
    for (const PartitionLogPtr& log : *logs) all += log->partition.topic;
    return all;
  };
  EXPECT_EQ(names(), "");
  life.create("b");
  EXPECT_EQ(names(), "b");
  life.create("a");
  EXPECT_EQ(names(), "ab");
  ASSERT_TRUE(life.directories.logs().remove({"b", PartitionIndex(0)}).ok());
  EXPECT_EQ(names(), "a");
}

// Runs a task on another thread while a flush of the log is under way, and expects that it ends only after the flush. `meanwhile` runs in between.
void expect_to_await_flush(const PartitionLogPtr& log, const std::function<void()>& meanwhile, const std::function<void()>& task) {
  std::optional<Flush> flush;
  {
    MutexLock lock(*log->mutex);
    flush = log->log->flusher().begin_flush();
  }
  ASSERT_TRUE(flush.has_value());
  meanwhile();
  std::atomic<bool> ended{false};
  std::thread other([&] {
    task();
    ended = true;
  });
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(100);
  while (!ended && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  EXPECT_FALSE(ended);
  const Status flushed = flush->run();
  EXPECT_TRUE(flushed.ok()) << flushed.error().message;
  {
    MutexLock lock(*log->mutex);
    log->log->flusher().end_flush(*std::move(flush), flushed);
  }
  log->notify_flush_event();
  other.join();
}

TEST(LogDirectories, ADeletionWaitsForAFlushThatIsUnderWay) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const auto log = life.create("t");
  ASSERT_TRUE(life.append(log).ok());
  Status status;
  expect_to_await_flush(
      log, [] {},
      [&] {
        status = life.directories.logs().remove({"t", PartitionIndex(0)});
      });
  EXPECT_TRUE(status.ok());
  EXPECT_FALSE(*disk.exists("/a/t-0"));
  life.advance(Duration::seconds(2));
  EXPECT_TRUE(life.failures.empty());
}

TEST(LogDirectories, AStopWritesWhatHasChangedSinceAFlushBegan) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    const auto log = life.create("t");
    ASSERT_TRUE(life.append(log, 5).ok());
    expect_to_await_flush(
        log, [&] { ASSERT_TRUE(life.append(log, 6).ok()); }, [&] { life.stop(); });
  }
  disk.lose_power();
  EXPECT_EQ(**disk.read_file("/a/t-0/leader-epoch-checkpoint"), "0\n2\n5 0\n6 1\n");
  EXPECT_TRUE(*disk.exists("/a/.kafka_cleanshutdown"));
}

TEST(LogDirectories, StrayFutureAndForeignDirectoriesAreNotTakenForPartitions) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/a").ok());
  for (const char* name : {"t-0", "t-1.0123456789abcdef0123456789abcdef-stray", "t-2.0123456789abcdef0123456789abcdef-future", "lost+found", "t-x",
                           "__cluster_metadata-0", "remote-log-index-cache", "..-0"})
    ASSERT_TRUE(disk.make_directories("/a/" + std::string(name)).ok());
  Life life(disk, {"/a"});
  life.start();
  EXPECT_EQ((*life.report)->partitions, 1u);
  EXPECT_EQ((*life.report)->notes.size(), 4u);  // the stray, lost+found, t-x, ..-0
  ASSERT_TRUE(life.directories.logs().set_aside({"t", PartitionIndex(0)}, StrayReason::topic_replaced).ok());
  life.advance(Duration::seconds(120));
  const auto entries = disk.list("/a");
  EXPECT_EQ(std::count_if(entries->begin(), entries->end(), [](const auto& entry) { return entry.name.ends_with("-stray"); }), 2);
}

const TopicPartition kT0{"t", PartitionIndex(0)}, kT1{"t", PartitionIndex(1)};

// Two partitions of ten records, of which a user deleted the first four; left by kill -9.
void leave_two_logs(MemoryDisk& disk, const std::string& directory_of_the_second = "/a") {
  Life life(disk, {"/a", "/b"});
  life.start();
  for (const auto& log : {life.create("t", 0, "/a"), life.create("t", 1, directory_of_the_second)}) {
    ASSERT_TRUE(log->log->topic().set(Uuid::from_random(1, 1)).ok());
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(life.append(log).ok());
    ASSERT_TRUE(log->log->retention().raise_log_start(Offset(4)).ok());
  }
  life.directories.upkeep().flush_all();
  life.directories.upkeep().write_checkpoints(Checkpoint::log_start);
  life.directories.upkeep().write_checkpoints(Checkpoint::high_watermark);
  disk.kill();
}

void write(Disk& disk, const std::string& path, const std::string& content) { ASSERT_TRUE(disk.replace_file(path, bytes_of(content)).ok()); }

TEST(LogDirectories, ADamagedLogIsOfflineAloneAndNoEmptyOneTakesItsPlace) {
  MemoryDisk disk;
  leave_two_logs(disk);
  write(disk, "/a/t-0/partition.metadata", "version: 0\ntopic_id: garbage");
  for (int start = 0; start < 2; ++start) {
    Life life(disk, {"/a", "/b"});
    life.start();
    ASSERT_TRUE(life.report->ok());
    EXPECT_FALSE(life.directories.any_offline());
    ASSERT_EQ((*life.report)->offline_logs.size(), 1u);
    EXPECT_NE((*life.report)->offline_logs[0].reason.find("/a/t-0/partition.metadata"), std::string::npos);
    EXPECT_TRUE(life.directories.logs().is_offline(kT0));
    ASSERT_NE(life.directories.logs().find(kT1), nullptr);
    EXPECT_EQ(life.directories.logs().find(kT1)->log->log_end(), Offset(10));
    const auto created = life.directories.logs().create(kT0, Uuid::from_random(1, 1), life.config_);
    EXPECT_EQ(created.code(), ErrorCode::KAFKA_STORAGE_ERROR);
    EXPECT_FALSE(*disk.exists("/b/t-0"));
    life.stop();
  }
  // Mended after clean stops of the others.
  ASSERT_TRUE(disk.remove("/a/t-0/partition.metadata").ok());
  Life life(disk, {"/a", "/b"});
  life.start();
  const auto log = life.directories.logs().find(kT0);
  ASSERT_NE(log, nullptr);
  EXPECT_EQ(log->log->log_start(), Offset(4));
  EXPECT_EQ(log->log->log_end(), Offset(10));
  EXPECT_EQ(log->log->high_watermark(), Offset(10));
  for (const auto& progress : life.progress) EXPECT_EQ(progress.recovery.recovered, progress.partition == kT0) << "it was not closed with the others";
}

TEST(LogDirectories, APartitionThatCannotBeReadIsOfflineAlone) {
  // A directory without read permission, a segment in a bad sector.
  for (const std::string unreadable : {"/a/t-0", "/a/t-0/00000000000000000000.log"}) {
    MemoryDisk disk;
    leave_two_logs(disk);
    disk.set_fault([&](const MemoryDisk::Operation& operation) {
      return operation.path == unreadable && (operation.name == "list" || operation.name == "open" || operation.name == "read");
    });
    Life life(disk, {"/a", "/b"});
    life.start();
    ASSERT_TRUE(life.report->ok()) << unreadable;
    EXPECT_FALSE(life.directories.any_offline()) << unreadable;
    EXPECT_TRUE(life.directories.logs().is_offline(kT0)) << unreadable;
    ASSERT_NE(life.directories.logs().find(kT1), nullptr) << unreadable;
    EXPECT_EQ(life.directories.logs().find(kT1)->log->log_end(), Offset(10)) << unreadable;
    disk.set_fault(nullptr);
  }
}

TEST(LogDirectories, ALogThatIsOfflineGoesWithItsTopicOrIsSetAside) {
  MemoryDisk disk;
  leave_two_logs(disk);
  // A directory that has the name of a file.
  for (const std::string path : {"/a/t-0/leader-epoch-checkpoint", "/a/t-1/leader-epoch-checkpoint"}) {
    ASSERT_TRUE(disk.remove(path).ok());
    ASSERT_TRUE(disk.make_directories(path).ok());
  }
  Life life(disk, {"/a"});
  life.start();
  ASSERT_EQ((*life.report)->offline_logs.size(), 2u);
  EXPECT_EQ(life.directories.logs().create(kT0, Uuid::from_random(2, 2), life.config_).code(), ErrorCode::INCONSISTENT_TOPIC_ID)
      << "it is another topic's";
  ASSERT_TRUE(life.directories.logs().set_aside(kT0, StrayReason::topic_replaced).ok());
  EXPECT_TRUE(life.directories.logs().create(kT0, Uuid::from_random(2, 2), life.config_).ok());
  ASSERT_TRUE(life.directories.logs().remove(kT1).ok());
  EXPECT_FALSE(life.directories.logs().is_offline(kT1));
  life.advance(Duration::seconds(61));
  const auto entries = disk.list("/a");
  EXPECT_EQ(std::count_if(entries->begin(), entries->end(), [](const auto& entry) { return entry.name.ends_with("-stray"); }), 1);
  EXPECT_EQ(std::count_if(entries->begin(), entries->end(), [](const auto& entry) { return entry.name.starts_with("t-1"); }), 0);
}

TEST(LogDirectories, APartitionInTwoDirectoriesIsOfflineAlone) {
  MemoryDisk disk;
  leave_two_logs(disk, "/b");
  ASSERT_TRUE(disk.make_directories("/b/t-0").ok());
  write(disk, "/b/t-0/00000000000000000000.log", "");
  Life life(disk, {"/a", "/b"});
  life.start();
  ASSERT_TRUE(life.report->ok());
  EXPECT_EQ((*life.report)->partitions, 1u);
  ASSERT_EQ((*life.report)->offline_logs.size(), 1u);
  const std::string& reason = (*life.report)->offline_logs[0].reason;
  EXPECT_NE(reason.find("/a/t-0"), std::string::npos) << reason;
  EXPECT_NE(reason.find("/b/t-0"), std::string::npos) << reason;
  EXPECT_TRUE(*disk.exists("/a/t-0/00000000000000000000.log"));
}

TEST(LogDirectories, AFileThatHasTheNameOfAPartitionInAnotherDirectoryDoesNotPreventItsDeletion) {
  for (const auto& directories : {std::vector<std::string>{"/a", "/b"}, {"/b", "/a"}}) {
    MemoryDisk disk;
    leave_two_logs(disk);
    write(disk, "/b/t-0", "");
    Life life(disk, directories);
    life.start();
    EXPECT_TRUE(life.directories.logs().is_offline(kT0));
    ASSERT_TRUE(life.directories.logs().remove(kT0).ok());
    EXPECT_FALSE(*disk.exists("/a/t-0"));
    EXPECT_FALSE(life.directories.logs().is_offline(kT0));
  }
}

TEST(LogDirectories, WhatPeopleAndOtherProgramsLeaveStaysAndHarmsNothing) {
  TemporaryDirectory data;
  TemporaryDirectory elsewhere;
  PosixDisk disk;
  {
    Life life(disk, {data.path()});
    life.start();
    for (int i = 0; i < 2; ++i) ASSERT_TRUE(life.append(life.create("t", i)).ok());
    life.stop();
  }
  // Moved to another disk, and copied.
  std::filesystem::rename(data.path() + "/t-1", elsewhere.path() + "/t-1");
  std::filesystem::create_directory_symlink(elsewhere.path() + "/t-1", data.path() + "/t-1");
  std::filesystem::create_symlink("/nowhere/t-2", data.path() + "/t-2");
  const std::vector<std::string> directories = {"t-0 (copy)", "t-0.bak", "t-0.old-delete", "t-0.x-future", "lost+found", ".snapshot"};
  for (const std::string& name : directories) std::filesystem::copy(data.path() + "/t-0", data.path() + "/" + name);
  const std::vector<std::string> files = {
      "t-3", "notes.tmp", "t-0.tmp", ".meta.properties.swp", "meta.properties~", "recovery-point-offset-checkpoint.old.tmp"};
  for (const std::string& name : files) std::ofstream(data.path() + "/" + name) << "a person's";
  const std::vector<std::string> ours = {"recovery-point-offset-checkpoint.12.tmp", "meta.properties.tmp", "log-start-offset-checkpoint.tmp"};
  for (const std::string& name : ours) std::ofstream(data.path() + "/" + name) << "unfinished";
  Life life(disk, {data.path()});
  life.start();
  life.advance(Duration::seconds(120));
  ASSERT_TRUE(life.report->ok());
  for (const TopicPartition& partition : {kT0, kT1}) {
    ASSERT_NE(life.directories.logs().find(partition), nullptr) << partition;
    EXPECT_EQ(life.directories.logs().find(partition)->log->log_end(), Offset(1)) << partition;
  }
  EXPECT_EQ((*life.report)->partitions, 2u);
  for (const int index : {2, 3}) {
    EXPECT_EQ(life.directories.logs().create({"t", PartitionIndex(index)}, std::nullopt, life.config_).code(), ErrorCode::KAFKA_STORAGE_ERROR)
        << index;
  }
  EXPECT_FALSE(life.directories.any_offline());
  for (const std::string& name : directories) EXPECT_TRUE(*disk.exists(data.path() + "/" + name + "/00000000000000000000.log")) << name;
  for (const std::string& name : files) EXPECT_EQ(life.file(data.path() + "/" + name), "a person's") << name;
  for (const std::string& name : ours) EXPECT_FALSE(*disk.exists(data.path() + "/" + name)) << name;
  // The data goes with its topic, though it lies behind a link.
  ASSERT_TRUE(life.directories.logs().remove(kT1).ok());
  life.advance(Duration::seconds(61));
  EXPECT_FALSE(*disk.exists(elsewhere.path() + "/t-1/00000000000000000000.log"));
  const auto left = disk.list(data.path());
  EXPECT_EQ(std::count_if(left->begin(), left->end(), [](const auto& entry) { return entry.name.ends_with("-delete"); }), 1) << "t-0.old-delete";
}

TEST(LogDirectories, WhatWasMarkedForDeletionStaysForItsDelayAfterARestart) {
  MemoryDisk disk;
  LogConfig config;
  config.segment_bytes = 250;
  config.retention_bytes = 100;
  config.file_delete_delay_ms = 300'000;
  const auto marked = [&] {
    int count = 0;
    const auto entries = disk.list("/a");
    for (const auto& entry : *entries) {
      if (!entry.is_directory) continue;
      count += entry.name.ends_with("-delete") ? 1 : 0;
      const auto files = disk.list("/a/" + entry.name);
      count += static_cast<int>(std::count_if(files->begin(), files->end(), [](const auto& file) { return file.name.ends_with(".deleted"); }));
    }
    return count;
  };
  int before = 0;
  {
    Life life(disk, {"/a"}, config);
    life.start();
    const auto log = life.create("t", 0);
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(life.append(log).ok());
    ASSERT_TRUE(life.append(life.create("t", 1)).ok());
    life.directories.upkeep().apply_retention(life.loop.wall_now());
    ASSERT_TRUE(life.directories.logs().remove(kT1).ok());
    before = marked();
    ASSERT_GT(before, 2);
    disk.kill();
  }
  Life life(disk, {"/a"}, config);
  life.start();
  life.advance(Duration::seconds(290));
  EXPECT_EQ(marked(), before);
  life.advance(Duration::seconds(11));
  EXPECT_EQ(marked(), 0);
}

// The checkpoint of log starts is written once a minute. It would have the new log begin behind its end, and lose all.
TEST(LogDirectories, H60WhatCheckpointsSayOfADeletedLogIsNotTrueOfANewOne) {
  MemoryDisk disk;
  leave_two_logs(disk);
  {
    Life life(disk, {"/a", "/b"});
    life.start();
    ASSERT_TRUE(life.directories.logs().remove(kT0).ok());
    const auto log = life.create("t", 0, "/a");
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(life.append(log).ok());
    disk.kill();
  }
  Life life(disk, {"/a", "/b"});
  life.start();
  const auto log = life.directories.logs().find(kT0);
  ASSERT_NE(log, nullptr);
  EXPECT_EQ(log->log->log_start(), Offset(0));
  EXPECT_EQ(log->log->log_end(), Offset(3));
}

// A truncation was killed before its checkpoints. After further appends, they would excuse a tail that a power failure takes.
TEST(LogDirectories, H71CheckpointsAboveTheLogEndAreLoweredAtTheStart) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    const auto log = life.create("t");
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(life.append(log).ok());
    disk.kill();
  }
  const std::string recovery_points = "/a/recovery-point-offset-checkpoint", cleaner_offsets = "/a/cleaner-offset-checkpoint";
  for (const std::string& path : {recovery_points, cleaner_offsets}) ASSERT_TRUE(disk.replace_file(path, bytes_of("0\n1\nt 0 900\n")).ok());
  Life life(disk, {"/a"});
  life.start();
  EXPECT_EQ(*decode_offset_checkpoint(**disk.read_file(recovery_points)), (OffsetCheckpoint{{kT0, Offset(5)}}));
  EXPECT_EQ(decode_offset_checkpoint(**disk.read_file(cleaner_offsets))->at(kT0), Offset(0));
}

TEST(LogDirectories, H71ALogRejectsAppendsUntilItsCheckpointIsLowered) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    for (const char* topic : {"t", "other"}) ASSERT_TRUE(life.append(life.create(topic)).ok());
    disk.kill();
  }
  const std::string cleaner_offsets = "/a/cleaner-offset-checkpoint";
  ASSERT_TRUE(disk.replace_file(cleaner_offsets, bytes_of("0\n1\nt 0 900\n")).ok());
  // The first sync_directory of the load is that of the corrected checkpoint, so only that write fails.
  Life life(disk, {"/a"});
  ASSERT_TRUE(life.open().ok());
  ASSERT_TRUE(life.directories.bind_identity(kCluster, BrokerId(1)).ok());
  disk.set_out_of_descriptors(true, "sync_directory");
  life.begin_load();
  life.run();
  ASSERT_TRUE(life.report && life.report->ok());
  life.directories.start([](const LogDirectories::Failed&) {});
  disk.set_out_of_descriptors(false);
  const auto log = life.directories.logs().find(kT0);
  EXPECT_FALSE(life.append(log).ok());
  EXPECT_TRUE(life.append(life.create("other")).ok());
  life.advance(Duration::seconds(5));
  EXPECT_EQ(decode_offset_checkpoint(**disk.read_file(cleaner_offsets))->at(kT0), Offset(0));
  EXPECT_TRUE(life.append(log).ok());
}

TEST(LogDirectories, ALogWithAGapAndWithoutIndexesIsReadableOnAFullDisk) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/a/t-0").ok());
  for (const int64_t base : {0, 8})
    ASSERT_TRUE(disk.replace_file("/a/t-0/" + segment_file_name(Offset(base), ".log"), batch_of({.leader_epoch = LeaderEpoch(0), .base_offset = Offset(base)})).ok());
  LogConfig compacted;
  compacted.cleanup_compact = true;
  Life life(disk, {"/a"}, compacted);
  ASSERT_TRUE(life.open().ok());
  ASSERT_TRUE(life.directories.bind_identity(kCluster, BrokerId(1)).ok());
  disk.set_room("/a", 0);
  life.begin_load();
  life.run();
  life.directories.start([](const LogDirectories::Failed&) {});
  const auto log = life.directories.logs().find(kT0);
  ASSERT_TRUE(log);
  life.advance(Duration::seconds(5));
  EXPECT_EQ(life.file("/a/t-0/quokka-reindexing"), "");

  disk.set_room("/a", int64_t{1} << 40);
  EXPECT_FALSE(life.append(log).ok());
  life.advance(Duration::seconds(5));
  EXPECT_EQ(life.file("/a/t-0/quokka-reindexing"), "(none)");
  const auto appended = life.append(log);
  ASSERT_TRUE(appended.ok()) << appended.error().message;
  EXPECT_EQ(appended->base_offset, Offset(9));
}

TEST(LogDirectories, F30DamagedCheckpointsAreNotedAndDoNotHarm) {
  MemoryDisk disk;
  {
    Life life(disk, {"/a"});
    life.start();
    const auto log = life.create("t");
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(life.append(log).ok());
    life.stop();
  }
  for (const char* name :
       {"recovery-point-offset-checkpoint", "replication-offset-checkpoint", "log-start-offset-checkpoint", "cleaner-offset-checkpoint"}) {
    for (const std::string& damage : {std::string(), std::string("0\n"), std::string("garbage"), std::string("0\n5\nt 0 3\n"),
                                      std::string("0\n1\nt 0 -x\n"), std::string(24, '\0'), std::string("0\r\n1\r\nt 0 0\r\n")}) {
      disk.kill();
      ASSERT_TRUE(disk.remove("/a/.kafka_cleanshutdown").ok());
      ASSERT_TRUE(disk.replace_file("/a/" + std::string(name), bytes_of(damage)).ok());
      Life life(disk, {"/a"});
      disk.set_fault(
          [&](const MemoryDisk::Operation& operation) { return damage == "garbage" && operation.name == "read" && operation.path.ends_with(name); });
      life.start();
      disk.set_fault(nullptr);
      const auto log = life.directories.logs().find({"t", PartitionIndex(0)});
      ASSERT_NE(log, nullptr) << name << damage;
      EXPECT_EQ(log->log->log_end(), Offset(5)) << name << damage;
      EXPECT_EQ(log->log->log_start(), Offset(0)) << name << damage;
    }
  }
}

TEST(LogDirectories, RetentionRunsAndFilesGoAfterTheDelay) {
  MemoryDisk disk;
  LogConfig config;
  config.segment_bytes = 250;
  config.retention_bytes = 100;
  config.file_delete_delay_ms = 10'000;
  Life life(disk, {"/a"}, config);
  life.start();
  const auto log = life.create("t");
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(life.append(log).ok());
  life.advance(Duration::seconds(31));
  EXPECT_GT(log->log->log_start(), Offset(0));
  const auto deleted = [&] {
    const auto entries = disk.list("/a/t-0");
    return std::count_if(entries->begin(), entries->end(), [](const auto& entry) { return entry.name.ends_with(".deleted"); });
  };
  EXPECT_GT(deleted(), 0);
  life.advance(Duration::seconds(11));
  EXPECT_EQ(deleted(), 0);
}

TEST(LogDirectories, DescribeTellsSizes) {
  MemoryDisk disk;
  Life life(disk, {"/a", "/b"});
  life.start();
  const auto log = life.create("t", 0, "/b");
  ASSERT_TRUE(life.append(log).ok());
  life.directories.directories()[0]->fail("pulled out");
  const auto views = life.directories.describe();
  ASSERT_EQ(views.size(), 2u);
  EXPECT_TRUE(views[0].offline);
  ASSERT_EQ(views[1].partitions.size(), 1u);
  EXPECT_EQ(views[1].partitions[0].bytes, static_cast<int64_t>(batch_of({}).size()));
  EXPECT_GT(views[1].free_bytes, 0);
}

TEST(LogNames, AreKafkas) {
  const TopicPartition partition{"a.b-c", PartitionIndex(12)};
  const Uuid unique{0x0123456789abcdef, 0xfedcba9876543210};
  using Kind = DirectoryName::Kind;
  EXPECT_EQ(marked_directory_name(partition, unique, Kind::deleted), "a.b-c-12.0123456789abcdeffedcba9876543210-delete");
  for (const Kind kind : {Kind::deleted, Kind::stray, Kind::future}) {
    const auto parsed = parse_directory_name(marked_directory_name(partition, unique, kind));
    ASSERT_TRUE(parsed.has_value());
    EXPECT_EQ(parsed->kind, kind);
    EXPECT_EQ(parsed->partition, partition);
  }
  const TopicPartition longest{std::string(249, 'x'), PartitionIndex(1)};
  EXPECT_EQ(marked_directory_name(longest, unique, Kind::deleted).size(), 255u);
  EXPECT_EQ(parse_directory_name("t-7")->partition, (TopicPartition{"t", PartitionIndex(7)}));
  for (const char* name : {"", "t", "t-", "-1", "t-01", "t-1x", "t-99999999999", "a/b-0", ".-0", "t-1.x-deletes"})
    EXPECT_FALSE(parse_directory_name(name).has_value()) << name;
  EXPECT_EQ(segment_file_name(Offset(42), ".log"), "00000000000000000042.log");
  EXPECT_EQ(parse_segment_file_name("00000000000000000042.log", ".log"), Offset(42));
  for (const char* name : {"0000000000000000042.log", "000000000000000000042.log", "0000000000000000004x.log", "00000000000000000042.logs"})
    EXPECT_FALSE(parse_segment_file_name(name, ".log").has_value()) << name;
}

TEST(LogMetrics, HaveTheSizeAndTheOffsetsOfEachLog) {
  MemoryDisk disk;
  Life life(disk, {"/a"});
  life.start();
  const PartitionLogPtr log = life.create("t", 3);
  ASSERT_TRUE(life.append(log).ok());
  Registry registry;
  registry.collect([&](MetricSink& sink) { collect_log_metrics(life.directories.logs(), sink); });
  const std::string text = registry.render();
  const auto expect = [&](const std::string& name, int64_t value) {
    const std::string line = "kafka_log_Log_Value{name=\"" + name + "\",topic=\"t\",partition=\"3\"} " + std::to_string(value) + "\n";
    EXPECT_NE(text.find(line), std::string::npos) << line << "is not in\n" << text;
  };
  MutexLock lock(*log->mutex);
  expect("Size", log->log->local().size_bytes());
  expect("LogStartOffset", 0);
  expect("LogEndOffset", 1);
}

}  // namespace
}  // namespace quokka
