#include "broker/disk/syncfs.h"

#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <utility>

namespace quokka {
namespace {

// Returns {0, 0} if the release does not begin with two numbers.
std::pair<int, int> kernel_version(std::string_view release) {
  std::pair<int, int> version;
  const char* end = release.data() + release.size();
  const char* dot = std::from_chars(release.data(), end, version.first).ptr;
  if (dot == end || *dot != '.') return {};
  std::from_chars(dot + 1, end, version.second);
  return version;
}

}  // namespace

Status check_syncfs(int64_t file_system_type, std::string_view kernel_release) {
  // Other file systems, such as overlayfs, NFS and FUSE, may ignore syncfs or hide failed writes.
  if (file_system_type != EXT4_SUPER_MAGIC && file_system_type != XFS_SUPER_MAGIC)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR, "its file system is neither ext4 nor XFS"};
  // Linux reports failed writes of data since 5.8, and a failed journal commit since 5.17.
  if (kernel_version(kernel_release) < std::pair(5, 17))
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 fmt::format("syncfs reports all errors only since Linux 5.17, and this is {}",
                             kernel_release)};
  return {};
}

Status check_syncfs_of(int directory_fd) {
  struct statfs file_system{};
  utsname system{};
  if (::fstatfs(directory_fd, &file_system) != 0 || ::uname(&system) != 0)
    return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                 fmt::format("its file system is unknown: {}", std::strerror(errno))};
  return check_syncfs(file_system.f_type, system.release);
}

Status sync_file_system(int directory_fd, const std::string& path) {
  // syncfs alone does not guarantee durability, so an fsync of the directory follows. On ext4
  // without a journal, syncfs writes the inodes only after it has flushed the disk's cache. It also
  // reports success if an error has made the file system read-only.
  if (::syncfs(directory_fd) == 0 && ::fsync(directory_fd) == 0) return {};
  return Error{ErrorCode::KAFKA_STORAGE_ERROR,
               fmt::format("cannot sync the file system of {}: {}", path, std::strerror(errno))};
}

}  // namespace quokka
