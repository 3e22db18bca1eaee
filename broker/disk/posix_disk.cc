// File names are passed to the kernel as they are; errors become KAFKA_STORAGE_ERROR, kOutOfSpace or kOutOfDescriptors, with path and reason.
#include "broker/disk/posix_disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <limits>

#include "broker/disk/shortage.h"
#include "broker/disk/syncfs.h"

namespace quokka {

namespace {

Error storage_error(const std::string& path, const char* what, int number) {
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, std::string(what) + " " + path + ": " + std::strerror(number)};
}

// Of calls that need a block or an inode.
Error allocation_error(const std::string& path, const char* what, int number) {
  Error error = storage_error(path, what, number);
  if (number == ENOSPC || number == EDQUOT) error.code = kOutOfSpace;
  return error;
}

// Of calls that take a descriptor.
Error open_error(const std::string& path, const char* what, int number) {
  Error error{allocation_error(path, what, number).code, std::string(what) + " " + path + ": " + explain_shortage(number)};
  if (number == EMFILE || number == ENFILE || number == ENOMEM) error.code = kOutOfDescriptors;
  return error;
}

// cachestat(2), Linux 6.5. The structures are the kernel's; old headers lack them.
constexpr long kCachestatNumber = 451;
struct CachestatRange {
  uint64_t offset;
  uint64_t length;
};
struct Cachestat {
  uint64_t cached;
  uint64_t dirty;
  uint64_t writeback;
  uint64_t evicted;
  uint64_t recently_evicted;
};

uint64_t page_bytes() {
  static const auto bytes = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  return bytes;
}

uint64_t pages_of(int64_t position, int64_t length) {
  const auto begin = static_cast<uint64_t>(position), end = begin + static_cast<uint64_t>(length);
  return (end + page_bytes() - 1) / page_bytes() - begin / page_bytes();
}

// How many pages of the range are in the page cache; nullopt where the kernel cannot tell.
std::optional<uint64_t> pages_by_cachestat(int fd, int64_t position, int64_t length) {
  static std::atomic<bool> missing{false};
  if (missing.load(std::memory_order_relaxed)) return std::nullopt;
  CachestatRange range{static_cast<uint64_t>(position), static_cast<uint64_t>(length)};
  Cachestat stat{};
  if (syscall(kCachestatNumber, fd, &range, &stat, 0u) == 0) return stat.cached;
  if (errno == EOPNOTSUPP) return pages_of(position, length);  // not a page cache: nothing waits
  if (errno == ENOSYS || errno == EPERM) missing.store(true, std::memory_order_relaxed);
  return std::nullopt;
}

// Costs a mapping, but looks where reads look: the pages of a stacked file system (overlayfs) are those of the file below.
bool cached_by_mincore(int fd, int64_t position, int64_t length) {
  const uint64_t begin = static_cast<uint64_t>(position) / page_bytes() * page_bytes();
  const uint64_t pages = pages_of(position, length);
  void* mapped = ::mmap(nullptr, pages * page_bytes(), PROT_READ, MAP_SHARED, fd, static_cast<off_t>(begin));
  if (mapped == MAP_FAILED) return false;
  std::vector<unsigned char> resident(pages);
  const bool known = ::mincore(mapped, pages * page_bytes(), resident.data()) == 0;
  ::munmap(mapped, pages * page_bytes());
  return known && std::all_of(resident.begin(), resident.end(), [](unsigned char page) { return (page & 1) != 0; });
}

// Tests the range with non-blocking reads of one byte per 128 KiB (the kernel's usual read-ahead) and of its last byte. Returns nullopt if the file
// system does not support RWF_NOWAIT, such as tmpfs and overlayfs.
std::optional<bool> cached_by_probe(int fd, int64_t position, int64_t length) {
  constexpr int64_t kStep = 128 << 10;
  const int64_t last = position + length - 1;
  for (int64_t at = position; at < last + kStep; at += kStep) {
    uint8_t byte;
    iovec vector{&byte, 1};
    if (preadv2(fd, &vector, 1, std::min(at, last), RWF_NOWAIT) >= 0) continue;
    if (errno == EOPNOTSUPP) return std::nullopt;
    return false;
  }
  return true;
}

constexpr int64_t kBlockedWriteUs = 5000;

int64_t steady_us() { return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

class PosixFile final : public File {
 public:
  PosixFile(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
  ~PosixFile() override { ::close(fd_); }
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  const std::string& path() const override { return path_; }
  int fd() const override { return fd_; }

  Result<int64_t> size() const override {
    struct stat st;
    if (fstat(fd_, &st) != 0) return storage_error(path_, "cannot ask the size of", errno);
    return int64_t{st.st_size};
  }

  Result<size_t> read_at(MutableBytes into, int64_t position) const override {
    size_t done = 0;
    while (done < into.size()) {
      const ssize_t n = pread(fd_, into.data() + done, into.size() - done, position + static_cast<int64_t>(done));
      if (n == 0) break;
      if (n < 0) {
        if (errno == EINTR) continue;
        return storage_error(path_, "cannot read", errno);
      }
      done += static_cast<size_t>(n);
    }
    return done;
  }

  bool is_cached(int64_t position, int64_t length) const override {
    if (length <= 0) return true;
    // While an append to this file is blocked, the file counts as not cached. On XFS a read would wait for that append, and block the event loop.
    if (const int64_t began = write_began_us_.load(std::memory_order_relaxed); began != 0 && steady_us() - began > kBlockedWriteUs) return false;
    const bool cached = has_pages(position, length);
    if (!cached) note_miss();
    return cached;
  }

  bool read_cached(MutableBytes into, int64_t position) const override {
    if (reads_without_waiting_.load(std::memory_order_relaxed)) {
      const iovec vector{into.data(), into.size()};
      const ssize_t n = preadv2(fd_, &vector, 1, position, RWF_NOWAIT);
      if (n >= 0 && static_cast<size_t>(n) == into.size()) return true;
      if (n >= 0 || (errno != EOPNOTSUPP && errno != ENOSYS)) {
        note_miss();
        return false;
      }
      reads_without_waiting_.store(false, std::memory_order_relaxed);
    }
    return File::read_cached(into, position);
  }

  // Sending the range to /dev/null copies nothing, and is a sequential read, which the kernel extends with large folios. readahead(2) does not wait,
  // and uses single pages, which doubles the CPU time of a cold consumer.
  void read_ahead(int64_t position, int64_t length) const override {
    static const int sink = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
    const int64_t end = position + length;
    for (off_t at = position; at < end;)
      if (::sendfile(sink, fd_, &at, static_cast<size_t>(end - at)) <= 0) return;
  }

  void forget_cached(int64_t position, int64_t length) const override { (void)posix_fadvise(fd_, position, length, POSIX_FADV_DONTNEED); }

  void start_writeback(int64_t position, int64_t length) const override {
    (void)sync_file_range(fd_, position, length, SYNC_FILE_RANGE_WRITE);
  }

  Status write_at(Bytes bytes, int64_t position) override {
    size_t done = 0;
    while (done < bytes.size()) {
      const ssize_t n = pwrite(fd_, bytes.data() + done, bytes.size() - done, position + static_cast<int64_t>(done));
      if (n < 0) {
        if (errno == EINTR) continue;
        return allocation_error(path_, "cannot write", errno);
      }
      done += static_cast<size_t>(n);
    }
    return {};
  }

  // With one call for many parts, because the page cache takes long writes at less cost.
  Status write_parts_at(std::span<const Bytes> parts, int64_t position) override {
    if (appended_from_.load(std::memory_order_relaxed) == kNowhere) appended_from_.store(position, std::memory_order_relaxed);
    write_began_us_.store(steady_us(), std::memory_order_relaxed);
    Status status = write_parts(parts, position);
    write_began_us_.store(0, std::memory_order_relaxed);
    return status;
  }

  Status write_parts(std::span<const Bytes> parts, int64_t position) {
    if (parts.size() == 1) return write_at(parts.front(), position);
    while (!parts.empty()) {
      std::array<iovec, 64> vectors;
      const size_t count = std::min(parts.size(), vectors.size());
      for (size_t i = 0; i < count; ++i) vectors[i] = {const_cast<uint8_t*>(parts[i].data()), parts[i].size()};
      const ssize_t n = pwritev(fd_, vectors.data(), static_cast<int>(count), position);
      if (n < 0) {
        if (errno == EINTR) continue;
        return allocation_error(path_, "cannot write", errno);
      }
      position += n;
      auto written = static_cast<size_t>(n);
      while (!parts.empty() && written >= parts.front().size()) {
        written -= parts.front().size();
        parts = parts.subspan(1);
      }
      if (written == 0) continue;
      const Bytes rest = parts.front().subspan(written);
      if (Status status = write_at(rest, position); !status) return status;
      position += static_cast<int64_t>(rest.size());
      parts = parts.subspan(1);
    }
    return {};
  }

  Status truncate(int64_t size) override {
    while (ftruncate(fd_, size) != 0)
      if (errno != EINTR) return storage_error(path_, "cannot truncate", errno);
    return {};
  }

  void preallocate(int64_t position, int64_t length) override {
    (void)fallocate(fd_, FALLOC_FL_KEEP_SIZE, position, length);
  }

  Status set_modified(WallTime when) override {
    const timespec time{static_cast<time_t>(when.ms / 1000), static_cast<long>(when.ms % 1000 * 1'000'000)};
    const timespec times[] = {time, time};
    if (futimens(fd_, times) != 0) return storage_error(path_, "cannot set the time of", errno);
    return {};
  }

  Status sync() override {
    if (fdatasync(fd_) != 0) return storage_error(path_, "cannot sync", errno);
    return {};
  }

 private:
  static constexpr int64_t kNowhere = std::numeric_limits<int64_t>::max();

  bool has_pages(int64_t position, int64_t length) const {
    const std::optional<uint64_t> pages = pages_by_cachestat(fd_, position, length);
    // On a stacked file system such as overlayfs, cachestat reports 0 pages even for a cached range.
    if (pages == 0u) return cached_by_mincore(fd_, position, length);
    if (pages && *pages < pages_of(position, length)) return false;
    // cachestat also counts pages whose read-ahead is still in progress, so its count is reliable only for newly appended data.
    if (pages && position >= appended_from_.load(std::memory_order_relaxed)) return true;
    if (const auto known = cached_by_probe(fd_, position, length)) return *known;
    return cached_by_mincore(fd_, position, length);
  }

  void note_miss() const { appended_from_.store(kNowhere, std::memory_order_relaxed); }

  const std::string path_;
  const int fd_;
  // The position of the first append since the last cache miss. Only a miss starts read-ahead, so none is pending beyond this position.
  mutable std::atomic<int64_t> appended_from_{kNowhere};
  std::atomic<int64_t> write_began_us_{0};  // 0 unless records are being appended
  mutable std::atomic<bool> reads_without_waiting_{true};  // False once the file system has rejected RWF_NOWAIT.
};

class PosixFileSystem final : public FileSystem {
 public:
  PosixFileSystem(std::string directory, int fd) : directory_(std::move(directory), fd) {}
  Status sync() override { return sync_file_system(directory_.fd(), directory_.path()); }

 private:
  const PosixFile directory_;
};

// Syncs a file or a directory.
Status sync_path(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return open_error(path, "cannot open", errno);
  const PosixFile closed_on_return(path, fd);
  if (::fsync(fd) != 0) return storage_error(path, "cannot sync", errno);
  return {};
}

int flags_of(Disk::Open mode) {
  switch (mode) {
    case Disk::Open::read: return O_RDONLY | O_CLOEXEC;
    case Disk::Open::read_write: return O_RDWR | O_CLOEXEC;
    case Disk::Open::create: return O_RDWR | O_CREAT | O_CLOEXEC;
    case Disk::Open::create_empty: return O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC;
  }
  return O_RDONLY | O_CLOEXEC;
}

}  // namespace

Result<std::shared_ptr<File>> PosixDisk::open(const std::string& path, Open mode) {
  // Even with relatime, the first read after each append would write the inode. Only the file's owner may use O_NOATIME.
  int fd = ::open(path.c_str(), flags_of(mode) | O_NOATIME, 0644);
  if (fd < 0 && errno == EPERM) fd = ::open(path.c_str(), flags_of(mode), 0644);
  if (fd < 0) return open_error(path, "cannot open", errno);
  return std::shared_ptr<File>(std::make_shared<PosixFile>(path, fd));
}

Result<bool> PosixDisk::exists(const std::string& path) {
  struct stat st;
  if (::stat(path.c_str(), &st) == 0) return true;
  if (errno == ENOENT || errno == ENOTDIR) return false;
  return storage_error(path, "cannot look for", errno);
}

Result<bool> PosixDisk::rename_if_present(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) == 0) return true;
  if (errno == ENOENT) return false;
  return allocation_error(from, ("cannot rename to " + to + ":").c_str(), errno);
}

