#include "broker/disk/syncfs.h"

#include <gtest/gtest.h>
#include <linux/magic.h>

#include "broker/disk/posix_disk.h"

namespace quokka {
namespace {

TEST(SyncfsTest, NeedsAKernelThatReportsAllErrors) {
  for (const char* release : {"5.17.0", "5.19-rc1", "6.1.0-18-amd64", "10.0"})
    EXPECT_TRUE(check_syncfs(XFS_SUPER_MAGIC, release).ok()) << release;
  for (const char* release : {"4.19.0", "5.8.0", "5.16.20", "5.", "6", "unknown", ""})
    EXPECT_FALSE(check_syncfs(XFS_SUPER_MAGIC, release).ok()) << release;
}

TEST(SyncfsTest, NeedsAKnownLocalFileSystem) {
  EXPECT_TRUE(check_syncfs(EXT4_SUPER_MAGIC, "6.1.0").ok());
  for (const int64_t type : {OVERLAYFS_SUPER_MAGIC, NFS_SUPER_MAGIC, TMPFS_MAGIC})
    EXPECT_FALSE(check_syncfs(type, "6.1.0").ok()) << type;
  EXPECT_FALSE(PosixDisk().open_file_system("/proc").ok());
}

TEST(SyncfsTest, AFailureNamesTheDirectory) {
  const Status status = sync_file_system(-1, "/data");
  ASSERT_FALSE(status.ok());
  EXPECT_NE(status.error().message.find("/data"), std::string::npos);
}

}  // namespace
}  // namespace quokka
