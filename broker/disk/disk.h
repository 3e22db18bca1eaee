// Disk port: names, directories and locks. What is done to one open file is in file.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/disk/file.h"
#include "broker/disk/file_system.h"

namespace quokka {

// Held until destroyed.
class DirectoryLock {
 public:
  virtual ~DirectoryLock() = default;
  // Names the locked directory for as long as this kernel runs. If an earlier holder has written down the same place, that holder is dead or has released
  // the lock. Empty where the lock may not reach every process that could use the directory, as on network file systems.
  virtual std::string place() const { return {}; }
  // Creates the lock file anew if somebody deleted it. An error if another process holds it by now, or if the path leads to another directory.
  virtual Status renew() { return {}; }
};

struct DirectoryEntry {
  std::string name;
  bool is_directory = false;
  int64_t size = 0;        // bytes, of files
  int64_t modified_ms = 0;  // wall clock, of files
  bool is_elsewhere = false;  // a symbolic link, or the root of another file system
};

// The code of what failed because the process or the machine had no descriptor or memory left (EMFILE, ENFILE, ENOMEM): it says nothing about the
// disk and may go well later. Kafka's table has no such code; it does not leave the logs.
inline constexpr ErrorCode kOutOfDescriptors = ErrorCode::THROTTLING_QUOTA_EXCEEDED;

// The code of a creation, rename or write that found no free block or inode (ENOSPC, EDQUOT). The disk is healthy, and the call may succeed later. An
// fsync never has this code, because a failed one has lost data whatever the cause. The logs translate it; if it leaks, clients retry.
inline constexpr ErrorCode kOutOfSpace = ErrorCode::NOT_ENOUGH_REPLICAS;

// The size of a file system, and what an unprivileged process can still use of it.
struct DiskSpace {
  int64_t total_bytes = 0;
  int64_t free_bytes = 0;
  int64_t total_inodes = 0;  // 0 if the file system has no limit
  int64_t free_inodes = 0;
};

// Any thread. An error is KAFKA_STORAGE_ERROR, kOutOfSpace or kOutOfDescriptors and names the path. Nothing here is durable before the directory that holds the name is synced.
class Disk {
 public:
  enum class Open {
    read,           // must exist
    read_write,     // must exist
    create,         // read and write; made if absent, kept as it is if present
    create_empty,   // read and write; made if absent, emptied if present
  };

  virtual ~Disk() = default;

  virtual Result<std::shared_ptr<File>> open(const std::string& path, Open mode) = 0;
  virtual Result<bool> exists(const std::string& path) = 0;
  // Replaces `to` if it is a file. False if `from` is absent.
  virtual Result<bool> rename_if_present(const std::string& from, const std::string& to) = 0;
  // The same, where an absent file is an error.
  Status rename(const std::string& from, const std::string& to);
  // A file. Its absence is no error.
  virtual Status remove(const std::string& path) = 0;
  // A directory with all that is in it. Its absence is no error.
  virtual Status remove_tree(const std::string& path) = 0;
  // In the order of names.
  virtual Result<std::vector<DirectoryEntry>> list(const std::string& directory) = 0;
  // With parents; existing ones are kept.
  virtual Status make_directories(const std::string& path) = 0;
  virtual Status sync_directory(const std::string& path) = 0;
  // Runs `work` and makes durable whatever it did below `directory`, files and names, in one step. All else that is not durable on that file system
  // is synced with it, so this pays from some dozens of files on. `work` adds the files and directories that it has changed to its argument. They
  // are also synced one by one where a sync of the file system is not reliable.
  using Changes = std::function<Status(std::vector<std::string>& changed)>;
  virtual Status sync_all_after(const std::string& directory, const Changes& work) = 0;
  // Opens the file system that holds `directory`, so that one syncfs can make many files durable. Returns an error that says why if syncfs is not
  // reliable there; the caller must then sync each file.
  virtual Result<std::unique_ptr<FileSystem>> open_file_system(const std::string& directory) = 0;
  // Takes exclusive locks on the file `path`, which is created if absent, and on the directory that it lies in. nullptr if another process holds one of them.
  virtual Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) = 0;
  // Equal for two names of one directory, by a symbolic link for instance.
  virtual Result<std::string> identity(const std::string& directory) = 0;
  // Of the file system that holds it.
  virtual Result<DiskSpace> space(const std::string& directory) = 0;
  // The number of file descriptors that the process may have (RLIMIT_NOFILE).
  virtual int64_t open_files_max() const = 0;

  // The whole file; nullopt if it is absent. Files above `bytes_max` are an error.
  Result<std::optional<std::string>> read_file(const std::string& path, int64_t bytes_max = 256 << 20);
  // Atomic and durable: writes `<path>.tmp`, syncs it, renames it over `path`, syncs the directory.
  Status replace_file(const std::string& path, Bytes content);
};

// "/a/b" of "/a/b/c".
std::string parent_directory(const std::string& path);

}  // namespace quokka