Status PosixDisk::remove(const std::string& path) {
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return storage_error(path, "cannot remove", errno);
  return {};
}

Status PosixDisk::remove_tree(const std::string& path) {
  auto present = exists(path);
  if (!present) return present.error();
  if (!*present) return {};
  auto entries = list(path);
  if (!entries) return entries.error();
  for (const DirectoryEntry& entry : *entries) {
    const std::string child = path + "/" + entry.name;
    if (auto status = entry.is_directory ? remove_tree(child) : remove(child); !status) return status;
  }
  if (::rmdir(path.c_str()) == 0 || errno == ENOENT) return {};
  if (errno == ENOTDIR) return remove(path);  // a symbolic link to a directory
  return storage_error(path, "cannot remove directory", errno);
}

Result<std::vector<DirectoryEntry>> PosixDisk::list(const std::string& directory) {
  DIR* dir = ::opendir(directory.c_str());
  if (dir == nullptr) return open_error(directory, "cannot list", errno);
  std::vector<DirectoryEntry> entries;
  struct stat own {};
  int failed = fstat(dirfd(dir), &own) == 0 ? 0 : errno;
  while (failed == 0) {
    errno = 0;
    const dirent* entry = ::readdir(dir);
    if (entry == nullptr) {
      failed = errno;
      break;
    }
    const std::string name = entry->d_name;
    if (name == "." || name == "..") continue;
    struct stat st;
    if (fstatat(dirfd(dir), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno == ENOENT) continue;  // removed since
      failed = errno;
      break;
    }
    const int64_t modified_ms = int64_t{st.st_mtim.tv_sec} * 1000 + st.st_mtim.tv_nsec / 1000000;
    entries.push_back({name, S_ISDIR(st.st_mode), int64_t{st.st_size}, modified_ms, S_ISLNK(st.st_mode) || st.st_dev != own.st_dev});
  }
  ::closedir(dir);
  if (failed != 0) return storage_error(directory, "cannot list", failed);
  std::sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return entries;
}

