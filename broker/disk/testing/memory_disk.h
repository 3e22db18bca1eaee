// A Disk in memory for tests and simulation: it keeps what was synced apart from what was only written, so that a power loss can be played, and fails
// the operation a test names.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/disk/disk.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Any thread.
class MemoryDisk final : public Disk {
 public:
  // What was done to the disk, for tests that look at an order of operations: "write", "sync", "truncate", "rename", "remove", "sync_directory",
  // "sync_all" ...
  struct Operation {
    std::string name;
    std::string path;
    std::string to;  // of a rename
  };

  MemoryDisk();
  ~MemoryDisk() override;

  // Every operation asks it before it acts; false makes it fail with an I/O error (a write leaves half of its bytes).
  void set_fault(std::function<bool(const Operation&)> fails);
  // While `out`, nothing can be opened or listed, as in a process without descriptors; open files go on. `only`: the operation that meets it.
  void set_out_of_descriptors(bool out, const std::string& only = "");
  // Opening a file fails while this many are open.
  void set_open_files_max(int64_t files);
  int64_t open_files() const;
  // While `cold`, files say that nothing of them is in the page cache.
  void set_cold(bool cold);
  std::vector<Operation> operations() const;
  void forget_operations();

  // What a device had written by itself of a file that was changed since its sync: that many of the first bytes of what was written, from `least` (from
  // where on it differs) to `most`; nullopt for the synced content.
  using Torn = std::function<std::optional<size_t>(const std::string& path, size_t least, size_t most)>;
  // What is on the device stays: synced content (or what `torn` says), under the names that a sync of their directory has made durable. Open files keep
  // working on what was lost and reach nothing. Locks are free.
  void lose_power(const Torn& torn = nullptr);
  // Like lose_power(), but the disk also keeps a random subset of what was not synced: of the writes and truncations of each file, whole or in
  // part, and of the creations, renames and removals in each directory. A rename is atomic.
  void lose_power_at_random(Random& random);
  // From now on, a sync that fails drops what it should have written, as Linux does: the bytes never reach the disk, and the next sync succeeds
  // without them. They can be read, also after kill(), until File::forget_cached() or a power loss takes them from the page cache.
  void set_failed_syncs_drop(bool drop);
  // As kill -9: written bytes survive; locks are free.
  void kill();
  // From now on this directory belongs to another file system: sync_all_after() does not reach it.
  void mount_elsewhere(const std::string& directory);
  // From now on open_file_system() fails, and sync_all_after() syncs only the paths that its work names, as on a FUSE file system.
  void disable_file_system_sync();
  // Changes only what space() reports.
  void set_free_bytes(const std::string& directory, int64_t bytes);
  // The directory becomes a file system with room for so many more bytes and files. Beyond that, operations fail with kOutOfSpace, and a write
  // leaves the bytes that fit. Negative `bytes` remove the limit.
  void set_room(const std::string& directory, int64_t bytes, int64_t files = 1'000'000);
  void set_wall_clock(std::function<int64_t()> now_ms);

  Result<std::shared_ptr<File>> open(const std::string& path, Open mode) override;
  Result<bool> exists(const std::string& path) override;
  Result<bool> rename_if_present(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_tree(const std::string& path) override;
  Result<std::vector<DirectoryEntry>> list(const std::string& directory) override;
  Status make_directories(const std::string& path) override;
  Status sync_directory(const std::string& path) override;
  Status sync_all_after(const std::string& directory, const Changes& work) override;
  Result<std::unique_ptr<FileSystem>> open_file_system(const std::string& directory) override;
  Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) override;
  Result<std::string> identity(const std::string& directory) override { return directory; }  // there are no links
  Result<DiskSpace> space(const std::string& directory) override;
  int64_t open_files_max() const override;

  struct State;  // shared with the files

 private:
  std::shared_ptr<State> state_;
};

}  // namespace quokka
