#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <random>
#include <set>

#include "broker/disk/posix_disk.h"
#include "broker/disk/testing/memory_disk.h"

namespace quokka {
namespace {

class PosixDiskTest : public testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/quokka-disk-XXXXXX";
    root_ = mkdtemp(name);
  }
  void TearDown() override { EXPECT_TRUE(disk_.remove_tree(root_).ok()); }

  PosixDisk disk_;
  std::string root_;
};

// "" if is_cached tells what was just written from what the page cache has dropped.
std::string cache_is_seen(PosixDisk& disk, const std::string& directory) {
  constexpr int64_t kBytes = 4 << 20;
  const auto file = disk.open(directory + "/cached", Disk::Open::create);
  if (!file) return file.error().message;
  const std::vector<uint8_t> bytes(kBytes, 7);
  if (const Status written = (*file)->write_at(bytes, 0); !written) return written.error().message;
  if (!(*file)->is_cached(0, kBytes) || !(*file)->is_cached(12345, 100'000)) return "what was just written does not count as cached";
  struct statfs found {};
  if (::statfs(directory.c_str(), &found) == 0 && found.f_type == TMPFS_MAGIC) return "";  // has nothing but the cache
  for (int tried = 0; tried < 100; ++tried) {
    (void)(*file)->sync();
    (*file)->forget_cached(0, kBytes);
    if (!(*file)->is_cached(0, kBytes)) return "";
  }
  return "what was dropped counts as cached";
}

TEST_F(PosixDiskTest, WritesReadsAndTruncates) {
  auto file = disk_.open(root_ + "/a", Disk::Open::create);
  ASSERT_TRUE(file.ok());
  ASSERT_TRUE((*file)->write_at(bytes_of("hello world"), 0).ok());
  ASSERT_TRUE((*file)->write_at(bytes_of("W"), 6).ok());
  (*file)->preallocate(0, 1 << 20);
  EXPECT_EQ(*(*file)->size(), 11);
  uint8_t buffer[20];
  EXPECT_EQ(*(*file)->read_at(buffer, 6), 5u);
  EXPECT_EQ(text_of({buffer, 5}), "World");
  EXPECT_TRUE((*file)->is_cached(0, 11));
  EXPECT_TRUE((*file)->read_cached({buffer, 5}, 0));
  EXPECT_EQ(text_of({buffer, 5}), "hello");
  EXPECT_FALSE((*file)->read_cached(buffer, 0)) << "the file is shorter";
  (*file)->read_ahead(0, 11);
  (*file)->start_writeback(0, 11);
  EXPECT_TRUE((*file)->sync().ok());
  ASSERT_TRUE((*file)->truncate(5).ok());
  EXPECT_EQ(*(*file)->size(), 5);
  EXPECT_EQ(*(*file)->read_at(buffer, 5), 0u);
}

TEST_F(PosixDiskTest, PagesThatAreStillBeingReadAheadDoNotCountAsCached) {
  constexpr int64_t kBytes = 8 << 20, kWindow = 64 << 10;
  const auto file = disk_.open(root_ + "/cold", Disk::Open::create);
  const std::vector<uint8_t> content(kBytes, 7);
  ASSERT_TRUE((*file)->write_parts_at(std::vector<Bytes>{content}, 0).ok());
  ASSERT_TRUE((*file)->sync().ok());
  (*file)->forget_cached(0, kBytes);
  if ((*file)->is_cached(0, kBytes)) GTEST_SKIP() << "this file system cannot drop its pages";
  std::vector<uint8_t> window(kWindow);
  for (int64_t at = 0; at < kBytes; at += kWindow) {
    ASSERT_EQ(posix_fadvise((*file)->fd(), at, kWindow, POSIX_FADV_WILLNEED), 0);
    if (!(*file)->is_cached(at, kWindow)) continue;
    ASSERT_TRUE((*file)->read_cached(window, at)) << "a read at " << at << " would block";
  }
}

TEST_F(PosixDiskTest, ReadAheadCachesARangeInTheMiddleOfAFile) {
  constexpr int64_t kBytes = 8 << 20, kPosition = 3'333'333, kLength = 1 << 20;
  const auto file = disk_.open(root_ + "/cold", Disk::Open::create);
  ASSERT_TRUE((*file)->write_at(std::vector<uint8_t>(kBytes, 7), 0).ok());
  ASSERT_TRUE((*file)->sync().ok());
  (*file)->forget_cached(0, kBytes);
  (*file)->read_ahead(kPosition, kLength);
  EXPECT_TRUE((*file)->is_cached(kPosition, kLength));
}

TEST_F(PosixDiskTest, WritesManyPartsOneAfterAnother) {
  std::vector<std::string> texts;
  std::vector<Bytes> parts;
  std::string expected = "before ";
  for (int i = 0; i < 200; ++i) texts.push_back(std::to_string(i) + ",");
  for (const std::string& text : texts) {
    parts.push_back(bytes_of(text));
    expected += text;
  }
  auto file = disk_.open(root_ + "/parts", Disk::Open::create);
  ASSERT_TRUE((*file)->write_at(bytes_of("before "), 0).ok());
  ASSERT_TRUE((*file)->write_parts_at(parts, 7).ok());
  EXPECT_EQ(**disk_.read_file(root_ + "/parts"), expected);
}

// The kernel writes a file up to its size limit, which lies in the middle of a part here.
TEST_F(PosixDiskTest, PartsThatDoNotFitAreAnError) {
  auto file = disk_.open(root_ + "/parts", Disk::Open::create);
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  const auto handler = signal(SIGXFSZ, SIG_IGN);
  const rlimit few{10, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &few), 0);
  const std::vector<Bytes> parts{bytes_of("1234"), bytes_of("5678"), bytes_of("9012"), bytes_of("3456")};
  const Status written = (*file)->write_parts_at(parts, 0);
  setrlimit(RLIMIT_FSIZE, &before);
  signal(SIGXFSZ, handler);
  EXPECT_EQ(written.code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(**disk_.read_file(root_ + "/parts"), "1234567890");
}

TEST_F(PosixDiskTest, AMissingFileIsAStorageErrorThatNamesIt) {
  auto file = disk_.open(root_ + "/none", Disk::Open::read);
  ASSERT_FALSE(file.ok());
  EXPECT_EQ(file.code(), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_NE(file.error().message.find(root_ + "/none"), std::string::npos);
  EXPECT_FALSE(disk_.read_file(root_ + "/none")->has_value());
  EXPECT_TRUE(disk_.remove(root_ + "/none").ok());
  EXPECT_TRUE(disk_.remove_tree(root_ + "/none").ok());
}

TEST_F(PosixDiskTest, WhatIsCachedIsFoundAndWhatIsNotIsNot) { EXPECT_EQ(cache_is_seen(disk_, root_), ""); }

// overlayfs, which containers have below them, keeps no pages itself: those of the file below count.
TEST_F(PosixDiskTest, TheCacheIsSeenThroughOverlayfs) {
  constexpr int kCannotMount = 77;
  const pid_t child = ::fork();
  if (child == 0) {
    // In a mount namespace of its own, which ends with it.
    std::string options;
    for (const char* each : {"lower", "upper", "work"}) {
      (void)disk_.make_directories(root_ + "/" + each);
      options += (options.empty() ? "" : ",") + std::string(each) + "dir=" + root_ + "/" + each;
    }
    (void)disk_.make_directories(root_ + "/merged");
    if (::unshare(CLONE_NEWNS) != 0 || ::mount("", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
        ::mount("overlay", (root_ + "/merged").c_str(), "overlay", 0, options.c_str()) != 0)
      ::_exit(kCannotMount);
    const std::string wrong = cache_is_seen(disk_, root_ + "/merged");
    std::fputs(wrong.c_str(), stderr);
    ::_exit(wrong.empty() ? 0 : 1);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  if (WIFEXITED(status) && WEXITSTATUS(status) == kCannotMount) GTEST_SKIP() << "this user cannot mount an overlayfs here";
  EXPECT_EQ(status, 0);
}

TEST_F(PosixDiskTest, F41WithoutDescriptorsAnOpenSaysThatItIsNotTheDisk) {
  ASSERT_TRUE(disk_.open(root_ + "/file", Disk::Open::create).ok());
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{0, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  const ErrorCode opened = disk_.open(root_ + "/file", Disk::Open::read).code();
  const ErrorCode listed = disk_.list(root_).code();
  const ErrorCode synced = disk_.sync_directory(root_).code();
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  for (const ErrorCode code : {opened, listed, synced}) EXPECT_EQ(code, kOutOfDescriptors);
  EXPECT_EQ(disk_.open(root_ + "/absent", Disk::Open::read).code(), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST_F(PosixDiskTest, SyncsWhatWasDoneOrTellsWhyNot) {
  const auto write = [&](std::vector<std::string>&) { return disk_.replace_file(root_ + "/f", bytes_of("one")); };
  EXPECT_TRUE(disk_.sync_all_after(root_, write).ok());
  EXPECT_EQ(**disk_.read_file(root_ + "/f"), "one");
  EXPECT_EQ(disk_.sync_all_after(root_, [](auto&) { return Status(Error{ErrorCode::KAFKA_STORAGE_ERROR, "full"}); }).error().message, "full");
  EXPECT_FALSE(disk_.sync_all_after(root_ + "/absent", write).ok());
}

TEST_F(PosixDiskTest, DirectoriesListRenameAndGo) {
  ASSERT_TRUE(disk_.make_directories(root_ + "/x/y/z").ok());
  ASSERT_TRUE(disk_.make_directories(root_ + "/x/y/z").ok());
  ASSERT_TRUE(disk_.replace_file(root_ + "/x/f", bytes_of("one")).ok());
  ASSERT_TRUE(disk_.replace_file(root_ + "/x/f", bytes_of("two")).ok());
  EXPECT_EQ(**disk_.read_file(root_ + "/x/f"), "two");
  auto entries = disk_.list(root_ + "/x");
  ASSERT_TRUE(entries.ok());
  ASSERT_EQ(entries->size(), 2u);
  EXPECT_EQ((*entries)[0].name, "f");
  EXPECT_EQ((*entries)[0].size, 3);
  EXPECT_TRUE((*entries)[1].is_directory);
  ASSERT_TRUE(disk_.rename(root_ + "/x", root_ + "/w").ok());
  EXPECT_FALSE(*disk_.exists(root_ + "/x"));
  EXPECT_TRUE(*disk_.exists(root_ + "/w/y/z"));
  EXPECT_FALSE(*disk_.rename_if_present(root_ + "/x", root_ + "/v"));
  EXPECT_FALSE(disk_.rename(root_ + "/x", root_ + "/v").ok());
  ASSERT_TRUE(disk_.remove_tree(root_ + "/w").ok());
  EXPECT_FALSE(*disk_.exists(root_ + "/w"));
  EXPECT_GT(disk_.space(root_)->free_bytes, 0);
}

TEST_F(PosixDiskTest, ListMarksSymbolicLinks) {
  ASSERT_TRUE(disk_.make_directories(root_ + "/here").ok());
  ASSERT_EQ(::symlink("/", (root_ + "/there").c_str()), 0);
  const auto entries = disk_.list(root_);
  ASSERT_TRUE(entries.ok());
  for (const DirectoryEntry& entry : *entries) EXPECT_EQ(entry.is_elsewhere, entry.name == "there") << entry.name;
}

TEST_F(PosixDiskTest, ALockIsExclusiveUntilReleased) {
  auto first = disk_.lock(root_ + "/.lock");
  ASSERT_TRUE(first.ok());
  ASSERT_NE(*first, nullptr);
  auto second = disk_.lock(root_ + "/.lock");
  ASSERT_TRUE(second.ok());
  EXPECT_EQ(*second, nullptr);
  first->reset();
  EXPECT_NE(*disk_.lock(root_ + "/.lock"), nullptr);
}

// Another process that holds a record lock on a file, as Java's FileChannel takes it, until the end of this object.
class RecordLockElsewhere {
 public:
  explicit RecordLockElsewhere(const std::string& path) {
    int ends[2];
    EXPECT_EQ(::pipe(ends), 0);
    child_ = ::fork();
    if (child_ == 0) {
      const int fd = ::open(path.c_str(), O_RDWR | O_CREAT, 0644);
      struct flock range {};
      range.l_type = F_WRLCK;
      const char answer = ::fcntl(fd, F_SETLK, &range) == 0 ? 'y' : 'n';
      if (::write(ends[1], &answer, 1) == 1) ::pause();
      ::_exit(0);
    }
    char answer = 0;
    EXPECT_EQ(::read(ends[0], &answer, 1), 1);
    has_it = answer == 'y';
    ::close(ends[0]);
    ::close(ends[1]);
  }
  ~RecordLockElsewhere() {
    ::kill(child_, SIGKILL);
    ::waitpid(child_, nullptr, 0);
  }
  RecordLockElsewhere(const RecordLockElsewhere&) = delete;
  RecordLockElsewhere& operator=(const RecordLockElsewhere&) = delete;

  bool has_it = false;

 private:
  pid_t child_ = 0;
};

TEST_F(PosixDiskTest, AKafkaBrokerAndOursKeepEachOtherOut) {
  const std::string path = root_ + "/.lock";
  {
    RecordLockElsewhere kafka(path);
    ASSERT_TRUE(kafka.has_it);
    EXPECT_EQ(*disk_.lock(path), nullptr);
  }
  const auto ours = disk_.lock(path);
  ASSERT_NE(*ours, nullptr);
  EXPECT_FALSE(RecordLockElsewhere(path).has_it);
}

// H33
TEST_F(PosixDiskTest, ADeletedLockFileLetsNobodyIn) {
  const auto first = disk_.lock(root_ + "/.lock");
  ASSERT_NE(*first, nullptr);
  ASSERT_TRUE(disk_.remove(root_ + "/.lock").ok());
  EXPECT_EQ(*disk_.lock(root_ + "/.lock"), nullptr);
}

TEST_F(PosixDiskTest, ADeletedLockFileIsCreatedAnew) {
  const std::string path = root_ + "/.lock";
  const auto lock = disk_.lock(path);
  ASSERT_NE(*lock, nullptr);
  EXPECT_TRUE((*lock)->renew().ok());
  ASSERT_TRUE(disk_.remove(path).ok());
  EXPECT_TRUE((*lock)->renew().ok());
  EXPECT_FALSE(RecordLockElsewhere(path).has_it);
  ASSERT_TRUE(disk_.remove(path).ok());
  RecordLockElsewhere kafka(path);
  ASSERT_TRUE(kafka.has_it);
  const Status lost = (*lock)->renew();
  ASSERT_FALSE(lost.ok());
  EXPECT_NE(lost.error().message.find(path), std::string::npos) << lost.error().message;
}

TEST_F(PosixDiskTest, ALockIsLostWithItsDirectory) {
  ASSERT_TRUE(disk_.make_directories(root_ + "/a").ok());
  const auto lock = disk_.lock(root_ + "/a/.lock");
  ASSERT_NE(*lock, nullptr);
  ASSERT_TRUE(disk_.rename(root_ + "/a", root_ + "/b").ok());
  EXPECT_FALSE((*lock)->renew().ok());
  ASSERT_TRUE(disk_.make_directories(root_ + "/a").ok());
  EXPECT_FALSE((*lock)->renew().ok()) << "another directory has its name";
}

TEST_F(PosixDiskTest, EachDirectoryHasItsOwnPlace) {
  ASSERT_TRUE(disk_.make_directories(root_ + "/a").ok());
  ASSERT_TRUE(disk_.make_directories(root_ + "/b").ok());
  std::string place = (*disk_.lock(root_ + "/a/.lock"))->place();
  if (place.empty()) GTEST_SKIP() << root_ << " is on a file system that other machines may use";
  EXPECT_EQ((*disk_.lock(root_ + "/a/.lock"))->place(), place);
  EXPECT_NE((*disk_.lock(root_ + "/b/.lock"))->place(), place);
}

TEST_F(PosixDiskTest, ALinkIsTheDirectoryItLeadsTo) {
  ASSERT_TRUE(disk_.make_directories(root_ + "/a").ok());
  ASSERT_EQ(::symlink("a", (root_ + "/link").c_str()), 0);
  EXPECT_EQ(*disk_.identity(root_ + "/a"), *disk_.identity(root_ + "/link"));
  EXPECT_NE(*disk_.identity(root_ + "/a"), *disk_.identity(root_));
  EXPECT_FALSE(disk_.identity(root_ + "/none").ok());
}

TEST(MemoryDiskTest, APowerLossKeepsWhatWasSyncedUnderDurableNames) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/d").ok());
  ASSERT_TRUE(disk.sync_directory("/d").ok());
  auto kept = disk.open("/d/kept", Disk::Open::create);
  ASSERT_TRUE((*kept)->write_at(bytes_of("synced"), 0).ok());
  ASSERT_TRUE((*kept)->sync().ok());
  ASSERT_TRUE(disk.sync_directory("/d").ok());
  ASSERT_TRUE((*kept)->write_at(bytes_of(" and not"), 6).ok());
  auto nameless = disk.open("/d/nameless", Disk::Open::create);
  ASSERT_TRUE((*nameless)->write_at(bytes_of("x"), 0).ok());
  ASSERT_TRUE((*nameless)->sync().ok());
  disk.lose_power();
  EXPECT_EQ(**disk.read_file("/d/kept"), "synced");
  EXPECT_FALSE(*disk.exists("/d/nameless"));
}

TEST(MemoryDiskTest, APowerLossMayTearWhatWasNotSynced) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/d").ok());
  auto file = disk.open("/d/f", Disk::Open::create);
  ASSERT_TRUE((*file)->write_at(bytes_of("synced"), 0).ok());
  ASSERT_TRUE((*file)->sync().ok());
  ASSERT_TRUE(disk.sync_directory("/d").ok());
  ASSERT_TRUE((*file)->write_at(bytes_of(" and not"), 6).ok());
  disk.lose_power([](const std::string& path, size_t least, size_t most) -> std::optional<size_t> {
    EXPECT_EQ(path, "/d/f");
    EXPECT_EQ(least, 6u);
    EXPECT_EQ(most, 14u);
    return 9;
  });
  EXPECT_EQ(**disk.read_file("/d/f"), "synced an");
}

TEST(MemoryDiskTest, WhatAFailedSyncDroppedNeverReachesTheDevice) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/d").ok());
  auto file = disk.open("/d/f", Disk::Open::create);
  ASSERT_TRUE((*file)->write_at(bytes_of("ab"), 0).ok());
  ASSERT_TRUE((*file)->sync().ok());
  ASSERT_TRUE((*file)->write_at(bytes_of("cd"), 2).ok());
  disk.set_failed_syncs_drop(true);
  disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.name == "sync"; });
  EXPECT_FALSE((*file)->sync().ok());
  disk.set_fault(nullptr);
  ASSERT_TRUE((*file)->write_at(bytes_of("ef"), 4).ok());
  EXPECT_TRUE((*file)->sync().ok());
  EXPECT_EQ(**disk.read_file("/d/f"), "abcdef");
  disk.kill();
  EXPECT_EQ(**disk.read_file("/d/f"), "abcdef") << "the page cache outlives the process";
  ASSERT_TRUE((*file)->write_at(bytes_of("gh"), 6).ok());
  (*file)->forget_cached(0, 0);
  EXPECT_EQ(**disk.read_file("/d/f"), std::string("ab\0\0efgh", 8));
}

TEST(MemoryDiskTest, APowerLossMayKeepAnySubsetOfWritesAndNames) {
  struct Engine final : Random {
    uint64_t next() override { return engine(); }
    std::mt19937_64 engine{1};
  } random;
  std::set<std::string> contents, names;
  for (int i = 0; i < 1000; ++i) {
    MemoryDisk disk;
    ASSERT_TRUE(disk.make_directories("/d").ok());
    for (const char* path : {"/d/file", "/d/removed", "/d/renamed"}) ASSERT_TRUE(disk.replace_file(path, bytes_of("s")).ok());
    auto file = disk.open("/d/file", Disk::Open::read_write);
    ASSERT_TRUE((*file)->write_at(bytes_of("a"), 1).ok());
    ASSERT_TRUE((*file)->write_at(bytes_of("b"), 2).ok());
    ASSERT_TRUE(disk.open("/d/created", Disk::Open::create).ok());
    ASSERT_TRUE(disk.remove("/d/removed").ok());
    ASSERT_TRUE(disk.rename("/d/renamed", "/d/target").ok());
    disk.lose_power_at_random(random);
    contents.insert(**disk.read_file("/d/file"));
    std::string listed;
    const auto entries = disk.list("/d");
    for (const DirectoryEntry& entry : *entries) listed += entry.name + " ";
    names.insert(listed);
    ASSERT_NE(*disk.exists("/d/renamed"), *disk.exists("/d/target"));
  }
  for (const std::string& content : {std::string("s"), std::string("sa"), std::string("s\0b", 3), std::string("sab")})
    EXPECT_TRUE(contents.contains(content)) << content;
  EXPECT_EQ(names.size(), 8u);
}

TEST(MemoryDiskTest, AFaultLeavesHalfOfAWrite) {
  MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/d").ok());
  auto file = disk.open("/d/f", Disk::Open::create);
  disk.set_fault([](const MemoryDisk::Operation& operation) { return operation.name == "write"; });
  EXPECT_FALSE((*file)->write_at(bytes_of("12345678"), 0).ok());
  disk.set_fault(nullptr);
  EXPECT_EQ(**disk.read_file("/d/f"), "1234");
}

}  // namespace
}  // namespace quokka