Status PosixDisk::make_directories(const std::string& path) {
  if (::mkdir(path.c_str(), 0755) == 0) return {};
  if (errno == ENOENT && parent_directory(path) != path) {
    if (auto status = make_directories(parent_directory(path)); !status) return status;
    if (::mkdir(path.c_str(), 0755) == 0) return {};
  }
  const int failed = errno;
  struct stat st;
  if (failed == EEXIST && ::stat(path.c_str(), &st) == 0 && S_ISDIR(st.st_mode)) return {};
  return allocation_error(path, "cannot make directory", failed);
}

Status PosixDisk::sync_directory(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return open_error(path, "cannot open directory", errno);
  const int failed = ::fsync(fd) == 0 ? 0 : errno;
  ::close(fd);
  if (failed != 0) return storage_error(path, "cannot sync directory", failed);
  return {};
}

Status PosixDisk::sync_all_after(const std::string& directory, const Changes& work) {
  // Opened first: syncfs reports the errors that the file system had since then.
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return open_error(directory, "cannot open directory", errno);
  PosixFileSystem file_system(directory, fd);
  std::vector<std::string> changed;
  if (Status status = work(changed); !status) return status;
  if (Status status = file_system.sync(); !status || check_syncfs_of(fd).ok()) return status;
  // These syncs are cheap where syncfs has done the work, and they report the errors that it has hidden.
  for (const std::string& path : changed)
    if (Status status = sync_path(path); !status) return status;
  return {};
}

Result<std::unique_ptr<FileSystem>> PosixDisk::open_file_system(const std::string& directory) {
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return open_error(directory, "cannot open directory", errno);
  std::unique_ptr<FileSystem> file_system = std::make_unique<PosixFileSystem>(directory, fd);
  if (const Status safe = check_syncfs_of(fd); !safe) return safe.error();
  return file_system;
}

Result<DiskSpace> PosixDisk::space(const std::string& directory) {
  struct statvfs st;
  if (::statvfs(directory.c_str(), &st) != 0) return storage_error(directory, "cannot ask the free space of", errno);
  const auto count = [](uint64_t value) { return static_cast<int64_t>(std::min<uint64_t>(value, INT64_MAX)); };
  return DiskSpace{count(st.f_blocks * st.f_frsize), count(st.f_bavail * st.f_frsize), count(st.f_files), count(st.f_favail)};
}

int64_t PosixDisk::open_files_max() const {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return INT32_MAX;
  return static_cast<int64_t>(std::min<rlim_t>(limit.rlim_cur, INT32_MAX));
}

}  // namespace quokka
